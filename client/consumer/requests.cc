#include "client/consumer/requests.h"

#include <map>
#include <utility>

#include "client/admin/offsets.h"
#include "client/admin/topic_entry.h"
#include "protocol/messages/fetch_request.h"
#include "protocol/messages/list_offsets_response.h"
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
    auto& topic = topic_entry(request.topics, partition);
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
  std::vector<OffsetQuestion> questions;
  questions.reserve(asked.size());
  for (const auto& [partition, leader, position] : asked)
    questions.push_back({partition, position.offset, leader.epoch});
  auto request = offsets_request(
      questions, committed_only ? OffsetReader::kCommitted : OffsetReader::kUncommitted, admin);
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
    auto& added = topic_entry(request.topics, partition).partitions.emplace_back();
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
      // Before Kafka 2.3, only brokers may ask; a proxy may refuse, too. The fetch shows a missing right.
      const bool stays = end ? end->offset < 0 || end->offset >= asked[i].position.offset
                             : end.error().kind == Error::Kind::kUnsupportedVersion ||
                                   end.error().code == ErrorCode::kClusterAuthorizationFailed ||
                                   end.error().code == ErrorCode::kTopicAuthorizationFailed;
      if (stays) end = asked[i].position;
    }
    done(std::move(sheet.answers));
  };
  admin.ask<Response>(leader_of(asked), std::move(request), std::move(read));
}

}  // namespace barnabas::client
