#include "proxy/encryption/encrypted_write.h"

#include <algorithm>
#include <utility>

#include "common/logging.h"
#include "common/once_a_second.h"
#include "proxy/encryption/size_limits.h"

namespace barnabas::proxy {
namespace {

using protocol::ErrorCode;

const Logger write_logger("proxy.Encryption");

void warn_of_whole_batch(const SoughtBatch& batch) {
  static OnceASecond warning;
  if (!warning.is_due()) return;
  write_logger.warn("An encrypted batch for ", batch.topic,
                    " is too large, and the proxy cannot safely split the batches of its producer. "
                    "Use smaller batches or a larger max.message.bytes",
                    batch.is_of_transaction ? ". The proxy splits them only in topics with CreateTime, and "
                                              "if the user of upstream_security has DescribeConfigs and Read"
                                            : "");
}

bool may_succeed_later(const SearchOutcome& found) {
  return !found && (found.error() == SearchFailure::kNoContact || found.error() == SearchFailure::kTemporary);
}

bool has_failed_partition(const protocol::ProduceResponse& response) {
  bool has_failed = false;
  response.for_each_error([&](std::int16_t code) { has_failed |= code != 0; });
  return has_failed;
}

}  // namespace

EncryptedWrite* EncryptedWrite::of(FilterContext* context) {
  if (context == nullptr || context->api != protocol::ApiKey::kProduce) return nullptr;
  const auto* write = context->notes.find<std::shared_ptr<EncryptedWrite>>();
  return write == nullptr ? nullptr : write->get();
}

void EncryptedWrite::begin(Message& request) {
  constexpr std::int16_t kFirstWithIds = 13;
  version_ = request.version;
  awaits_replicas_ = request["acks"].number() < 0;
  visit_names(request, [&](const Name& name) {
    if (name.entity != protocol::Entity::kTopic) return Fate::kStays;
    name.item["partition_data"].for_each([&](const Field& partition) {
      Payload* const payload = partition["records"].records();
      const auto planned = plans_.extract(payload);
      if (!planned) return;
      Plan& plan = planned.mapped();
      const records::BatchView whole(payload->contiguous());
      Batch& batch = batches_.emplace_back();
      batch.sought = {.topic = std::move(plan.topic),
                      .partition = static_cast<std::int32_t>(partition["index"].number()),
                      .producer = whole.producer_id(),
                      .epoch = whole.producer_epoch(),
                      .sequence = whole.base_sequence(),
                      .count = whole.count(),
                      .is_of_transaction = plan.is_of_transaction};
      if (version_ >= kFirstWithIds && name.id != nullptr) batch.topic_id = *name.id;
      batch.plain = std::move(plan.plain);
      batch.may_split = plan.may_split;
      batch.has_limit = plan.limit.has_value();
      batch.sent = whole.count();
      if (!plan.is_cut) return;
      held_bytes_ += payload->size() + batch.plain.size();
      batch.cutter = std::make_unique<BatchCutter>(
          *payload, plan.limit.value_or(SizeLimits::assumed_for(batch.plain.size())));
      batch.stored =
          pieces_->take(batch.sought.topic, batch.sought.partition, records::BatchView(batch.plain));
      if (batch.stored.count > 0 || (plan.limit && payload->size() > *plan.limit))
        *payload = next_piece(batch);
    });
    return Fate::kStays;
  });
  is_silent_ = held_bytes_ > 0 && request["acks"].number() == 0;
  if (is_silent_) request["acks"].set(1);
}

void EncryptedWrite::note_sent(ByteView frame) {
  request_ = decode_frame<protocol::RequestHeader, protocol::ProduceRequest>(frame, version_).value();
  request_.message.topic_data.clear();
}

Payload EncryptedWrite::next_piece(Batch& batch) {
  Buffer piece = batch.cutter->cut(batch.stored.count);
  batch.is_whole = false;
  batch.sent = records::BatchView(piece).count();
  return Payload::own(std::move(piece));
}

EncryptedWrite::Answer* EncryptedWrite::answer_for(const Batch& batch, protocol::ProduceResponse& response) {
  for (auto& topic : response.responses) {
    if (batch.topic_id.is_zero() ? topic.name != batch.sought.topic : topic.topic_id != batch.topic_id)
      continue;
    const auto found = std::ranges::find(topic.partition_responses, batch.sought.partition, &Answer::index);
    if (found != topic.partition_responses.end()) return &*found;
  }
  return nullptr;
}

bool EncryptedWrite::searches(protocol::ProduceResponse& response, const Resume& resume) {
  bool has_begun = false;
  for (Batch& batch : batches_) {
    if (batch.sent == 0 || !batch.may_split || batch.found || own_client_ == nullptr) continue;
    const Answer& answer = *answer_for(batch, response);
    // A broker gives the time of a duplicate even if the topic has no LogAppendTime.
    const bool may_be_aborted = batch.sought.is_of_transaction && answer.error_code == 0 &&
                                batch.stored.count == 0 &&
                                (!batch.is_whole || answer.log_append_time_ms >= 0);
    if (!may_be_aborted && answer.error_code != protocol::wire(ErrorCode::kOutOfOrderSequenceNumber))
      continue;
    has_begun = true;
    ++searches_;
    const auto done = [self = shared_from_this(), &batch, resume](SearchOutcome found) {
      batch.found = found;
      if (--self->searches_ == 0) resume();
    };
    if (!may_be_aborted) {
      search_batch(*own_client_, batch.sought, done);
      break;  // one at a time, because it reads the log
    }
    confirm_transaction(*own_client_, batch.sought, answer.base_offset, done);
  }
  return has_begun;
}

bool EncryptedWrite::advance(Batch& batch, Answer& answer) const {
  const std::int32_t sent = std::exchange(batch.sent, 0), count = batch.sought.count;
  const ErrorCode code = protocol::error_from_wire(answer.error_code);
  if (!batch.may_split) {
    if (code == ErrorCode::kMessageTooLarge) warn_of_whole_batch(batch.sought);
    return false;
  }
  StoredRecords& stored = batch.stored;
  if (code == ErrorCode::kMessageTooLarge && batch.cutter && batch.is_whole) return true;
  if (batch.sought.is_of_transaction) {
    const bool has_failed_check = batch.found && !*batch.found && !may_succeed_later(*batch.found);
    if (has_failed_check || failed_batches().demands_abort(batch.sought)) {
      force_new_epoch(batch.sought, answer);
      return false;
    }
    if (code == ErrorCode::kNone && batch.found && *batch.found) batch.found.reset();
  }
  const SearchOutcome found = batch.found.value_or(unexpected(SearchFailure::kLasting));
  // Without a limit, the proxy's own client may never have worked.
  if (may_succeed_later(found) &&
      (found.error() != SearchFailure::kNoContact || batch.has_limit || batch.sought.is_of_transaction)) {
    answer.error_code = protocol::wire(ErrorCode::kRequestTimedOut);
    answer.error_message = "The proxy cannot find out at present whether the batch is stored.";
    answer.base_offset = -1;
    return false;
  }
  if (code == ErrorCode::kNone && batch.sought.producer < 0 && stored.count > 0 && answer.base_offset >= 0 &&
      answer.base_offset < std::max<std::int64_t>(stored.offset, 0) + stored.count) {
    stored = {};  // so that the retry skips nothing
    answer.error_code = protocol::wire(ErrorCode::kRequestTimedOut);
    answer.error_message = "The proxy has split the batch, and the log has lost its first records.";
    answer.base_offset = -1;
    return false;
  }
  if (code == ErrorCode::kNone || code == ErrorCode::kDuplicateSequenceNumber) {
    stored.add({sent, answer.base_offset, answer.log_append_time_ms});
  } else if (code == ErrorCode::kOutOfOrderSequenceNumber) {
    if (found && (found->count == count || (batch.cutter && found->count > stored.count))) {
      stored = *found;
      batch.found.reset();  // the first attempt may still be writing
    } else if (!found && stored.count + sent < count) {
      stored.add({sent});  // the broker accepts a later piece only if it has this one
    } else {
      return false;
    }
  } else {
    if (stored.count == 0) return false;
    for (auto& record : answer.record_errors) record.batch_index += stored.count;
    if (code == ErrorCode::kNotEnoughReplicas)
      answer.error_code = protocol::wire(ErrorCode::kNotEnoughReplicasAfterAppend);
    answer.error_message = concat("The proxy has split the batch, and its first ", stored.count,
                                  " records may be stored. ", answer.error_message.value_or(""));
    return false;
  }
  if (stored.count < count) return true;
  answer.error_code = 0;
  answer.error_message.reset();
  answer.base_offset = stored.offset < 0 ? unknown_offset() : stored.offset;
  answer.log_append_time_ms = stored.append_time_ms;
  return false;
}

void EncryptedWrite::note_end(const Batch& batch, const Answer& answer) const {
  if (batch.is_whole || batch.sought.producer >= 0 || answer.error_code == 0) return;
  const ErrorCode code = protocol::error_from_wire(answer.error_code);
  // A retry may skip only pieces that outlast their leader, in a topic that still exists.
  const bool may_skip = awaits_replicas_ && protocol::is_retriable(code) &&
                        code != ErrorCode::kUnknownTopicOrPartition && code != ErrorCode::kUnknownTopicId;
  if (batch.stored.count > 0 && may_skip)
    pieces_->add(batch.sought.topic, batch.sought.partition, records::BatchView(batch.plain), batch.stored);
}

// librdkafka aborts after this code, whereas OUT_OF_ORDER_SEQUENCE_NUMBER would end its producer.
void EncryptedWrite::force_new_epoch(const SoughtBatch& batch, Answer& answer) const {
  static OnceASecond warning;
  if (warning.is_due())
    write_logger.warn("Producer ", batch.producer,
                      " must abort and repeat its transaction, because an ended one "
                      "may have used the sequences of its batch for ",
                      batch.topic);
  failed_batches().demand_abort(batch);
  answer.error_code = protocol::wire(ErrorCode::kUnknownProducerId);
  answer.error_message = "An ended transaction may have used the sequences of this batch. Abort and repeat.";
  answer.base_offset = -1;
}

// Java takes -1 for unknown. librdkafka adds each record's index even to that, so the sums must stay
// negative.
std::int64_t EncryptedWrite::unknown_offset() const {
  return client_.live->names().software_name == "apache-kafka-java" ? -1 : INT32_MIN;
}

Result<EncryptedWrite::Step, std::string> EncryptedWrite::take_response(ByteView frame,
                                                                        const Resume& resume) {
  if (searches_ > 0) return Step{Step::Kind::kWaits};
  auto decoded = decode_frame<protocol::ResponseHeader, protocol::ProduceResponse>(frame, version_);
  if (!decoded) return unexpected(std::move(decoded.error()));
  protocol::ProduceResponse& response = decoded->message;
  const bool has_transaction =
      std::ranges::any_of(batches_, [](const Batch& one) { return one.sought.is_of_transaction; });
  if (held_bytes_ == 0 && !has_transaction && !has_failed_partition(response)) return Step();
  for (const Batch& batch : batches_) {
    if (batch.sent == 0) continue;
    if (answer_for(batch, response) == nullptr)
      return unexpected(concat("a Produce response lacks a partition of ", batch.sought.topic));
  }
  if (searches(response, resume)) return Step{Step::Kind::kWaits};
  if (!merged_) merged_ = *decoded;
  protocol::ProduceResponse& merged = merged_->message;
  merged.throttle_time_ms = response.throttle_time_ms;  // the broker has enforced the earlier ones
  for (const auto& node : response.node_endpoints)
    if (std::ranges::count(merged.node_endpoints, node.node_id,
                           &protocol::ProduceResponse::NodeEndpoint::node_id) == 0)
      merged.node_endpoints.push_back(node);

  protocol::ProduceRequest next = request_.message;
  const Batch* last = nullptr;
  for (Batch& batch : batches_) {
    if (batch.sent == 0) continue;
    Answer& answer = *answer_for(batch, merged);
    answer = *answer_for(batch, response);
    if (!advance(batch, answer)) {
      note_end(batch, answer);
      if (batch.sought.is_of_transaction && batch.may_split &&
          !failed_batches().note_answer(batch.sought, answer.error_code == 0))
        return unexpected(
            concat("a batch of a transaction has overtaken a failed one in ", batch.sought.topic));
      continue;
    }
    if (last == nullptr || last->sought.topic != batch.sought.topic) {
      next.topic_data.emplace_back().topic_id = batch.topic_id;
      if (batch.topic_id.is_zero()) next.topic_data.back().name = batch.sought.topic;
    }
    last = &batch;
    auto& partition = next.topic_data.back().partition_data.emplace_back();
    partition.index = batch.sought.partition;
    partition.records = next_piece(batch);
  }
  if (last == nullptr) return conclude();
  auto encoded = encode_frame(request_.header, next, version_);
  if (!encoded) return unexpected(std::move(encoded.error()));
  return Step{Step::Kind::kSends, std::move(*encoded)};
}

Result<EncryptedWrite::Step, std::string> EncryptedWrite::conclude() {
  if (is_silent_ && has_failed_partition(merged_->message))
    return unexpected(std::string("the broker refused a Produce request with acks=0"));
  auto encoded = encode_frame(merged_->header, merged_->message, version_);
  if (!encoded) return unexpected(std::move(encoded.error()));
  return Step{Step::Kind::kAnswers, std::move(*encoded)};
}

}  // namespace barnabas::proxy
