#include "tools/commands/topics.h"

#include <set>

#include "common/logging.h"
#include "tools/admin/topics.h"
#include "tools/commands/commands.h"
#include "tools/framework/print.h"
#include "tools/framework/topic_filter.h"

namespace barnabas::tools {
namespace {

const Logger topics_logger("org.apache.kafka.tools.TopicCommand");

constexpr std::string_view kUseConfigs =
    " (To alter topic configurations, the kafka-configs tool can be used.)";

Syntax topics_syntax() {
  return connecting(
      "Lists, describes, creates, changes and deletes topics.",
      {{"list", {}, "Print the names of the topics."},
       {"describe", {}, "Print topics with their partitions."},
       {"create", {}, "Create a topic."},
       {"alter", {}, "Add partitions to topics. kafka-configs changes their configurations."},
       {"delete", {}, "Delete topics."},
       {"topic", "name", "The topic; except with --create, a regular expression for whole names."},
       {"topic-id", "id", "The id of the topic to describe."},
       {"partitions", "number", "The number of partitions; with --create, the broker has a default."},
       {"replication-factor", "number", "The replicas of each new partition; the broker has a default."},
       {"replica-assignment", "broker:broker,...",
        "The brokers of each partition's replicas, instead of --partitions and --replication-factor."},
       {"config", "name=value", "A setting of the new topic; may be repeated."},
       {"delete-config", "name", {}},
       {"if-exists", {}, "With --alter, --delete and --describe: a missing topic is no error."},
       {"if-not-exists", {}, "With --create: an existing topic is no error."},
       {"exclude-internal", {}, "With --list and --describe: leave out internal topics."},
       {"under-replicated-partitions", {}, "Describe only partitions with replicas that are not in sync."},
       {"unavailable-partitions", {}, "Describe only partitions without an available leader."},
       {"under-min-isr-partitions", {}, "Describe only partitions with too few replicas in sync."},
       {"at-min-isr-partitions", {}, "Describe only partitions with just enough replicas in sync."},
       {"topics-with-overrides", {}, "Describe only topics with settings of their own."},
       {"partition-size-limit-per-response", "number", "Describe with at most so many in one response."}});
}

void check_reports(const Options& options) {
  constexpr std::string_view kActions[] = {"list", "create", "alter", "delete"};
  for (const std::string_view report : {"under-replicated-partitions", "under-min-isr-partitions",
                                        "at-min-isr-partitions", "unavailable-partitions"}) {
    options.forbid(report, {"topics-with-overrides"});
    options.forbid(report, kActions);
  }
  options.forbid("topics-with-overrides", kActions);
}

void check_topics(const Options& options) {
  int actions = 0;
  for (const std::string_view action : {"create", "list", "alter", "describe", "delete"})
    actions += options.has(action) ? 1 : 0;
  if (actions != 1) {
    options.refuse(
        "Command must include exactly one action: --list, --describe, --create, --alter or --delete");
  }
  if (options.has("delete-config")) {
    print_error_line("delete-config option is no longer supported and deprecated since version 4.0. ",
                     "The config will be fully removed in future releases.");
  }
  if (!options.has_any({"bootstrap-server", "broker-list", "zookeeper"}))
    throw illegal_argument("--bootstrap-server must be specified");
  if (options.has("describe") && options.has("if-exists")) {
    if (!options.has_any({"topic", "topic-id"}))
      options.refuse("--topic or --topic-id is required to describe a topic");
    if (options.has("topic") && options.has("topic-id")) {
      print_line("Only topic id will be used when both --topic and --topic-id are specified ",
                 "and topicId is not Uuid.ZERO_UUID");
    }
  }
  if (!options.has_any({"list", "describe"})) options.require({"topic"});
  if (options.has("alter")) {
    if (options.has("config") && options.has("bootstrap-server")) {
      options.refuse(
          concat("Option combination \"[[bootstrap-server], [config]]\" can't be used with option ",
                 "\"[alter]\"", kUseConfigs));
    }
    options.require({"partitions"});
  }
  options.forbid("config", {"describe", "list", "delete"});
  options.forbid("partitions", {"describe", "list", "delete"});
  options.forbid("replication-factor", {"alter", "describe", "list", "delete"});
  options.forbid("replica-assignment", {"describe", "list", "delete"});
  if (options.has("create")) options.forbid("replica-assignment", {"partitions", "replication-factor"});
  check_reports(options);
  options.forbid("if-exists", {"create", "list"});
  options.forbid("if-not-exists", {"alter", "describe", "list", "delete"});
  options.forbid("exclude-internal", {"create", "alter", "delete"});
}

// "1:2,2:3": the brokers of each partition.
std::vector<Brokers> parse_assignment(std::string_view text) {
  std::vector<Brokers> partitions;
  while (text.ends_with(',')) text.remove_suffix(1);
  for (const std::string& part : split(text, ',')) {
    Brokers brokers;
    std::set<std::int32_t> repeated;
    for (const std::string& word : split(part, ':')) {
      const auto id = parse_number<std::int32_t>(word);
      if (!id) throw Failure("java.lang.NumberFormatException", concat("For input string: \"", word, "\""));
      if (std::ranges::find(brokers, *id) != brokers.end()) repeated.insert(*id);
      brokers.push_back(*id);
    }
    if (!repeated.empty()) {
      throw Failure("org.apache.kafka.tools.AdminCommandFailedException",
                    concat("Partition replica lists may not contain duplicate entries: ", joined(repeated)));
    }
    if (!partitions.empty() && brokers.size() != partitions.front().size()) {
      throw Failure("org.apache.kafka.tools.AdminOperationException",
                    concat("Partition ", partitions.size(), " has different replication factor: [",
                           joined(brokers, ", "), "]"));
    }
    partitions.push_back(std::move(brokers));
  }
  return partitions;
}

std::map<std::string, std::string> parse_configs(const std::vector<std::string>& texts) {
  std::map<std::string, std::string> configs;
  for (const std::string& text : texts) {
    std::vector<std::string> parts = split(text, '=');
    while (!parts.empty() && parts.back().empty()) parts.pop_back();
    if (parts.size() != 2) {
      throw illegal_argument(
          "requirement failed: Invalid topic config: all configs to be "
          "added must be in the format \"key=val\".");
    }
    configs[parts[0]] = parts[1];
  }
  return configs;
}

void create_topic(AdminClient& admin, const Options& options) {
  const auto partitions = options.number<std::int32_t>("partitions");
  const auto replicas = options.number<std::int32_t>("replication-factor");
  client::NewTopic topic{options.value("topic"), partitions, replicas,
                         parse_assignment(options.value("replica-assignment"))};
  for (const auto& [name, value] : parse_configs(options.values("config")))
    topic.configs.emplace_back(name, value);
  if (replicas && (*replicas < 1 || *replicas > INT16_MAX)) {
    throw illegal_argument("The replication factor must be between 1 and ", INT16_MAX, " inclusive");
  }
  if (partitions && *partitions < 1) throw illegal_argument("The partitions must be greater than 0");
  const auto created = admin.attempt(client::create_topic(topic));
  const auto code = created ? protocol::ErrorCode::kNone : created.error().code;
  // Kafka's tool checks the settings itself, before this warning.
  if (code != protocol::ErrorCode::kInvalidConfig && topic.name.find_first_of("._") != std::string::npos) {
    print_line("WARNING: Due to limitations in metric names, topics with a period ('.') or underscore ('_') ",
               "could collide. To avoid issues it is best to use either, but not both.");
  }
  if (code == protocol::ErrorCode::kTopicAlreadyExists && options.has("if-not-exists")) return;
  value_of(created);
  print_line("Created topic ", topic.name, ".");
}

void alter_topics(AdminClient& admin, const Options& options) {
  const auto count = options.number<std::int32_t>("partitions");
  const auto assignment = parse_assignment(options.value("replica-assignment"));
  const auto names = chosen_topics(admin, options, true);
  if (names.empty()) return;
  std::vector<client::NewPartitions> wanted;
  for (const Topic& topic : describe_topics(admin, names)) {
    wanted.push_back({topic.name, count.value_or(0)});
    if (assignment.empty()) continue;
    const auto existing = std::min(std::ssize(topic.partitions), std::ssize(assignment));
    wanted.back().assignments.emplace(assignment.begin() + existing, assignment.end());
  }
  admin.call(client::create_partitions(wanted));
}

void delete_topics(AdminClient& admin, const Options& options) {
  const auto names = chosen_topics(admin, options, true);
  if (names.empty()) return;
  const auto errors = delete_topics(admin, names);
  if (!errors.empty()) throw Failure(errors.front().second);
}

}  // namespace

std::vector<std::string> chosen_topics(AdminClient& admin, const Options& options, bool must_exist) {
  const auto expression = options.optional("topic");
  const std::vector<Topic> topics = list_topics(admin, !options.has("exclude-internal"));
  std::vector<std::string> names;
  if (expression) {
    const TopicFilter filter(*expression);
    for (const Topic& topic : topics)
      if (filter.allows(topic.name)) names.push_back(topic.name);
  } else {
    for (const Topic& topic : topics) names.push_back(topic.name);
  }
  if (must_exist && names.empty() && expression && !expression->empty() && !options.has("if-exists")) {
    throw illegal_argument("Topic '", *expression, "' does not exist as expected");
  }
  return names;
}

int run_topics(Arguments arguments) {
  const Options options(topics_syntax(), arguments);
  check_topics(options);
  AdminClient admin(admin_settings(options));
  try {
    if (options.has("create"))
      create_topic(admin, options);
    else if (options.has("alter"))
      alter_topics(admin, options);
    else if (options.has("list"))
      print_line(joined(chosen_topics(admin, options, false), "\n"));
    else if (options.has("describe"))
      print_topic_descriptions(admin, options);
    else
      delete_topics(admin, options);
  } catch (const Failure& failure) {
    print_line("Error while executing topic command : ", failure.message());
    topics_logger.error(failure.to_string());
    return 1;
  }
  return 0;
}

}  // namespace barnabas::tools
