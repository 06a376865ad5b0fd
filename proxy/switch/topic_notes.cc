#include "proxy/switch/topic_notes.h"

#include "common/strings/text.h"

namespace barnabas::proxy {
namespace {

bool has_spare_replica(const TopicSettings& topic) {
  const auto needed = topic.values.find("min.insync.replicas");
  return topic.replicas >
         (needed == topic.values.end() ? 1 : parse_number<std::int64_t>(needed->second.text).value_or(1));
}

// Whether the target's value keeps or accepts fewer records.
bool is_weaker_value(const std::string& name, const std::string& source, const std::string& target) {
  if (name == "unclean.leader.election.enable") return target == "true";
  const auto from = parse_number<std::int64_t>(source), to = parse_number<std::int64_t>(target);
  if (!from || !to) return false;
  if (name.starts_with("flush.")) return *to > *from;
  const bool more_is_safer = name == "replication.factor" || name == "min.insync.replicas" ||
                             name.starts_with("retention.") || name == "delete.retention.ms" ||
                             name == "min.compaction.lag.ms" || name == "max.message.bytes";
  return more_is_safer && *to >= 0 && (*from < 0 || *to < *from);
}

}  // namespace

void TopicNotes::add(Rank rank, std::string finding, const std::string& topic) {
  std::string& names = topics_[{rank, std::move(finding)}];
  names += concat(names.empty() ? "" : ", ", topic);
}

void TopicNotes::compare_value(const std::string& topic, const std::string& name, const std::string& source,
                               const std::string& target) {
  if (source == target || name.ends_with(".throttled.replicas")) return;  // these name the cluster's brokers
  const bool is_weaker = is_weaker_value(name, source, target);
  add(is_weaker ? Rank::kWeaker : Rank::kDifferent,
      concat("The target has ", is_weaker ? "the weaker " : "", name, "=", target, " instead of ", source),
      topic);
}

void TopicNotes::compare(const std::string& topic, const TopicSettings& source, const TopicSettings& target) {
  if (source.replicas > 0 && target.replicas > 0) {
    compare_value(topic, "replication.factor", concat(source.replicas), concat(target.replicas));
    if (has_spare_replica(source) && !has_spare_replica(target))
      add(Rank::kWeaker, "One stopped broker of the target blocks writes with acks=all", topic);
  }
  if (source.values.empty() || target.values.empty()) return;
  for (const auto& [name, value] : source.values) {
    if (const auto other = target.values.find(name); other != target.values.end())
      compare_value(topic, name, value.text, other->second.text);
    else if (!value.is_default)
      add(Rank::kDifferent, concat("The target lacks ", name, "=", value.text), topic);
  }
  for (const auto& [name, value] : target.values) {
    if (!value.is_default && !source.values.contains(name))
      add(Rank::kDifferent, concat("Only the target has ", name, "=", value.text), topic);
    if (name == "message.timestamp.type" && value.text == "LogAppendTime")
      add(Rank::kOffsets, "With LogAppendTime, records get the time at which the mirror copies them", topic);
  }
}

void TopicNotes::add_left_behind(const std::string& topic) {
  add(Rank::kRecords, "These topics and their commits stay behind, unless you move them yourself", topic);
}

void TopicNotes::add_copy(const std::string& topic, std::int64_t duplicates, std::int64_t shift_error) {
  if (duplicates > 0)
    add(Rank::kRecords, "The mirror has written duplicates, which read_committed consumers get, too",
        concat(topic, " (about ", duplicates, ")"));
  if (shift_error > 0)
    add(Rank::kOffsets, "Offsets that consumers store themselves will not be exact, so records can repeat",
        concat(topic, " (about ", shift_error, " in a partition)"));
}

std::vector<std::string> TopicNotes::sentences() const {
  std::vector<std::string> all;
  all.reserve(topics_.size());
  for (const auto& [finding, names] : topics_) all.push_back(concat(finding.second, ": ", names, "."));
  return all;
}

}  // namespace barnabas::proxy
