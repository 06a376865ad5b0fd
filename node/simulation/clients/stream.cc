#include "node/simulation/clients/stream.h"

#include "records/batch_builder.h"

namespace barnabas::node::simulation {

bool is_about_sequence(ErrorCode code) {
  return code == ErrorCode::kOutOfOrderSequenceNumber || code == ErrorCode::kUnknownProducerId;
}

Stream::Stream(History& history, Partition partition, std::int64_t producer_id, std::int16_t epoch)
    : history_(history),
      partition_(std::move(partition)),
      ledger_(history.ledger(partition_)),
      producer_id_(producer_id),
      epoch_(epoch) {}

Stream::Batch Stream::next_batch(Transaction* transaction) {
  Dice& dice = scheduler().dice();
  records::BatchOptions options;
  options.codec = dice.one_in(10) ? records::Codec::kSnappy : records::Codec::kNone;
  options.producer_id = producer_id_;
  options.producer_epoch = epoch_;
  if (producer_id_ >= 0) options.base_sequence = sequence_;
  options.transactional = transaction != nullptr;
  records::BatchBuilder builder(options);
  Batch batch;
  // Without a producer id, only the records of one batch have an order.
  const std::string name =
      producer_id_ >= 0 ? concat(producer_id_, "/", epoch_) : concat(history_.last_number);
  for (int left = dice.between(1, 3); left > 0; --left, ++sequence_) {
    // A key is overwritten a few times and then keeps its value, so that no later record hides its loss.
    Sent& record = ledger_.add({.name = concat("record-", ++history_.last_number),
                                .key = concat(ledger_.end() / 3 + dice.between(0, 8)),
                                .value = std::string(dice.pick<std::size_t>({0, 10, 10, 40, 150}), 'v'),
                                .stream = name,
                                .transaction = transaction});
    // An open transaction keeps its producer.
    if (history_.producer_time && producer_id_ >= 0 && transaction == nullptr)
      record.forgotten_at = known_at_ + *history_.producer_time;
    const records::HeaderView header{record.name, std::nullopt};
    builder.add(scheduler().wall_ms(), as_bytes(record.key),
                record.value.empty() ? std::nullopt : std::optional(as_bytes(record.value)), {&header, 1});
    batch.records.push_back(&record);
  }
  batch.bytes = builder.build();
  return batch;
}

protocol::ProduceRequest Stream::request_for(Batch& batch) const {
  batch.sent_at = scheduler().now();
  protocol::ProduceRequest request;
  request.acks = -1;
  request.timeout_ms = kWaitMs;
  auto& topic = request.topic_data.emplace_back();
  topic.name = partition_.topic;
  topic.topic_id = partition_.topic_id;
  topic.partition_data.emplace_back().index = partition_.number;
  topic.partition_data[0].records = Payload::borrow(batch.bytes);
  return request;
}

void Stream::settle(const Batch& batch, const protocol::ProduceResponse& response, int node, bool is_oldest) {
  const auto& answer = response.responses.at(0).partition_responses.at(0);
  // A real producer would repeat such a batch until its delivery timeout, and then report it as failed.
  const bool is_lost = answer.error_message.value_or("").contains("a later one has stayed");
  const ErrorCode code =
      is_lost ? ErrorCode::kOutOfOrderSequenceNumber : protocol::error_from_wire(answer.error_code);
  const Sent& first = *batch.records.front();
  const std::string text =
      concat(first.name, " of producer ", first.stream, " with sequence ",
             records::BatchView(batch.bytes).base_sequence(), " to ", partition_, " on node ", node);
  // As in Kafka, a marker after the expiry makes the producer known again, but without its sequence.
  const bool may_have_expired =
      history_.producer_time && scheduler().now() + most_clock_error() >= known_at_ + *history_.producer_time;
  if (is_oldest && is_about_sequence(code) && ledger_.deletable() == 0 && !may_have_expired) {
    const Refusal refusal{partition_, &first, concat(text, " gets ", protocol::error_name(code))};
    if (history_.damaged[partition_.to_string()].empty()) violate("producers_are_served", refusal.text);
    history_.refusals.push_back(refusal);
  }
  if (code == ErrorCode::kRequestTimedOut && !may_have_expired && history_.calm_since < batch.sent_at &&
      !history_.troubled.contains(node) && first.placed_by == node &&
      first.placed_at < batch.sent_at + kWaitMs * 1ms - 300ms && first.placed_at > batch.sent_at)
    violate("producers_are_served", text + " times out, although that node has long shown it");
  require_success(protocol::wire(code), text);
  if (first.made_at - known_at_ > history_.producer_time.value_or(kNever)) reach("writes_after_expiry");
  if (is_oldest) known_at_ = first.made_at;
  note_detail(concat(text, " has offset ", answer.base_offset));
  for (std::int64_t offset = answer.base_offset; Sent * record : batch.records)
    ledger_.place(*record, offset++, node);
}

}  // namespace barnabas::node::simulation
