#include "broker/produce/produce_appender.h"

#include <algorithm>
#include <utility>

#include "broker/produce/refusal_reports.h"
#include "broker/produce/retry_order.h"

namespace barnabas::broker {
namespace {

using protocol::ErrorCode;

// The maximum number of writes to a partition in one append. The log searches the producers of an append once
// for each batch.
constexpr std::ptrdiff_t kWritesAtOnce = 64;

// As in Kafka, the response contains the log start offset if the records or their producer caused the error.
std::int64_t log_start_offset_for(ErrorCode refused, const Partition& partition, ByteView payload,
                                  std::int16_t version) {
  switch (refused) {
    case ErrorCode::kCorruptMessage:
    case ErrorCode::kMessageTooLarge:
    case ErrorCode::kRecordListTooLarge:
    case ErrorCode::kNotLeaderOrFollower:
    case ErrorCode::kUnknownTopicOrPartition:
    case ErrorCode::kKafkaStorageError:
      return -1;
    default:  // an open list
      return payload_fault(partition, payload, version) ? -1 : partition.log().log_start_offset();
  }
}

}  // namespace

const Work* ProduceAppender::append(std::span<PlannedWrite> writes, const Work* thread) {
  how_.may_take_long = thread == &work::kComputing;
  how_.waiting = thread == nullptr ? storage::Waiting::kRefused : storage::Waiting::kAllowed;
  TrafficSum traffic(service_.traffic, &TopicTraffic::produced);
  while (done_ < writes.size()) {
    const auto first = writes.begin() + static_cast<std::ptrdiff_t>(done_);
    if (overtakes_refused_batch(service_, *first)) {
      note_refusal(*first, earlier_batch_first());
      ++done_;
      continue;
    }
    // A guard is valid for one write, which begins a transaction.
    const auto most = first->guard ? 1 : std::min(writes.end() - first, kWritesAtOnce);
    const auto last = std::find_if(first + 1, first + most, [&](const PlannedWrite& write) {
      return write.partition != first->partition || write.guard || overtakes_refused_batch(service_, write);
    });
    if (const Work* needed = append_to_one({first, last}, traffic)) return needed;
  }
  return nullptr;
}

const Work* ProduceAppender::append_to_one(std::span<PlannedWrite> writes, TrafficSum& traffic) {
  how_.guard = writes.front().guard;
  const auto take = [&](PlannedWrite& write, Partition::Appended&& appended) -> const Work* {
    if (!appended && appended.error().needs != nullptr) return appended.error().needs;
    note(write, std::move(appended), traffic);
    ++done_;
    return nullptr;
  };
  Partition& partition = *writes.front().partition;
  if (writes.size() == 1) return take(writes.front(), partition.append(writes.front().payload, how_));
  payloads_.clear();
  for (const PlannedWrite& write : writes) payloads_.push_back(write.payload);
  auto appended = partition.append_all(payloads_, how_);
  for (std::size_t i = 0; i < writes.size(); ++i)
    if (const Work* needed = take(writes[i], std::move(appended[i]))) return needed;
  return nullptr;
}

void ProduceAppender::note(PlannedWrite& write, Partition::Appended&& appended, TrafficSum& traffic) {
  if (!appended) return note_refusal(write, std::move(appended.error()));
  Partition& partition = *write.partition;
  const std::string& topic = partition.name().topic;
  ProducedPartition& result = *write.result;
  const auto bytes = static_cast<std::int64_t>(write.payload.size());
  result.base_offset = appended->first_offset;
  result.log_append_time_ms = appended->log_append_time_ms;
  result.log_start_offset = appended->log_start_offset;
  // A duplicate also waits for the commit, because the first append may not be synced yet.
  const std::int64_t end = appended->last_offset + 1;
  const bool waits = how_.required_acks == -1 ? !partition.is_committed(end)
                                              : how_.required_acks == 1 && !partition.is_durable(end);
  if (waits) write.answer->wait_for(write.partition, end, result);
  if (appended->duplicate) return;
  const std::int64_t messages = appended->last_offset - appended->first_offset + 1;
  traffic.add(topic, bytes, messages);
  if (appended->recompressed) service_.traffic.converted(topic, messages);
  write.is_new = true;
}

void ProduceAppender::note_refusal(const PlannedWrite& write, AppendRefusal&& refused) {
  const std::string& topic = write.partition->name().topic;
  service_.traffic.produce_failed(topic, static_cast<std::int64_t>(write.payload.size()));
  // After a gap, librdkafka changes its epoch for all partitions, and then writes the batches twice that
  // are stored but not yet acknowledged. So a gap that this broker has caused gets an error without that
  // effect.
  if (refused.error == ErrorCode::kOutOfOrderSequenceNumber && follows_refused_batch(service_, write))
    refused = earlier_batch_first();
  expect_retry(service_, write, refused.error);
  report_refusal(from_, write, refused);
  write.result->log_start_offset =
      log_start_offset_for(refused.error, *write.partition, write.payload, from_.version);
  write.answer->refuse(topic, *write.result, std::move(refused));
}

void wake_fetches_after(std::span<const PlannedWrite> writes) {
  const Partition* woken = nullptr;
  for (const PlannedWrite& write : writes)
    if (write.is_new && std::exchange(woken, write.partition.get()) != write.partition.get())
      write.partition->wake_fetches();
}

}  // namespace barnabas::broker
