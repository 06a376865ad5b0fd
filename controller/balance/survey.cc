#include "controller/balance/survey.h"

#include <algorithm>

#include "controller/balance/situation.h"

namespace barnabas::controller::balance {

namespace {

constexpr std::int64_t kSurveyTimeoutMs = 1'500;
constexpr std::int64_t kKeepAnswersMs = 300'000;

std::int64_t size_in(const std::map<TopicPartition, std::int64_t>& sizes, const TopicPartition& name) {
  const auto found = sizes.find(name);
  return found == sizes.end() ? 0 : found->second;
}

}  // namespace

bool Survey::is_older_than(std::int64_t age_ms, const MetadataImage& image, std::int64_t now_ms) const {
  const auto extra_ms = static_cast<std::int64_t>(image.partition_count() / 10);
  return !is_open() && (!closed_ms_ || now_ms - *closed_ms_ > age_ms + extra_ms);
}

void Survey::open(std::int64_t id, std::int64_t now_ms) {
  id_ = id;
  opened_ms_ = now_ms;
}

void Survey::take(std::int32_t broker, const DiskUsage& usage) {
  if (opened_ms_ || closed_ms_) answers_[broker] = usage;
}

void Survey::try_close(const ClusterView& view, const std::vector<ReplicaProgress>& running_voters,
                       std::int64_t now_ms) {
  if (!opened_ms_) return;
  bool waits = false;
  for (const ReplicaProgress& voter : running_voters) waits |= voter.log_end_offset <= id_;
  for (const auto& [id, broker] : view.image().brokers()) {
    const DiskUsage* usage = usage_of(id);
    waits |= broker->active() && view.reports(id) && (usage == nullptr || usage->survey != id_);
  }
  if (waits && now_ms < *opened_ms_ + kSurveyTimeoutMs) return;
  // A broker may be one survey late.
  std::erase_if(answers_, [&](const auto& answer) {
    return answer.second.survey < closed_id_ || !view.image().broker_active(answer.first);
  });
  began_ms_ = *opened_ms_;
  opened_ms_.reset();
  closed_ms_ = now_ms;
  closed_id_ = id_;
}

std::optional<std::int64_t> Survey::expire(std::int64_t now_ms) {
  if (is_open() || !closed_ms_) return std::nullopt;
  if (now_ms < *closed_ms_ + kKeepAnswersMs) return *closed_ms_ + kKeepAnswersMs;
  answers_.clear();
  closed_ms_.reset();
  return std::nullopt;
}

const DiskUsage* Survey::usage_of(std::int32_t broker) const {
  const auto found = answers_.find(broker);
  return found == answers_.end() ? nullptr : &found->second;
}

std::int64_t Survey::bytes_on(std::int32_t broker, const TopicPartition& name) const {
  const DiskUsage* usage = usage_of(broker);
  return usage == nullptr ? 0 : size_in(usage->logs, name);
}

std::int64_t Survey::bytes_of(const TopicPartition& name, const PartitionImage& partition) const {
  if (usage_of(partition.leader) != nullptr) return bytes_on(partition.leader, name);
  std::int64_t largest = 0;
  for (const std::int32_t broker : partition.replicas) largest = std::max(largest, bytes_on(broker, name));
  return largest;
}

std::int64_t Survey::bytes_left_on(std::int32_t receiver, const Move& move,
                                   const PartitionImage& partition) const {
  const DiskUsage* usage = usage_of(receiver);
  const bool is_local = partition.directory_of(receiver) != final_directory(move, partition, receiver);
  const std::int64_t copied =
      usage == nullptr ? 0 : size_in(is_local ? usage->copies : usage->logs, move.name);
  return std::max<std::int64_t>(bytes_of(move.name, partition) - copied, 0);
}

std::int64_t Survey::bytes_left(const Move& move, const PartitionImage& partition) const {
  std::int64_t left = 0;
  for (const std::int32_t broker : receivers_of(move, partition))
    left += bytes_left_on(broker, move, partition);
  return left;
}

}  // namespace barnabas::controller::balance
