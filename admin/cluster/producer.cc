#include "admin/cluster/producer.h"

#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "admin/cluster/errors.h"
#include "admin/cluster/offsets.h"
#include "admin/cluster/topics.h"
#include "common/clock.h"
#include "common/payload.h"
#include "protocol/messages/produce_request.h"
#include "protocol/messages/produce_response.h"

namespace barnabas::admin::cluster {
namespace {

using protocol::ErrorCode;

// The topics of some records, as they were before the first one is sent.
struct Destinations {
  std::map<std::string, std::int32_t> partitions = {};  // number by topic
  Leaders leaders = {};
};

Outcome<Destinations> find_destinations(Requester& requester, const std::set<std::string>& names) {
  const auto topics = find_topics(requester, {names.begin(), names.end()});
  if (!topics) return unexpected(topics.error());
  Destinations found{.leaders = leaders_of(*topics)};
  for (const TopicInfo& topic : *topics)
    found.partitions[topic.name] = static_cast<std::int32_t>(topic.partitions.size());
  return found;
}

Outcome<Sent> send_one(Requester& requester, const Destinations& known, PartitionChooser& chooser,
                       const NewRecord& record) {
  const auto topic = known.partitions.find(record.topic);
  if (topic == known.partitions.end() || topic->second == 0)
    return refuse(ErrorCode::kUnknownTopicOrPartition);
  const std::int32_t number = chooser.choose(record, topic->second);
  if (number >= topic->second) return refuse(ErrorCode::kUnknownTopicOrPartition);
  const auto leader = known.leaders.find({record.topic, number});
  if (leader == known.leaders.end()) return refuse(ErrorCode::kLeaderNotAvailable);
  return send_record(requester, leader->second, number, record);
}

}  // namespace

Sent send_record(Requester& requester, std::int32_t leader, std::int32_t number, const NewRecord& record,
                 const records::BatchOptions& options) {
  const std::int64_t timestamp_ms = record.timestamp_ms.value_or(SystemClock().wall_ms());
  protocol::ProduceRequest request;
  request.acks = -1;
  request.timeout_ms = static_cast<std::int32_t>(requester.time_left().count());
  auto& data = request.topic_data.emplace_back();
  data.name = record.topic;
  auto& partition = data.partition_data.emplace_back();
  partition.index = number;
  partition.records = Payload::own(batch_of(record, timestamp_ms, options));
  constexpr std::int16_t kLastWithNames = 12;
  return Sent{{.partition = number, .timestamp_ms = timestamp_ms},
              requester.to_node<protocol::ProduceResponse>(leader, std::move(request), kLastWithNames)};
}

Outcome<ProducedRecord> outcome_of(Sent sent) {
  const auto response = sent.response.get();
  if (!response) return unexpected(response.error());
  if (response->responses.empty() || response->responses.front().partition_responses.empty())
    return refuse(ErrorCode::kUnknownServerError);
  const auto& written = response->responses.front().partition_responses.front();
  if (written.error_code != 0) {
    // Prefers the record's own message, because it is more specific.
    std::string message = written.error_message.value_or("");
    if (!written.record_errors.empty() && written.record_errors.front().batch_index_error_message)
      message = *written.record_errors.front().batch_index_error_message;
    return refuse(protocol::error_from_wire(written.error_code), std::move(message));
  }
  sent.made.offset = written.base_offset;
  if (written.log_append_time_ms >= 0) sent.made.timestamp_ms = written.log_append_time_ms;
  return sent.made;
}

void Producer::produce(NewRecord record, Answer<ProducedRecord> answer) {
  {
    const MutexLock lock(mutex_);
    waiting_.push_back({std::move(record), std::move(answer)});
    if (std::exchange(running_, true)) return;
  }
  run_blocking_([self = shared_from_this()] { self->run(); });
}

void Producer::run() {
  for (;;) {
    std::vector<Waiting> records;
    {
      const MutexLock lock(mutex_);
      records.swap(waiting_);
      running_ = !records.empty();
      if (!running_) return;
    }
    send(std::move(records));
  }
}

void Producer::send(std::vector<Waiting> records) {
  Requester requester(*sender_, timeout_);
  std::set<std::string> names;
  for (const Waiting& one : records) names.insert(one.record.topic);
  const auto known = find_destinations(requester, names);
  std::vector<Outcome<Sent>> sent;
  for (const Waiting& one : records) {
    if (known)
      sent.push_back(send_one(requester, *known, chooser_, one.record));
    else
      sent.push_back(unexpected(known.error()));
  }
  for (std::size_t i = 0; i < records.size(); ++i) {
    if (sent[i])
      records[i].answer(outcome_of(std::move(*sent[i])));
    else
      records[i].answer(unexpected(std::move(sent[i].error())));
  }
}

}  // namespace barnabas::admin::cluster
