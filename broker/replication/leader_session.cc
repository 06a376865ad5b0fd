#include "broker/replication/leader_session.h"

#include <algorithm>
#include <limits>

namespace barnabas::broker {

void LeaderSession::add(protocol::FetchRequest& request, const ReplicaKey& key,
                        const WantedRecords& records) const {
  if (request.topics.empty() || request.topics.back().topic_id != key.topic_id)
    request.topics.emplace_back().topic_id = key.topic_id;
  auto& partition = request.topics.back().partitions.emplace_back();
  partition.partition = key.partition;
  partition.current_leader_epoch = records.leader_epoch;
  partition.fetch_offset = records.offset;
  partition.last_fetched_epoch = records.last_epoch;
  partition.log_start_offset = records.log_start_offset;
  partition.partition_max_bytes = records.bytes_max;
}

void LeaderSession::want(const ReplicaKey& key, const std::optional<WantedRecords>& records) {
  const auto known = wanted_.find(key);
  if (known == wanted_.end() ? !records : known->second == records) return;
  changed_.push_back(key);
  if (!records)
    wanted_.erase(known);
  else if (known != wanted_.end())
    known->second = *records;
  else
    wanted_.emplace(key, *records);
}

void LeaderSession::prepare(protocol::FetchRequest& request) {
  request.session_id = id_;
  request.session_epoch = epoch_;
  if (epoch_ == 0) {
    for (const auto& [key, records] : wanted_) add(request, key, records);
    return changed_.clear();
  }
  std::ranges::sort(changed_);
  changed_.erase(std::ranges::unique(changed_).begin(), changed_.end());
  for (const ReplicaKey& key : changed_) {
    if (const auto found = wanted_.find(key); found != wanted_.end()) {
      add(request, key, found->second);
      continue;
    }
    auto& forgotten = request.forgotten_topics_data;
    if (forgotten.empty() || forgotten.back().topic_id != key.topic_id)
      forgotten.emplace_back().topic_id = key.topic_id;
    forgotten.back().partitions.push_back(key.partition);
  }
  changed_.clear();
}

bool LeaderSession::answered(protocol::ErrorCode error, std::int32_t session_id) {
  if (error != protocol::ErrorCode::kNone) {
    // The id of a lost session is worthless, and a leader that still has the session drops it by itself.
    id_ = 0;
    reset();
    return false;
  }
  id_ = session_id;
  // Without a session, each request contains all partitions.
  if (session_id == 0)
    epoch_ = 0;
  else
    epoch_ = epoch_ == std::numeric_limits<std::int32_t>::max() ? 1 : epoch_ + 1;
  return true;
}

// Names the old session once more, which closes it.
void LeaderSession::reset() {
  epoch_ = 0;
}

}  // namespace barnabas::broker
