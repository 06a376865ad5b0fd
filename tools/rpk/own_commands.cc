// `barnabas topic`, `group`, `schema`, `wait` and `nodes`: their verbs, options, help and errors.
#include <algorithm>
#include <array>
#include <cstdlib>

#include "common/strings/name_hint.h"
#include "tools/admin/topics.h"
#include "tools/framework/print.h"
#include "tools/rpk/call.h"
#include "tools/rpk/rpk.h"
#include "tools/tools.h"

namespace barnabas::tools {
namespace rpk {
namespace {

constexpr int kWrongWords = 2;  // the exit code

struct Verb {
  std::string_view noun, name;
  std::string_view operands;  // "[" makes them optional, and "..." allows several
  std::string_view summary;
  int (*run)(const Call&);
};

// A noun alone runs its first verb.
constexpr Verb kVerbs[] = {
    {"topic", "list", "[TOPIC...]", "Lists topics.", topic_list},
    {"topic", "create", "TOPIC...", "Creates topics.", topic_create},
    {"topic", "describe", "TOPIC...", "Shows the partitions and offsets of topics.", topic_describe},
    {"topic", "produce", "TOPIC", "Writes each line of standard input as a record.", topic_produce},
    {"topic", "consume", "TOPIC...", "Prints the stored records, decoded by their schemas.", topic_consume},
    {"topic", "resend", "TOPIC", "Sends dead letters again to the topics that their headers name.",
     topic_resend},
    {"topic", "alter-config", "TOPIC...", "Changes the settings of topics.", topic_alter_config},
    {"topic", "add-partitions", "TOPIC...", "Adds partitions to topics.", topic_add_partitions},
    {"topic", "set-replicas", "TOPIC", "Changes the replication factor of a topic.", topic_set_replicas},
    {"topic", "delete", "TOPIC...", "Deletes topics with their records.", topic_delete},
    {"group", "list", "", "Lists groups.", group_list},
    {"group", "describe", "GROUP...", "Shows the members, offsets and lag of groups.", group_describe},
    {"group", "seek", "GROUP", "Moves the offsets of a group that has no members.", group_seek},
    {"group", "delete", "GROUP...", "Deletes groups with their offsets.", group_delete},
    {"schema", "list", "", "Lists subjects.", schema_list},
    {"schema", "show", "SUBJECT", "Prints a schema.", schema_show},
    {"schema", "register", "SUBJECT FILE", "Adds the schema in the file, or in - for standard input.",
     schema_create},
    {"schema", "check", "SUBJECT FILE", "Fails if the subject would refuse the schema.", schema_check},
    {"wait", "ready", "[TOPIC...]", "Waits until the cluster answers, and the topics have leaders.",
     wait_ready},
    {"wait", "assigned", "GROUP", "Waits until the group's members have all partitions.", wait_assigned},
    {"wait", "caught-up", "[GROUP]", "Waits until the group, or every group, has committed all records.",
     wait_caught_up},
    {"wait", "records", "TOPIC", "Waits until the topic has records.", wait_records},
    {"nodes", "status", "", "Shows the nodes, their load, and the running changes.", nodes_status},
    {"nodes", "rebalance", "", "Spreads replicas and leaders evenly.", nodes_rebalance},
    {"nodes", "remove", "ID", "Removes a running or dead node, after moving its replicas.", nodes_remove},
    {"nodes", "safe-to-stop", "ID", "Checks that the cluster can work without a node.", nodes_safe_to_stop},
    {"nodes", "cancel", "", "Cancels the running changes. Finished moves stay.", nodes_cancel},
    {"nodes", "throttle", "RATE", "Limits the running changes to bytes per second, such as 50MiB.",
     nodes_throttle},
};

using VerbFunction = int (*)(const Call&);

struct VerbOption {
  std::array<VerbFunction, 8> verbs;  // none: all
  std::string_view names;             // as for Call
  std::string_view value, help;

  bool is_of(const Verb& verb) const {
    return verbs[0] == nullptr || std::ranges::count(verbs, verb.run) > 0;
  }
};

constexpr VerbOption kVerbOptions[] = {
    {{topic_list}, "internal,i", "", "Also lists internal topics."},
    {{topic_create}, "partitions,p", "N", "The number of partitions. Default: that of the broker."},
    {{topic_create}, "replicas,r", "N", "The number of replicas. Default: that of the broker."},
    {{topic_create}, "config,c", "KEY=VALUE", "A setting of the topic. May be repeated."},
    {{topic_create}, "if-not-exists", "", "A topic that exists is no error."},
    {{topic_describe}, "print-configs,c", "", "Shows the settings instead of the partitions."},
    {{topic_describe}, "print-all,a", "", "Also shows the settings."},
    {{topic_produce}, "key,k", "KEY", "The key of all records."},
    {{topic_produce}, "key-separator,K", "TEXT", "Each line has a key, this text, and a value."},
    {{topic_produce, topic_resend},
     "key-hash",
     "HASH",
     "murmur2 (Java), crc32 (librdkafka), fnv1a (Sarama) or fnv1a_reference. Default: auto."},
    {{topic_produce}, "header,H", "NAME=VALUE", "A header of all records. May be repeated."},
    {{topic_produce}, "partition,p", "N", "The partition of all records."},
    {{topic_produce}, "tombstone,Z", "", "Writes an empty value as null."},
    {{topic_produce}, "compression,z", "CODEC", "gzip, snappy, lz4 or zstd. Default: none."},
    {{topic_produce, topic_resend},
     "message",
     "NAME",
     "The Protobuf message of the values. Default: that of the last records."},
    {{topic_produce}, "raw", "", "Writes the lines as they are, although the topic has schemas."},
    {{topic_produce},
     "schema,s",
     "",
     "Encodes values from JSON with TOPIC-value. The default if that subject exists."},
    {{topic_produce}, "key-schema", "", "The same for keys and TOPIC-key."},
    {{topic_consume, topic_resend, wait_records},
     "where,w",
     "CONDITION",
     "Only records whose fields meet it, such as 'customer.id = 7'."},
    {{topic_consume, topic_resend},
     "text",
     "TEXT",
     "Only records that contain the text, in any letter case."},
    {{topic_consume, topic_resend},
     "since,s",
     "TIME",
     "Only records from this time on, such as 2026-01-31T12:00Z, or 2h for two hours ago."},
    {{topic_consume, topic_resend}, "until,u", "TIME", "Only records with an earlier timestamp."},
    {{topic_consume}, "last,l", "N", "Only the last N records of all partitions together, up to 10000."},
    {{topic_consume}, "follow,f", "", "Also waits for new records."},
    {{topic_consume}, "num,n", "N", "Ends after N records."},
    {{topic_consume},
     "offset,o",
     "FROM[:TO]",
     "In each partition: start, end, an offset, +N after the start, or -N before the end."},
    {{topic_consume}, "partitions,p", "N,...", "Only these partitions."},
    {{topic_consume}, "group,g", "GROUP", "Follows as a member of the group, and commits."},
    {{topic_consume},
     "read-committed",
     "",
     "Leaves out aborted transactions, and waits for open ones. The default."},
    {{topic_consume}, "read-uncommitted", "", "Also prints the records of aborted and open transactions."},
    {{topic_consume},
     "format",
     "TEXT",
     "With %k key, %v value, %h headers, %t topic, %p partition, %o offset, %d timestamp."},
    {{topic_consume}, "headers,H", "", "Prints the headers and a tab at the start of each line."},
    {{topic_consume}, "key-separator,K", "TEXT", "Prints the key and this text before the value."},
    {{topic_consume}, "raw", "", "Decodes nothing by schema."},
    {{topic_resend},
     "set",
     "FIELD=JSON",
     "Corrects a field of each value, or all of it as $value. May be repeated."},
    {{topic_resend}, "schema", "", "Encodes JSON values with the latest schema of their new topic."},
    {{topic_resend}, "raw", "", "Sends corrected JSON values as they are, although the topic has a schema."},
    {{topic_resend}, "to", "TOPIC", "Sends all records there, and lets their keys choose the partitions."},
    {{topic_resend}, "dry-run", "", "Checks and lists the records, and sends none."},
    {{topic_resend},
     "allow-incomplete",
     "",
     "Goes on although open transactions hide records, or the filter cannot decode some."},
    {{topic_resend}, "continue", "PLACE", "Sends the rest after a failure, which prints the place."},
    {{topic_alter_config}, "set,s", "KEY=VALUE", "Sets a value. May be repeated."},
    {{topic_alter_config}, "delete,d", "KEY", "Returns to the default. May be repeated."},
    {{topic_add_partitions}, "num,n", "N", "The number of new partitions."},
    {{topic_set_replicas}, "replicas,r", "N", "The number of replicas of each partition."},
    {{nodes_rebalance, nodes_remove, topic_set_replicas},
     "dry-run",
     "",
     "Shows the moves, and changes nothing."},
    {{nodes_rebalance, nodes_remove, topic_set_replicas},
     "throttle",
     "RATE",
     "Bytes per second and broker, such as 50MiB; 0 is no limit. Default: that of the cluster."},
    {{nodes_rebalance, nodes_remove, topic_set_replicas}, "no-wait", "", "Ends when the change has begun."},
    {{nodes_rebalance, nodes_remove, topic_set_replicas},
     "timeout",
     "SECONDS",
     "Waits at most this long. The change continues."},
    {{nodes_safe_to_stop}, "wait", "", "Waits until the node is safe to stop."},
    {{nodes_safe_to_stop}, "timeout", "SECONDS", "Waits, but at most this long."},
    {{group_list}, "states,s", "STATE,...", "Only groups in these states, such as Stable or Empty."},
    {{group_seek}, "to", "PLACE", "start, end, a time such as 2026-01-31T12:00Z, or 2h for two hours ago."},
    {{group_seek}, "offset,o", "N", "Goes to this offset."},
    {{group_seek}, "shift", "N", "Skips N offsets, or goes back with -N."},
    {{group_seek}, "to-group", "GROUP", "Copies the offsets of this group."},
    {{group_seek, wait_assigned, wait_caught_up}, "topics,t", "TOPIC,...", "Only these topics."},
    {{group_seek}, "partitions,p", "N,...", "Only these partitions of each topic."},
    {{group_seek}, "dry-run", "", "Shows the new offsets, and changes nothing."},
    {{group_seek}, "allow-new-topics", "", "Allows topics in which the group has no offsets."},
    {{schema_show}, "version,v", "N", "Default: the latest one."},
    {{schema_create, schema_check},
     "type",
     "TYPE",
     "avro, protobuf or json. Default: by the file's end, .avsc, .proto or .json."},
    {{schema_create, schema_check}, "references", "NAME:SUBJECT:VERSION,...", "The schemas that it imports."},
    {{wait_assigned}, "members,n", "N", "At least so many members. Default: 1."},
    {{wait_caught_up}, "except", "GROUP,...", "Without a group: those that need not catch up."},
    {{wait_caught_up}, "groups,g", "GROUP,...", "Without a group: those that must exist."},
    {{wait_caught_up}, "quiet", "TIME", "Without a group: no record may arrive for so long. Default: 500ms."},
    {{wait_records}, "num,n", "N", "At least so many records. Default: 1."},
    {{wait_ready, wait_assigned, wait_caught_up, wait_records},
     "timeout",
     "SECONDS",
     "Then the command fails, and says what is missing. Default: 10."},
    {{}, "json,j", "", "Prints JSON."},
    {{}, "brokers,b,bootstrap-server", kBrokers.value, kBrokers.help},
    {{}, kCommandConfig.name, kCommandConfig.value, kCommandConfig.help},
    {{topic_produce, topic_consume, topic_resend, schema_list, schema_show, schema_create, schema_check,
      wait_records},
     "schema-registry,registry",
     kSchemaRegistry.value,
     kSchemaRegistry.help},
};

std::string usage_of(const Verb& verb) {
  return concat("usage: barnabas ", verb.noun, " ", verb.name, " [OPTION]...",
                verb.operands.empty() ? "" : " ", verb.operands);
}

void print_verb_help(const Verb& verb) {
  print_line(usage_of(verb), "\n", verb.summary, "\n\nOptions:");
  for (const VerbOption& option : kVerbOptions) {
    if (!option.is_of(verb)) continue;
    std::vector<std::string> names = split(option.names, ',');
    std::ranges::transform(names, names.begin(), with_dashes);
    print_line("  ", joined(names, ", "), option.value.empty() ? "" : " ", option.value, "\n          ",
               option.help);
  }
}

// An empty variable in a script must not count as an absent option. A record's key and format may be empty.
void refuse_empty_values(const Call& call) {
  for (const VerbOption& option : kVerbOptions) {
    const std::string_view name = option.names.substr(0, option.names.find(','));
    if (option.value.ends_with(",...")) call.items(name);  // refuses empty items
    if (name != "key" && name != "format" && std::ranges::count(call.values(name), "") > 0)
      refuse(concat("--", name, " has an empty value"));
    // The last one would silently widen the selection.
    if ((name == "where" || name == "text") && call.values(name).size() > 1)
      refuse(concat("--", name, " is there twice; join conditions with 'and'"));
    // Two lists may belong to two clusters.
    if (name == kBrokers.name && call.values(name).size() > 1)
      refuse("-b is there twice; separate the brokers of one cluster by commas");
  }
}

Call read_call(const Verb& verb, Arguments words) {
  std::string flags = "help,h";
  for (const VerbOption& option : kVerbOptions)
    if (option.is_of(verb)) flags += concat(" ", option.names, option.value.empty() ? "" : "=");
  try {
    Call call(words, flags, Dialect::kOwn);
    if (call.has("help")) return call;
    const std::vector<std::string> operands = split(verb.operands, ' ');
    const std::size_t most = verb.operands.contains("...") ? SIZE_MAX
                             : verb.operands.empty()       ? 0
                                                           : operands.size();
    const std::size_t count = call.arguments().size();
    if (count > most) refuse(concat("unexpected argument '", call.arguments()[most], "'"));
    if (count < std::min(most, operands.size()) && !verb.operands.starts_with('['))
      refuse(verb.noun == "topic" || verb.noun == "group" ? concat("the name of a ", verb.noun, " is missing")
                                                          : concat(operands[count], " is missing"));
    refuse_empty_values(call);
    if (verb.run == topic_alter_config && !call.has("set") && !call.has("delete"))
      refuse("--set or --delete is missing");
    if (verb.run == topic_set_replicas && !call.has("replicas")) refuse("--replicas is missing");
    return call;
  } catch (const Exit&) {
    print_error_line(usage_of(verb));
    throw Exit{kWrongWords};
  }
}

// The broker's error does not name the topic.
void refuse_unknown_topic(const Call& call, const std::vector<std::string>& names) {
  AdminClient admin(call.admin());
  const std::vector<Topic> topics = list_topics(admin, true);
  std::vector<std::string_view> known;
  for (const Topic& topic : topics) known.push_back(topic.name);
  for (const std::string& name : names)
    if (std::ranges::count(known, name) == 0)
      refuse(concat("the topic '", name, "' does not exist.", did_you_mean(name, known)));
}

int run_verb(const Verb& verb, Arguments words) {
  const Call call = read_call(verb, words);
  if (call.has("help")) {
    print_verb_help(verb);
    return EXIT_SUCCESS;
  }
  try {
    return verb.run(call);
  } catch (const Failure& failure) {
    if (failure.code() == protocol::ErrorCode::kUnknownTopicOrPartition)
      refuse_unknown_topic(call, verb.noun == "topic" ? call.arguments() : call.items("topics"));
    if (failure.code() != protocol::ErrorCode::kRequestTimedOut) refuse(failure.message());
    refuse(concat("the cluster at ", *find_property(call.connection(), "bootstrap.servers"),
                  " does not answer; -b or BARNABAS_BROKERS names another. ", failure.message()));
  }
}

// Whether the word is an option of the verb, and so no verb itself.
bool is_option_of(const Verb& verb, const std::string& word) {
  return std::ranges::any_of(kVerbOptions, [&](const VerbOption& option) {
    return option.is_of(verb) &&
           std::ranges::count(split(option.names, ','), word.substr(0, word.find('=')), with_dashes) > 0;
  });
}

// The first word is the noun.
int run_noun(Arguments words) {
  const std::string& noun = words.front();
  const Verb& first = *std::ranges::find(kVerbs, std::string_view(noun), &Verb::noun);
  if (words.size() < 2 || is_option_of(first, words[1])) return run_verb(first, words.subspan(1));
  const std::string name = words[1] == "ls" ? "list" : words[1];
  std::vector<std::string_view> known;
  std::string help = concat("usage: barnabas ", noun, " VERB [OPTION]... [NAME]...\n\n");
  for (const Verb& verb : kVerbs) {
    if (verb.noun != noun) continue;
    if (verb.name == name) return run_verb(verb, words.subspan(2));
    known.push_back(verb.name);
    help += concat("  ", padded(verb.name, 16), verb.summary, "\n");
  }
  if (name == "--help" || name == "-h" || name == "help") {
    print_line(help, "\nbarnabas ", noun, " VERB --help lists the options.");
    return EXIT_SUCCESS;
  }
  print_error_line("Error: unknown verb '", name, "'. ", name_hint(name, known, "verbs"));
  if (name.starts_with('-'))
    print_error_line("Options follow the verb.",
                     noun == "topic"   ? " Apache Kafka's tool is barnabas topics."
                     : noun == "group" ? " Apache Kafka's tool is barnabas consumer-groups."
                     : noun == "nodes" ? " Apache Kafka's tool is barnabas reassign-partitions."
                                       : "");
  return kWrongWords;
}

}  // namespace
}  // namespace rpk

int run_own_command(const std::string& noun, std::span<const std::string> words,
                    const std::vector<std::string>& implied) {
  const Tool tool{noun, {}, {}, rpk::run_noun};
  Invocation invocation{&tool, {noun}};
  invocation.arguments.insert(invocation.arguments.end(), implied.begin(), implied.end());
  invocation.arguments.insert(invocation.arguments.end(), words.begin(), words.end());
  return run(invocation);
}

}  // namespace barnabas::tools
