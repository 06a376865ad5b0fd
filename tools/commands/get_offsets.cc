// kafka-get-offsets
#include <limits>

#include "common/host_port.h"
#include "tools/admin/offsets.h"
#include "tools/admin/topics.h"
#include "tools/commands/commands.h"
#include "tools/framework/print.h"
#include "tools/framework/server_regex.h"
#include "tools/framework/topic_filter.h"

namespace barnabas::tools {
namespace {

constexpr std::string_view kTerse = "org.apache.kafka.tools.TerseException";

Syntax offsets_syntax() {
  return connecting(
      "Prints the offsets of partitions.",
      {{"topic", "name", "The topic, a regular expression; all topics without it."},
       {"partitions", "number,...", "The partitions; all without it."},
       {"topic-partitions", "topic:partitions,...",
        "Regular expressions for topics, each with a partition (a:1), a range without its end (a:1-3, a:1-, "
        "a:-3) or none."},
       {"time", "time",
        "A time in milliseconds, for the first offset from then on, or one of latest (-1), earliest (-2), "
        "max-timestamp (-3), earliest-local (-4), latest-tiered (-5) and earliest-pending-upload (-6)."},
       {"exclude-internal-topics", {}, "Leave out internal topics."}});
}

// A topic and the partitions from `first` up to `end`.
struct Rule {
  TopicFilter topic;
  std::int32_t first = 0;
  std::int32_t end = std::numeric_limits<std::int32_t>::max();
};

Rule parse_rule(const std::string& text) {
  const auto parts = matched_groups("([^:,]*)(?::(?:([0-9]*)|(?:([0-9]*)-([0-9]*))))?", text);
  if (parts.empty()) {
    throw runtime_exception(kTerse, ": Invalid rule specification: ", text);
  }
  const auto number = [&parts](std::size_t group, std::int32_t otherwise) {
    const std::string digits = parts[group];
    if (digits.empty()) return otherwise;
    if (const auto value = parse_number<std::int32_t>(digits)) return *value;
    throw Failure("java.lang.NumberFormatException", concat("For input string: \"", digits, "\""));
  };
  Rule rule{TopicFilter(parts[1].length() > 0 ? parts[1] : ".*")};
  if (parts[2].length() > 0) {
    rule.first = number(2, 0);
    rule.end = rule.first + 1;
  } else {
    rule.first = number(3, rule.first);
    rule.end = number(4, rule.end);
  }
  return rule;
}

std::vector<Rule> parse_rules(const Options& options) {
  std::vector<Rule> rules;
  if (options.has("topic-partitions")) {
    for (const std::string& text : split(options.value("topic-partitions"), ','))
      rules.push_back(parse_rule(text));
    return rules;
  }
  const TopicFilter topic(options.optional("topic").value_or(".*"));
  const std::string partitions = options.value("partitions");
  for (const std::string& text : split(partitions, ',')) {
    const auto number = parse_number<std::int32_t>(text);
    if (!number) {
      throw Failure(std::string(kTerse), concat("--partitions expects a comma separated list of numeric ",
                                                "partition ids, but received: ", partitions));
    }
    rules.push_back({topic, *number, *number + 1});
  }
  if (rules.empty()) rules.push_back({topic});
  return rules;
}

std::int64_t parse_offset_time(const std::string& text) {
  constexpr std::string_view kNames[] = {"latest",         "earliest",      "max-timestamp",
                                         "earliest-local", "latest-tiered", "earliest-pending-upload"};
  for (std::size_t i = 0; i < std::size(kNames); ++i)
    if (text == kNames[i]) return -1 - static_cast<std::int64_t>(i);
  if (const auto time = parse_number<std::int64_t>(text)) return *time;
  throw Failure(
      std::string(kTerse),
      concat("Malformed time argument ", text,
             ". Please use -1 or latest / -2 or earliest / -3 or max-timestamp / -4 or earliest-local / "
             "-5 or latest-tiered / -6 or earliest-pending-upload, or a specified long format timestamp"));
}

std::vector<TopicPartition> chosen_partitions(AdminClient& admin, const std::vector<Rule>& rules,
                                              bool with_internal) {
  std::vector<TopicPartition> out;
  for (const Topic& topic : list_topics(admin, with_internal)) {
    for (const Partition& partition : topic.partitions) {
      const auto includes = [&](const Rule& rule) {
        return partition.index >= rule.first && partition.index < rule.end && rule.topic.allows(topic.name);
      };
      if (std::ranges::any_of(rules, includes)) out.push_back({topic.name, partition.index});
    }
  }
  if (out.empty())
    throw Failure(std::string(kTerse), "Could not match any topic-partitions with the specified filters");
  return out;
}

void check_servers(const Options& options, std::string_view servers) {
  for (const std::string& server : split(servers, ',')) {
    if (!parse_host_port(server))
      options.refuse("Please provide valid host:port like host1:9091,host2:9092\n");
  }
}

int print_offsets(const Options& options) {
  require_servers(options);
  if (options.has("bootstrap-server")) check_servers(options, options.value("bootstrap-server"));
  if (options.has("topic-partitions") && options.has_any({"topic", "partitions"}))
    throw Failure(std::string(kTerse), "--topic-partitions cannot be used with --topic or --partitions");
  const std::int64_t time = parse_offset_time(options.optional("time").value_or("latest"));
  const std::vector<Rule> rules = parse_rules(options);
  AdminClient admin(admin_settings(options));
  const auto partitions = chosen_partitions(admin, rules, !options.has("exclude-internal-topics"));
  std::map<std::string, std::string> lines;  // in the order of "topic-partition"
  for (const auto& [partition, offset] : list_offsets(admin, partitions, time)) {
    if (!offset) {
      print_error_line("Skip getting offsets for topic-partition ", partition,
                       " due to error: ", offset.error().to_string());
    } else if (*offset >= 0) {
      lines[partition.to_string()] = concat(partition.topic, ":", partition.partition, ":", *offset);
    }
  }
  for (const auto& [partition, line] : lines) print_line(line);
  return 0;
}

}  // namespace

int run_get_offsets(Arguments arguments) {
  try {
    return print_offsets(Options(offsets_syntax(), arguments));
  } catch (const Failure& failure) {
    print_error_line("Error occurred: ", failure.wrapped_message());
    return 1;
  }
}

}  // namespace barnabas::tools
