#include "broker/produce/produce_answer.h"

#include <algorithm>
#include <atomic>

#include "common/mutex.h"
#include "common/strings/text.h"
#include "protocol/error_code.h"

namespace barnabas::broker {
namespace {

using protocol::ErrorCode;
using protocol::ProduceRequest;
using protocol::ProduceResponse;

constexpr std::int16_t kFirstProduceWithLeaders = 10;  // in errors (KIP-951)

// A response that waits for commits. Owned by the callbacks of its partitions; the last callback sends it.
struct WaitingProduce {
  WaitingProduce(ProduceResponse&& answer, dispatch::Reply<ProduceResponse>&& to, std::size_t count)
      : response(std::move(answer)), reply(std::move(to)), left(count) {}

  Mutex mutex;  // guards response
  ProduceResponse response;
  dispatch::Reply<ProduceResponse> reply;
  std::atomic<std::size_t> left;
};

// Why records that are in the log are not committed; empty if the code says enough.
std::string_view why_uncommitted(ErrorCode error) {
  return error == ErrorCode::kKafkaStorageError ? "The records could not be synced to disk" : "";
}

void put_refusal(ProducedPartition& response, AppendRefusal&& refusal) {
  response.error_code = static_cast<std::int16_t>(refusal.error);
  response.base_offset = -1;
  // Java's producer shows the default message only if the response has none, and applications match on it.
  if (!refusal.message.empty())
    response.error_message = refusal.replaces_default
                                 ? std::move(refusal.message)
                                 : concat(protocol::error_message(refusal.error), " ", refusal.message);
  for (auto& record : refusal.records) {
    auto& error = response.record_errors.emplace_back();
    error.batch_index = record.batch_index;
    error.batch_index_error_message = std::move(record.message);
  }
}

}  // namespace

std::vector<ProducedPartition>& ProduceAnswer::add_topic(const ProduceRequest::TopicProduceData& topic) {
  auto& answered = response_.responses.emplace_back();
  answered.name = topic.name;
  answered.topic_id = topic.topic_id;
  answered.partition_responses.reserve(topic.partition_data.size());
  return answered.partition_responses;
}

void ProduceAnswer::refuse(std::string_view topic, ProducedPartition& result, AppendRefusal&& refusal) {
  if (first_failure_.empty())
    first_failure_ = concat(protocol::error_name(refusal.error), " for ", topic, "-", result.index);
  put_refusal(result, std::move(refusal));
}

void ProduceAnswer::send(ProduceService& service, const ProduceSource& from) {
  dispatch::Reply<ProduceResponse>& reply = call_.reply;
  if (!first_failure_.empty()) add_leaders(service, from);
  if (!uncommitted_.empty())
    send_when_committed(service);
  else if (request().acks != 0)
    reply.send(response_);
  else if (first_failure_.empty())
    reply.send_nothing();
  else
    reply.close(concat("a produce request with acks=0 failed: ", first_failure_));
}

void ProduceAnswer::send_when_committed(ProduceService& service) {
  service.waiting->add(1);
  const auto waiting =
      std::make_shared<WaitingProduce>(std::move(response_), std::move(call_.reply), uncommitted_.size());
  const bool waits_for_all = request().acks == -1;
  const std::int64_t timeout_ms = std::max(call_.request.timeout_ms, 0);
  for (const Uncommitted& at : uncommitted_) {
    auto done = [&service, waiting, result = at.result](ErrorCode error) {
      if (error != ErrorCode::kNone) {
        const MutexLock lock(waiting->mutex);
        put_refusal(*result, refusal_with(error, std::string(why_uncommitted(error))));
        result->log_append_time_ms = -1;
      }
      if (waiting->left.fetch_sub(1) != 1) return;
      service.waiting->add(-1);
      waiting->reply.send(waiting->response);
    };
    if (waits_for_all)
      at.partition->when_committed(at.offset, std::move(done), timeout_ms);
    else
      at.partition->when_durable(at.offset, std::move(done));
  }
}

void ProduceAnswer::add_leaders(const ProduceService& service, const ProduceSource& from) {
  if (service.leaders == nullptr || from.version < kFirstProduceWithLeaders) return;
  for (auto& topic : response_.responses)
    for (auto& partition : topic.partition_responses)
      if (partition.error_code == protocol::wire(ErrorCode::kNotLeaderOrFollower))
        service.leaders->add(response_, partition, topic.topic_id, topic.name, partition.index, *from.client);
}

ProduceResponse refuse_produce(const ProduceRequest& request, ErrorCode error) {
  ProduceResponse response;
  for (const auto& topic : request.topic_data) {
    auto& answered = response.responses.emplace_back();
    answered.name = topic.name;
    answered.topic_id = topic.topic_id;
    for (const auto& data : topic.partition_data) {
      auto& partition = answered.partition_responses.emplace_back();
      partition.index = data.index;
      put_refusal(partition, refusal_with(error));
    }
  }
  return response;
}

}  // namespace barnabas::broker
