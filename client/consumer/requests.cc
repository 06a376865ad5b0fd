#include "client/consumer/requests.h"

#include <algorithm>
#include <map>
#include <utility>

#include "protocol/messages/fetch_request.h"
#include "protocol/messages/list_offsets_request.h"
#include "protocol/messages/list_offsets_response.h"
#include "protocol/messages/offset_fetch_request.h"
#include "protocol/messages/offset_fetch_response.h"
#include "protocol/messages/offset_for_leader_epoch_request.h"
#include "protocol/messages/offset_for_leader_epoch_response.h"

namespace barnabas::client {
namespace {

using protocol::ErrorCode;

Target leader_of(const AskedPartitions& asked) {
  return {Target::Kind::kNode, asked.front().leader.id};
}

// Sorts the parts of a response into the order of its request.
template <class T>
class AnswerSheet {
 public:
  // A broker that throttles a fetch answers without partitions, so a missing one is a retriable error.
  template <class Response>
  AnswerSheet(const AskedPartitions& asked, const Result<Response, Error>& response)
      : answers(asked.size(), response
                                  ? refusal(ErrorCode::kRequestTimedOut, "The response lacks a partition.")
                                  : unexpected(response.error())) {
    for (std::size_t i = 0; i < asked.size(); ++i) places_[asked[i].partition] = i;
  }

  void put(const TopicPartition& partition, std::int16_t error_code, T value) {
    const auto place = places_.find(partition);
    if (place == places_.end()) return;
    if (error_code != 0)
      answers[place->second] = refusal(error_code);
    else
      answers[place->second] = std::move(value);
  }

  Answers<T> answers;

 private:
  std::map<TopicPartition, std::size_t> places_;
};

// The entry of a request for this topic; the partitions of a topic follow each other.
template <class Entry>
Entry& entry_for(std::vector<Entry>& entries, std::string Entry::* name, const std::string& topic) {
  if (entries.empty() || entries.back().*name != topic) entries.emplace_back().*name = topic;
  return entries.back();
}

}  // namespace

void fetch_records(const Admin& admin, const AskedPartitions& asked, const FetchOptions& options,
                   Callback<Answers<FetchedPartition>> done) {
  using Request = protocol::FetchRequest;
  constexpr std::int16_t kLastWithNames = 12;
  Request request;
  request.max_wait_ms = static_cast<std::int32_t>(options.wait.count());
  request.min_bytes = options.least_bytes;
  request.max_bytes = options.bytes;
  request.isolation_level = options.committed_only ? 1 : 0;
  std::map<Uuid, std::string> names;
  for (const auto& [partition, leader, position] : asked) {
    auto& topic = entry_for(request.topics, &Request::FetchTopic::topic, partition.topic);
    topic.topic_id = leader.topic_id;
    names[leader.topic_id] = partition.topic;
    auto& added = topic.partitions.emplace_back();
    added.partition = partition.partition;
    added.current_leader_epoch = leader.epoch;
    added.fetch_offset = position.offset;
    added.partition_max_bytes = options.partition_bytes;
  }
  const std::int16_t version = names.contains(Uuid()) ? kLastWithNames : kNewestVersion;
  auto read = [asked, names = std::move(names),
               done = std::move(done)](Result<protocol::FetchResponse, Error> response) mutable {
    if (response && response->error_code != 0) response = refusal(response->error_code);
    AnswerSheet<FetchedPartition> sheet(asked, response);
    for (std::size_t i = 0; response && i < response->responses.size(); ++i) {
      auto& topic = response->responses[i];
      const std::string& name = topic.topic.empty() ? names[topic.topic_id] : topic.topic;
      for (FetchedPartition& data : topic.partitions) {
        const TopicPartition partition{name, data.partition_index};
        const std::int16_t code = data.error_code;
        sheet.put(partition, code, std::move(data));
      }
    }
    done(std::move(sheet.answers));
  };
  admin.ask<protocol::FetchResponse>(leader_of(asked), std::move(request), std::move(read), version);
}

void find_positions(const Admin& admin, const AskedPartitions& asked, bool committed_only,
                    Callback<Answers<Position>> done) {
  using Request = protocol::ListOffsetsRequest;
  Request request;
  request.replica_id = -1;
  request.isolation_level = committed_only ? 1 : 0;
  request.timeout_ms = 30'000;
  for (const auto& [partition, leader, position] : asked) {
    auto& added = entry_for(request.topics, &Request::ListOffsetsTopic::name, partition.topic)
                      .partitions.emplace_back();
    added.partition_index = partition.partition;
    added.current_leader_epoch = leader.epoch;
    added.timestamp = position.offset;
  }
  auto read = [asked,
               done = std::move(done)](const Result<protocol::ListOffsetsResponse, Error>& response) mutable {
    AnswerSheet<Position> sheet(asked, response);
    for (std::size_t i = 0; response && i < response->topics.size(); ++i)
      for (const auto& one : response->topics[i].partitions)
        sheet.put({response->topics[i].name, one.partition_index}, one.error_code,
                  {one.offset, one.leader_epoch});
    done(std::move(sheet.answers));
  };
  admin.ask<protocol::ListOffsetsResponse>(leader_of(asked), std::move(request), std::move(read));
}

void validate_positions(const Admin& admin, const AskedPartitions& asked, Callback<Answers<Position>> done) {
  using Request = protocol::OffsetForLeaderEpochRequest;
  using Response = protocol::OffsetForLeaderEpochResponse;
  Request request;
  request.replica_id = -1;
  for (const auto& [partition, leader, position] : asked) {
    auto& added = entry_for(request.topics, &Request::OffsetForLeaderTopic::topic, partition.topic)
                      .partitions.emplace_back();
    added.partition = partition.partition;
    added.current_leader_epoch = leader.epoch;
    added.leader_epoch = position.epoch;
  }
  auto read = [asked, done = std::move(done)](const Result<Response, Error>& response) mutable {
    AnswerSheet<Position> sheet(asked, response);
    for (std::size_t i = 0; response && i < response->topics.size(); ++i)
      for (const auto& one : response->topics[i].partitions)
        sheet.put({response->topics[i].topic, one.partition}, one.error_code,
                  {one.end_offset, one.leader_epoch});
    for (std::size_t i = 0; i < asked.size(); ++i) {
      Result<Position, Error>& end = sheet.answers[i];
      // Before Kafka 2.3, only brokers may ask.
      const bool stays = end ? end->offset < 0 || end->offset >= asked[i].position.offset
                             : end.error().kind == Error::Kind::kUnsupportedVersion ||
                                   end.error().code == ErrorCode::kClusterAuthorizationFailed;
      if (stays) end = asked[i].position;
    }
    done(std::move(sheet.answers));
  };
  admin.ask<Response>(leader_of(asked), std::move(request), std::move(read));
}

void fetch_stable_offsets(const Admin& admin, const Coordinator& group,
                          const std::vector<TopicPartition>& partitions, Callback<CommittedOffsets> done) {
  using Request = protocol::OffsetFetchRequest;
  constexpr std::int16_t kLastWithOneGroup = 7;
  Request request;
  request.group_id = group.key;
  request.require_stable = true;
  request.topics.emplace();
  for (const TopicPartition& partition : partitions)
    entry_for(*request.topics, &Request::OffsetFetchRequestTopic::name, partition.topic)
        .partition_indexes.push_back(partition.partition);
  auto read = [admin, group,
               done = std::move(done)](const Result<protocol::OffsetFetchResponse, Error>& response) mutable {
    if (!response && response.error().kind == Error::Kind::kUnsupportedVersion)  // before Kafka 2.5
      return fetch_offsets(admin, group, std::move(done));
    if (!response) return done(unexpected(response.error()));
    if (response->error_code != 0) return done(refusal(response->error_code));
    CommittedOffsets offsets;
    for (const auto& topic : response->topics) {
      for (const auto& one : topic.partitions) {
        const ErrorCode code = protocol::error_from_wire(one.error_code);
        if (code == ErrorCode::kUnknownTopicOrPartition) continue;  // the consumer waits for it
        if (code != ErrorCode::kNone) return done(refusal(code));
        if (one.committed_offset >= 0)
          offsets[{topic.name, one.partition_index}] = {one.committed_offset, one.committed_leader_epoch};
      }
    }
    done(std::move(offsets));
  };
  admin.ask<protocol::OffsetFetchResponse>(group, std::move(request), std::move(read), kLastWithOneGroup);
}

}  // namespace barnabas::client
