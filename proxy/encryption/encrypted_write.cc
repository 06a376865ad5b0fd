#include "proxy/encryption/encrypted_write.h"

#include <algorithm>
#include <utility>

#include "common/logging.h"
#include "common/once_a_second.h"
#include "proxy/encryption/size_limits.h"
#include "records/sequences.h"

namespace barnabas::proxy {
namespace {

using protocol::ErrorCode;

const Logger write_logger("proxy.Encryption");

void warn_of_whole_batch(const SoughtBatch& batch, bool needs_rights) {
  static OnceASecond warning;
  if (!warning.is_due()) return;
  write_logger.warn("An encrypted batch for ", batch.topic,
                    " is too large, and the proxy cannot safely split the batches of its producer. ",
                    needs_rights ? "Give the user of upstream_security Read on the topic, or use" : "Use",
                    " smaller batches or a larger max.message.bytes");
}

bool may_pass(SearchFailure failure) {
  return failure == SearchFailure::kNoContact || failure == SearchFailure::kTemporary;
}

bool may_follow_append(ErrorCode code) {
  return code == ErrorCode::kRequestTimedOut || code == ErrorCode::kNotEnoughReplicasAfterAppend ||
         code == ErrorCode::kNotLeaderOrFollower || code == ErrorCode::kKafkaStorageError ||
         code == ErrorCode::kNetworkException || code == ErrorCode::kUnknownServerError;
}

template <class Answer>
void refuse_batch(Answer& answer, ErrorCode code, std::string_view message) {
  answer.error_code = protocol::wire(code);
  answer.error_message = message;
  answer.base_offset = -1;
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
      batch.splitting = plan.splitting;
      if (plan.splitting == Splitting::kChecked) batch.whole = batch.piece = *payload;
      batch.has_limit = plan.limit.has_value();
      batch.has_create_time = plan.has_create_time;
      batch.sent = whole.count();
      if (!plan.is_cut) return;
      held_bytes_ += payload->size() + batch.plain.size();
      batch.cutter = std::make_unique<BatchCutter>(
          *payload, plan.limit.value_or(SizeLimits::assumed_for(batch.plain.size())),
          plan.splitting == Splitting::kChecked);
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

SoughtBatch EncryptedWrite::Batch::sent_records() const {
  SoughtBatch records = sought;
  records.sequence = records::sequence_after(sought.sequence, stored.count);
  records.count = sent;
  return records;
}

Payload EncryptedWrite::next_piece(Batch& batch) {
  Payload piece = Payload::own(batch.cutter->cut(batch.stored.count));
  batch.is_whole = false;
  batch.sent = records::BatchView(piece.contiguous()).count();
  if (batch.splitting == Splitting::kChecked) batch.piece = piece;
  return piece;
}

std::vector<EncryptedWrite::Answer*> EncryptedWrite::answers_in(protocol::ProduceResponse& response) const {
  std::map<std::tuple<Uuid, std::string_view, std::int32_t>, Answer*> by_partition;
  for (auto& topic : response.responses)
    for (Answer& answer : topic.partition_responses)
      by_partition.try_emplace({topic.topic_id, topic.name, answer.index}, &answer);
  std::vector<Answer*> answers;
  for (const Batch& batch : batches_) {
    const std::string_view name = batch.topic_id.is_zero() ? batch.sought.topic : std::string_view();
    answers.push_back(by_partition[{batch.topic_id, name, batch.sought.partition}]);
  }
  return answers;
}

// The same records in another transaction are no retry, so there only the log can tell.
EncryptedWrite::Attempt EncryptedWrite::attempt_of(const Batch& batch) const {
  return signs().recall(batch.sought, [&batch]() -> std::optional<std::size_t> {
    if (batch.sought.is_of_transaction || batch.plain.empty()) return std::nullopt;
    return hash_of_content(records::BatchView(batch.plain));
  });
}

bool EncryptedWrite::may_match_piece(const Batch& batch) const {
  return !batch.is_whole || batch.has_create_time || BatchCutter::is_mark(batch.sent) ||
         !signs().follows_uncut_end(batch.sought);
}

// A broker gives the time of a duplicate even if the topic has no LogAppendTime, and each piece has a time.
bool EncryptedWrite::may_be_duplicate(const Batch& batch, const Answer& answer) const {
  if (batch.splitting != Splitting::kChecked || answer.error_code != 0 || batch.is_new) return false;
  if (batch.attempt == Attempt::kReuse) return true;
  if (answer.log_append_time_ms < 0) return false;
  return may_match_piece(batch) || !batch.has_limit;  // Without its settings, it may have CreateTime.
}

bool EncryptedWrite::searches(const std::vector<Answer*>& answers, const Resume& resume) {
  // The first check finds the leader for the others.
  constexpr int kChecksAtOnce = 64;
  int checks_left = leader_ < 0 ? 1 : kChecksAtOnce;
  std::optional<SearchFailure> outage;
  for (const Batch& batch : batches_)
    if (batch.sent > 0 && batch.found && !*batch.found && may_pass(batch.found->error()))
      outage = batch.found->error();
  bool has_begun = false;
  for (std::size_t index = 0; index < batches_.size() && checks_left > 0; ++index) {
    Batch& batch = batches_[index];
    if (batch.sent == 0 || !batch.may_split() || batch.found || own_client_ == nullptr) continue;
    const Answer& answer = *answers[index];
    const bool is_unordered = answer.error_code == protocol::wire(ErrorCode::kOutOfOrderSequenceNumber);
    if (!is_unordered && !may_be_duplicate(batch, answer)) continue;
    if (outage) {
      batch.found = unexpected(*outage);
      continue;
    }
    has_begun = true;
    search(batch, is_unordered ? std::nullopt : std::optional(answer.base_offset), resume);
    checks_left = is_unordered ? 0 : checks_left - 1;  // a search may read much of the log
  }
  return has_begun;
}

void EncryptedWrite::search(Batch& batch, std::optional<std::int64_t> offset, const Resume& resume) {
  ++searches_;
  const auto end = [self = shared_from_this(), &batch, resume](Found found) {
    batch.found = found;
    if (--self->searches_ == 0) resume();
  };
  const auto done = [this, &batch, end, sent = offset ? batch.piece : batch.whole](SearchOutcome found) {
    if (!found) return end(unexpected(found.error()));
    if (batch.splitting != Splitting::kChecked || found->batches.empty()) return end(found->records);
    check_->compare(sent, std::move(found->batches), [&batch, end, records = found->records](Likeness is) {
      if (is == Likeness::kUnknown) return end(unexpected(SearchFailure::kTemporary));
      if (is == Likeness::kUnreadable) return end(unexpected(SearchFailure::kLasting));
      if (is == Likeness::kGone) return end(unexpected(SearchFailure::kGone));
      if (is == Likeness::kOther) return end(unexpected(SearchFailure::kOtherRecords));
      batch.likeness = is;
      end(records);
    });
  };
  if (offset)
    read_batch(*own_client_, batch.sent_records(), *offset, leader_, done);
  else
    search_batch(*own_client_, batch.sought, done);
}

// If the log may not be read, an acknowledgement counts unless the connection has seen other pieces stay
// behind. The client repeats pieces and known duplicates if the cause may pass.
bool EncryptedWrite::passes_check(Batch& batch, Answer& answer) const {
  const std::optional<SearchFailure> failure =
      batch.found && !*batch.found ? std::optional(batch.found->error()) : std::nullopt;
  const bool is_acknowledged = answer.error_code == 0;
  const bool is_doubtful = batch.attempt == Attempt::kReuse || failure == SearchFailure::kGone ||
                           (!is_acknowledged && batch.attempt != Attempt::kRetry);
  const bool is_likely_new = is_acknowledged && !may_match_piece(batch) && !is_doubtful;
  const bool is_postponed = failure && may_pass(*failure) && !is_likely_new;
  const bool is_refused =
      !is_postponed && (failure == SearchFailure::kOtherRecords || (failure && is_doubtful) ||
                        failed_batches().demands_abort(batch.sought));
  const bool counts = is_acknowledged && !is_postponed && !is_refused;
  const std::optional<Likeness> likeness = std::exchange(batch.likeness, std::nullopt);
  batch.is_new |= counts && likeness == Likeness::kSameWrite;
  // Only with LogAppendTime does each cut follow a mark. A duplicate may be from before the topic had it.
  batch.has_uncut_end = counts && !batch.has_create_time && answer.log_append_time_ms >= 0 &&
                        (batch.is_new || (!likeness && !BatchCutter::is_mark(batch.sent)));
  if (counts) batch.found.reset();
  if (is_refused) demand_new_epoch(batch.sought, answer);
  return !is_refused;
}

bool EncryptedWrite::advance(Batch& batch, Answer& answer) const {
  const bool is_checked = batch.splitting == Splitting::kChecked;
  const bool is_refused = is_checked && !passes_check(batch, answer);
  const std::int32_t sent = std::exchange(batch.sent, 0), count = batch.sought.count;
  const ErrorCode code = protocol::error_from_wire(answer.error_code);
  if (!batch.may_split() && code == ErrorCode::kMessageTooLarge)
    warn_of_whole_batch(batch.sought, batch.splitting == Splitting::kNeedsRights);
  if (is_refused || !batch.may_split()) return false;
  StoredRecords& stored = batch.stored;
  if (code == ErrorCode::kMessageTooLarge && batch.cutter && batch.is_whole) return true;
  const Found found = batch.found.value_or(unexpected(SearchFailure::kLasting));
  // Without a limit, the proxy's own client may never have worked.
  if (!found && may_pass(found.error()) &&
      (found.error() != SearchFailure::kNoContact || batch.has_limit || is_checked)) {
    refuse_batch(answer, ErrorCode::kRequestTimedOut,
                 "The proxy cannot find out at present whether the batch is stored.");
    return false;
  }
  if (code == ErrorCode::kNone && batch.sought.producer < 0 && stored.count > 0 && answer.base_offset >= 0 &&
      answer.base_offset < std::max<std::int64_t>(stored.offset, 0) + stored.count) {
    stored = {};  // so that the retry skips nothing
    refuse_batch(answer, ErrorCode::kRequestTimedOut,
                 "The proxy has split the batch, and the log has lost its first records.");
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
  const ErrorCode code = protocol::error_from_wire(answer.error_code);
  if (batch.splitting == Splitting::kChecked) {
    if (code == ErrorCode::kNone)
      signs().note_success(batch.sought);
    else if (!batch.is_whole && (batch.stored.count > 0 || may_follow_append(code)))
      signs().note_failure(batch.sought, hash_of_content(records::BatchView(batch.plain)));
    if (code == ErrorCode::kNone && batch.has_uncut_end) signs().note_uncut_end(batch.sought);
  }
  if (batch.is_whole || batch.sought.producer >= 0 || code == ErrorCode::kNone) return;
  // A retry may skip only pieces that outlast their leader, in a topic that still exists.
  const bool may_skip = awaits_replicas_ && protocol::is_retriable(code) &&
                        code != ErrorCode::kUnknownTopicOrPartition && code != ErrorCode::kUnknownTopicId;
  if (batch.stored.count > 0 && may_skip)
    pieces_->add(batch.sought.topic, batch.sought.partition, records::BatchView(batch.plain), batch.stored);
}

// In a transaction, OUT_OF_ORDER_SEQUENCE_NUMBER would end librdkafka's producer. It aborts after the other
// code.
void EncryptedWrite::demand_new_epoch(const SoughtBatch& batch, Answer& answer) const {
  static OnceASecond warning;
  if (warning.is_due())
    write_logger.warn(
        "Producer ", batch.producer,
        batch.is_of_transaction ? " must abort and repeat its transaction" : " needs a new epoch",
        ", because other records may have the sequences of its batch for ", batch.topic);
  if (!batch.is_of_transaction)
    return refuse_batch(answer, ErrorCode::kOutOfOrderSequenceNumber,
                        "The records of a failed batch may have the sequences of this one.");
  failed_batches().demand_abort(batch);
  refuse_batch(answer, ErrorCode::kUnknownProducerId,
               "An ended transaction may have used the sequences of this batch. Abort and repeat.");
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
  const bool has_check = std::ranges::count(batches_, Splitting::kChecked, &Batch::splitting) > 0;
  if (held_bytes_ == 0 && !has_check && !has_failed_partition(response)) return Step();
  const std::vector<Answer*> answers = answers_in(response);
  for (std::size_t index = 0; index < batches_.size(); ++index) {
    Batch& batch = batches_[index];
    if (batch.sent == 0) continue;
    if (answers[index] == nullptr)
      return unexpected(concat("a Produce response lacks a partition of ", batch.sought.topic));
    if (batch.splitting != Splitting::kChecked) continue;
    if (!batch.attempt) batch.attempt = attempt_of(batch);
    // Such an answer has no offset, so only a search can check it.
    if (answers[index]->error_code == protocol::wire(ErrorCode::kDuplicateSequenceNumber))
      answers[index]->error_code = protocol::wire(ErrorCode::kOutOfOrderSequenceNumber);
  }
  if (searches(answers, resume)) return Step{Step::Kind::kWaits};
  if (!merged_) merged_ = *decoded;
  protocol::ProduceResponse& merged = merged_->message;
  merged.throttle_time_ms = response.throttle_time_ms;  // the broker has enforced the earlier ones
  for (const auto& node : response.node_endpoints)
    if (std::ranges::count(merged.node_endpoints, node.node_id,
                           &protocol::ProduceResponse::NodeEndpoint::node_id) == 0)
      merged.node_endpoints.push_back(node);

  protocol::ProduceRequest next = request_.message;
  const Batch* last = nullptr;
  const std::vector<Answer*> merged_answers = answers_in(merged);
  for (std::size_t index = 0; index < batches_.size(); ++index) {
    Batch& batch = batches_[index];
    if (batch.sent == 0) continue;
    Answer& answer = *merged_answers[index] = *answers[index];
    if (!advance(batch, answer)) {
      is_changed_ |= answer.error_code != 0 || answers[index]->error_code != 0;
      note_end(batch, answer);
      if (batch.sought.is_of_transaction && batch.may_split() &&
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
  if (held_bytes_ == 0 && !is_changed_) return Step();
  auto encoded = encode_frame(merged_->header, merged_->message, version_);
  if (!encoded) return unexpected(std::move(encoded.error()));
  return Step{Step::Kind::kAnswers, std::move(*encoded)};
}

}  // namespace barnabas::proxy
