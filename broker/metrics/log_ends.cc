#include "broker/metrics/log_ends.h"

#include <utility>

#include "protocol/messages/list_offsets_request.h"
#include "protocol/messages/list_offsets_response.h"

namespace barnabas::broker {

LogEnds::Ends LogEnds::ask(const ByLeader& wanted, std::chrono::milliseconds timeout, Side side) {
  for (const auto& [leader, partitions] : wanted) ask(leader, partitions, side);
  ReleasableLock lock(mutex_);
  answered_.wait_for(lock, timeout, [this]() REQUIRES(mutex_) { return awaited_.empty(); });
  late_.merge(awaited_);
  return std::exchange(ends_, {});
}

void LogEnds::ask(std::int32_t leader, const std::set<TopicPartition>& partitions, Side side) {
  {
    const MutexLock lock(mutex_);
    if (late_.contains(leader)) return;
    awaited_.insert(leader);
  }
  protocol::ListOffsetsRequest request;
  request.replica_id = -1;
  for (const TopicPartition& name : partitions) {
    if (request.topics.empty() || request.topics.back().name != name.topic)
      request.topics.emplace_back().name = name.topic;
    auto& partition = request.topics.back().partitions.emplace_back();
    partition.partition_index = name.partition;
    partition.timestamp = static_cast<std::int64_t>(side);
  }
  brokers_->send_to_node<protocol::ListOffsetsResponse>(
      leader, std::move(request), {},
      [self = shared_from_this(),
       leader](const Result<protocol::ListOffsetsResponse, client::Error>& response) {
        const MutexLock lock(self->mutex_);
        self->late_.erase(leader);
        if (self->awaited_.erase(leader) == 0) return;
        self->answered_.notify_all();
        if (!response) return;
        for (const auto& topic : response->topics)
          for (const auto& one : topic.partitions)
            if (one.error_code == 0 && one.offset >= 0)
              self->ends_[{topic.name, one.partition_index}] = one.offset;
      });
}

}  // namespace barnabas::broker
