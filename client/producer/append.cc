#include "client/producer/append.h"

#include <map>
#include <utility>

#include "protocol/messages/produce_request.h"
#include "protocol/messages/produce_response.h"

namespace barnabas::client {
namespace {

constexpr std::int16_t kProduceByName = 12;             // the newest version with the names of topics
constexpr std::int16_t kProduceToAddedPartitions = 11;  // the newest version before KIP-890

using Places = std::map<TopicPartition, std::size_t>;  // among the batches

Appended outcomes_in(const protocol::ProduceResponse& response, const Places& places, bool expects_answers) {
  Appended outcomes(places.size(),
                    unexpected(Error{Error::Kind::kMalformedResponse, "Produce lacks a partition"}));
  if (!expects_answers)
    for (const auto& [partition, place] : places) outcomes[place] = Written{partition.partition};
  for (const auto& topic : response.responses) {
    for (const auto& partition : topic.partition_responses) {
      const auto place = places.find({topic.name, partition.index});
      if (place == places.end()) continue;
      auto& outcome = outcomes[place->second];
      outcome = Written{partition.index, partition.base_offset, partition.log_append_time_ms};
      if (partition.error_code == 0) continue;
      // The message about a record is more specific.
      const auto& records = partition.record_errors;
      const bool names_record = !records.empty() && records.front().batch_index_error_message;
      outcome = refusal(partition.error_code,
                        names_record ? records.front().batch_index_error_message : partition.error_message);
    }
  }
  return outcomes;
}

}  // namespace

bool leaves_doubt(const Error& error) {
  using enum protocol::ErrorCode;
  return error.kind == Error::Kind::kDisconnected || error.kind == Error::Kind::kTimedOut ||
         error.code == kNotLeaderOrFollower || error.code == kRequestTimedOut ||
         error.code == kNotEnoughReplicasAfterAppend;
}

bool is_about_one_record(protocol::ErrorCode code) {
  using enum protocol::ErrorCode;
  return code == kInvalidRecord || code == kInvalidTimestamp || code == kCorruptMessage;
}

void append(Sender& sender, std::int32_t leader, const std::vector<FinishedBatch>& batches,
            const AppendOptions& options, Callback<Appended> done) {
  Places places;
  for (std::size_t i = 0; i < batches.size(); ++i) places[batches[i].partition] = i;
  protocol::ProduceRequest request;
  request.transactional_id = options.transactional_id;
  request.acks = options.acks;
  request.timeout_ms = static_cast<std::int32_t>(options.timeout.count());
  for (const auto& [partition, place] : places) {
    if (request.topic_data.empty() || request.topic_data.back().name != partition.topic)
      request.topic_data.emplace_back().name = partition.topic;
    auto& data = request.topic_data.back().partition_data.emplace_back();
    data.index = partition.partition;
    data.records = Payload(batches[place].bytes);
  }
  sender.send_to_node<protocol::ProduceResponse>(
      leader, std::move(request),
      {.timeout = options.timeout,
       .max_version = options.transactional_id ? kProduceToAddedPartitions : kProduceByName,
       .no_response = options.acks == 0},
      [places = std::move(places), acks = options.acks,
       done = std::move(done)](Result<protocol::ProduceResponse, Error> response) mutable {
        if (!response) return done(unexpected(std::move(response.error())));
        done(outcomes_in(*response, places, acks != 0));
      });
}

}  // namespace barnabas::client
