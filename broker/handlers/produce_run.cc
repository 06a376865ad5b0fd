#include "broker/handlers/produce_run.h"

#include <algorithm>
#include <atomic>
#include <ranges>
#include <span>
#include <utility>

#include "broker/error_mapping.h"
#include "broker/handlers/produce.h"
#include "common/mutex.h"
#include "common/text.h"
#include "coordinators/internal_topics.h"
#include "protocol/error_code.h"
#include "records/legacy/up_conversion.h"
#include "storage/log/log_timestamps.h"

namespace barnabas::broker {
namespace {

using protocol::ErrorCode;
using protocol::ProduceRequest;
using protocol::ProduceResponse;
using PartitionResponse = ProduceResponse::PartitionProduceResponse;

constexpr std::int16_t kFirstProduceWithLeaders = 10;  // in errors (KIP-951)
// The maximum number of writes to a partition in one append. The log searches the producers of an append once
// for each batch.
constexpr std::ptrdiff_t kWritesAtOnce = 64;

// A partition whose append is written but not yet committed.
struct Uncommitted {
  std::shared_ptr<Partition> partition;
  std::int64_t offset = 0;  // exclusive
  PartitionResponse* answer = nullptr;
};

// A request in progress. Its response contains all partitions from the start.
struct Produce {
  explicit Produce(ProduceCall&& made) : call(std::move(made)) {}

  ProduceCall call;
  ProduceResponse response;
  std::vector<Uncommitted> uncommitted;
  std::string first_failure;  // for acks=0
  bool is_reported = false;   // to the doctor
};

// The data of a request for one partition.
struct Write {
  std::shared_ptr<Partition> partition;
  ByteView payload;
  std::optional<storage::VerificationGuard> guard;
  Produce* produce = nullptr;
  PartitionResponse* answer = nullptr;
  const ProduceRequest::TopicProduceData* topic = nullptr;
  bool is_new = false;  // has added records to the log
};

// A response that waits for commits. Owned by the callbacks of its partitions; the last callback sends it.
struct Waiting {
  Waiting(ProduceResponse&& answer, dispatch::Reply<ProduceResponse>&& to, std::size_t count)
      : response(std::move(answer)), reply(std::move(to)), left(count) {}

  Mutex mutex;  // guards response
  ProduceResponse response;
  dispatch::Reply<ProduceResponse> reply;
  std::atomic<std::size_t> left;
};

AppendRefusal refusal(ErrorCode error, std::string message = {}) {
  return {error, std::move(message), {}};
}

// Why records that are in the log are not committed; empty if the code says enough.
std::string_view reason_of(ErrorCode error) {
  return error == ErrorCode::kKafkaStorageError ? "The records could not be synced to disk" : "";
}

void refuse(PartitionResponse& response, AppendRefusal&& refusal) {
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

void refuse(Produce& produce, std::string_view topic, PartitionResponse& answer, AppendRefusal&& refusal) {
  if (produce.first_failure.empty())
    produce.first_failure = concat(protocol::error_name(refusal.error), " for ", topic, "-", answer.index);
  refuse(answer, std::move(refusal));
}

// Validates the payload. As in Kafka, this happens before the checks of acks and of the log.
std::optional<AppendRefusal> payload_fault(const Partition& partition, ByteView payload,
                                           std::int16_t version) {
  if (version < records::kFirstProduceWithBatches) return std::nullopt;
  auto fault = records::check_payload(payload, version, partition.name().topic, partition.name().partition);
  if (!fault) return std::nullopt;
  return refusal(error_code_of(fault->error), std::move(fault->message));
}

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

// The place of a write among those of an idempotent producer.
struct Sequenced {
  ExpectedRetries::Stream stream;
  std::int32_t sequence = 0;
};

// Nullopt for other producers. A transaction needs no such care: it aborts if one of its batches fails.
std::optional<Sequenced> sequenced(const Write& write) {
  if (write.payload.size() < records::kBatchHeaderBytes) return std::nullopt;
  const records::BatchView batch(write.payload);
  if (batch.magic() != records::kCurrentMagic || batch.producer_id() < 0 || batch.is_transactional())
    return std::nullopt;
  const std::size_t topic =
      std::hash<std::string>()(write.topic->name) ^ std::hash<Uuid>()(write.topic->topic_id);
  return Sequenced{{batch.producer_id(), batch.producer_epoch(), topic, write.answer->index},
                   batch.base_sequence()};
}

AppendRefusal earlier_batch_first() {
  return refusal(ErrorCode::kNotLeaderOrFollower,
                 "An earlier batch of this producer must be sent again first");
}

// Whether the partition may accept the same batch a moment later.
bool is_temporary(ErrorCode error) {
  return error == ErrorCode::kNotLeaderOrFollower || error == ErrorCode::kUnknownTopicOrPartition ||
         error == ErrorCode::kUnknownTopicId || error == ErrorCode::kNotEnoughReplicas ||
         error == ErrorCode::kKafkaStorageError;
}

class Run {
 public:
  Run(ProduceService& service, ProduceSource from, std::int16_t acks,
      const TransactionalWrites* transactional)
      : service_(service),
        client_(std::move(from.client)),
        access_(std::move(from.access)),
        transactional_(transactional) {
    how_.produce_version = from.version;
    how_.required_acks = acks;
    how_.now_ms = service.clock.wall_ms();
    how_.may_take_long = service.pool == nullptr;
  }

  // Call for each request in order, then call append().
  void plan(Produce& produce);
  // Returns false if the remaining work is slow. Then call it again on a thread that may block.
  bool append();
  void take_long() { how_.may_take_long = true; }
  void answer(Produce& produce);
  // Call after the responses to the producer.
  void wake_fetches() const {
    const Partition* woken = nullptr;
    for (const Write& write : writes_)
      if (write.is_new && std::exchange(woken, write.partition.get()) != write.partition.get())
        write.partition->wake_fetches();
  }

 private:
  std::optional<AppendRefusal> plan_write(TransactionalWrites::Place place, Write& write) const;
  const TransactionVerifier::Verdict* verdict_of(TransactionalWrites::Place place) const;
  bool is_planned(const Partition& partition, const Sequenced& batch) const;
  bool overtakes_retry(const Partition& partition, const Write& write) const;
  void expect_retry(const Write& write, ErrorCode error) const;
  bool append_to_one(std::span<Write> writes, TrafficSum& traffic);
  void note(Write& write, Partition::Appended&& appended, TrafficSum& traffic);
  void report(const Write& write, const AppendRefusal& refused) const;
  void answer_when_committed(Produce& produce);
  void add_leaders(ProduceResponse& response) const;

  ProduceService& service_;
  const std::shared_ptr<const dispatch::ClientConnection> client_;
  const Access access_;
  const TransactionalWrites* const transactional_;  // for plan()
  Partition::ClientAppend how_;
  std::vector<Write> writes_;
  std::size_t done_ = 0;            // number of completed writes
  std::vector<ByteView> payloads_;  // payloads of the writes to the current partition
};

// Returns the coordinator's verdict on the partition, or null if no verification was needed.
const TransactionVerifier::Verdict* Run::verdict_of(TransactionalWrites::Place place) const {
  if (transactional_ == nullptr) return nullptr;
  const auto& places = transactional_->places;
  const auto found = std::lower_bound(places.begin(), places.end(), place);
  if (found == places.end() || *found != place) return nullptr;
  return &transactional_->verdicts[static_cast<std::size_t>(found - places.begin())];
}

// Whether this run is about to write another batch of the producer. The search is bounded, because a miss
// only costs a retry.
bool Run::is_planned(const Partition& partition, const Sequenced& batch) const {
  constexpr std::size_t kSearched = 256;
  for (const Write& write : writes_ | std::views::reverse | std::views::take(kSearched)) {
    if (write.partition.get() != &partition) continue;
    const auto before = sequenced(write);
    return before && before->stream == batch.stream;
  }
  return false;
}

// Whether an earlier batch may still come: one that this broker has refused, or one that waits at the
// previous leader. The log checks the order itself once it knows the producer.
bool Run::overtakes_retry(const Partition& partition, const Write& write) const {
  const bool is_new_leader = partition.watermark().is_new_leader();
  if (!is_new_leader && service_.retries->empty()) return false;
  const auto batch = sequenced(write);
  if (!batch) return false;
  const bool is_admitted = service_.retries->admits(batch->stream, batch->sequence, service_.clock);
  if (is_admitted && (!is_new_leader || batch->sequence == 0)) return false;
  const storage::Log& log = partition.log();
  const std::int64_t producer = batch->stream.producer_id;
  if (log.producers().find(producer) || is_planned(partition, *batch)) return false;
  return !is_admitted ||
         (producer >= service_.first_producer_id && !storage::may_have_expired(log, producer));
}

void Run::expect_retry(const Write& write, ErrorCode error) const {
  if (const auto batch = is_temporary(error) ? sequenced(write) : std::nullopt)
    service_.retries->expect(batch->stream, batch->sequence, service_.clock);
}

std::optional<AppendRefusal> Run::plan_write(TransactionalWrites::Place place, Write& write) const {
  const ProduceRequest::TopicProduceData& topic = *write.topic;
  auto partition = how_.produce_version >= kFirstProduceWithTopicIds
                       ? service_.partitions.find(topic.topic_id, write.answer->index)
                       : service_.partitions.find(topic.name, write.answer->index);
  if (!partition) return refusal(partition.error());
  (*partition)->prefetch();
  const TransactionVerifier::Verdict* verdict = verdict_of(place);
  if (verdict != nullptr && verdict->error != ErrorCode::kNone)
    return refusal_of(verdict->error, transactional_->question.support);
  const std::string& name = (*partition)->name().topic;
  if (how_.required_acks < -1 || how_.required_acks > 1) {
    if (auto fault = payload_fault(**partition, write.payload, how_.produce_version)) return fault;
    return refusal(ErrorCode::kInvalidRequiredAcks);
  }
  if (is_internal_topic(name))
    return refusal(ErrorCode::kInvalidTopicException, concat("Cannot append to internal topic ", name));
  if (overtakes_retry(**partition, write)) return earlier_batch_first();
  write.partition = std::move(*partition);
  if (verdict != nullptr) write.guard = verdict->guard;
  return std::nullopt;
}

void Run::plan(Produce& produce) {
  const auto& topics = produce.call.request.topic_data;
  produce.response.responses.reserve(topics.size());
  if (writes_.empty() && !topics.empty()) writes_.reserve(topics.front().partition_data.size());
  for (const auto& topic : topics) {
    const std::size_t topic_place = produce.response.responses.size();
    auto& answered = produce.response.responses.emplace_back();
    answered.name = topic.name;
    answered.topic_id = topic.topic_id;
    answered.partition_responses.reserve(topic.partition_data.size());  // writes_ contains pointers into it
    const bool lacks_id = how_.produce_version >= kFirstProduceWithTopicIds && topic.topic_id.is_zero();
    const ErrorCode refused_topic =
        lacks_id ? ErrorCode::kUnknownTopicId : write_refusal(service_, access_, topic);
    for (const auto& data : topic.partition_data) {
      const std::size_t place = answered.partition_responses.size();
      auto& answer = answered.partition_responses.emplace_back();
      answer.index = data.index;
      if (refused_topic != ErrorCode::kNone) {
        refuse(produce, topic.name, answer, refusal(refused_topic));
        continue;
      }
      Write write{{}, data.records ? data.records->contiguous() : ByteView(), {}, &produce, &answer, &topic};
      if (auto refused = plan_write({topic_place, place}, write)) {
        expect_retry(write, refused->error);
        refuse(produce, topic.name, answer, std::move(*refused));
      } else if (how_.produce_version < records::kFirstProduceWithBatches &&
                 records::is_empty_message_set(write.payload)) {
        answer.base_offset = -1;
      } else {
        writes_.push_back(std::move(write));
      }
    }
  }
}

bool Run::append() {
  // Several requests can have batches for one partition, which then share a write.
  if (done_ == 0 && !writes_.empty() && writes_.front().produce != writes_.back().produce)
    std::stable_sort(writes_.begin(), writes_.end(),
                     [](const Write& a, const Write& b) { return a.partition < b.partition; });
  TrafficSum traffic(service_.traffic, &TopicTraffic::produced);
  while (done_ < writes_.size()) {
    const auto first = writes_.begin() + static_cast<std::ptrdiff_t>(done_);
    // A guard is valid for one write, which begins a transaction.
    const auto most = first->guard ? 1 : std::min(writes_.end() - first, kWritesAtOnce);
    const auto last = std::find_if(first + 1, first + most, [&](const Write& write) {
      return write.partition != first->partition || write.guard;
    });
    if (!append_to_one({first, last}, traffic)) return false;
    done_ += static_cast<std::size_t>(last - first);
  }
  return true;
}

bool Run::append_to_one(std::span<Write> writes, TrafficSum& traffic) {
  how_.guard = writes.front().guard;
  if (writes.size() == 1) {
    auto appended = writes.front().partition->try_append(writes.front().payload, how_);
    if (appended) note(writes.front(), std::move(*appended), traffic);
    return appended.has_value();
  }
  payloads_.clear();
  for (const Write& write : writes) payloads_.push_back(write.payload);
  auto appended = writes.front().partition->append_all(payloads_, how_);
  if (!appended) return false;
  for (std::size_t i = 0; i < writes.size(); ++i) note(writes[i], std::move((*appended)[i]), traffic);
  return true;
}

void Run::note(Write& write, Partition::Appended&& appended, TrafficSum& traffic) {
  Partition& partition = *write.partition;
  const std::string& topic = partition.name().topic;
  PartitionResponse& answer = *write.answer;
  const auto bytes = static_cast<std::int64_t>(write.payload.size());
  if (!appended) {
    service_.traffic.produce_failed(topic, bytes);
    // After a gap, librdkafka changes its epoch for all partitions, and then writes the batches twice that
    // are stored but not yet acknowledged. So a gap that this broker has caused gets an error without that
    // effect.
    const auto batch =
        appended.error().error == ErrorCode::kOutOfOrderSequenceNumber ? sequenced(write) : std::nullopt;
    if (batch && !service_.retries->admits(batch->stream, batch->sequence, service_.clock))
      appended.error() = earlier_batch_first();
    expect_retry(write, appended.error().error);
    report(write, appended.error());
    answer.log_start_offset =
        log_start_offset_for(appended.error().error, partition, write.payload, how_.produce_version);
    return refuse(*write.produce, topic, answer, std::move(appended.error()));
  }
  answer.base_offset = appended->first_offset;
  answer.log_append_time_ms = appended->log_append_time_ms;
  answer.log_start_offset = appended->log_start_offset;
  // A duplicate also waits for the commit, because the first append may not be synced yet.
  const std::int64_t end = appended->last_offset + 1;
  const bool waits = how_.required_acks == -1 ? !partition.is_committed(end)
                                              : how_.required_acks == 1 && !partition.is_durable(end);
  if (waits) write.produce->uncommitted.push_back({write.partition, end, &answer});
  if (appended->duplicate) return;
  const std::int64_t messages = appended->last_offset - appended->first_offset + 1;
  traffic.add(topic, bytes, messages);
  if (appended->recompressed) service_.traffic.converted(topic, messages);
  write.is_new = true;
}

// Reports the first refusal of a request that no retry can overcome.
void Run::report(const Write& write, const AppendRefusal& refused) const {
  if (write.produce->is_reported) return;
  const ErrorCode error = refused.error;
  const bool has_batch = how_.produce_version >= records::kFirstProduceWithBatches &&
                         write.payload.size() >= records::kBatchHeaderBytes;
  const auto& transactional_id = write.produce->call.request.transactional_id;
  if (error == ErrorCode::kInvalidProducerEpoch && transactional_id && has_batch) {
    write.produce->is_reported = true;
    return client_->note({.kind = ClientEvent::Kind::kFencedProducer,
                          .subject = *transactional_id,
                          .number = records::BatchView(write.payload).producer_epoch()});
  }
  const bool is_too_large = error == ErrorCode::kMessageTooLarge || error == ErrorCode::kRecordListTooLarge;
  if (!is_too_large && error != ErrorCode::kInvalidRecord && error != ErrorCode::kInvalidTimestamp &&
      error != ErrorCode::kCorruptMessage && error != ErrorCode::kUnsupportedCompressionType)
    return;
  // Kafka's Java client splits such a batch and sends the parts.
  if (error == ErrorCode::kMessageTooLarge && has_batch && records::BatchView(write.payload).count() > 1 &&
      client_->software_name == "apache-kafka-java")
    return;
  write.produce->is_reported = true;
  client_->note({.kind = ClientEvent::Kind::kRefusedRecords,
                 .subject = write.partition->name().topic,
                 .detail = refused.records.empty() ? refused.message : refused.records.front().message,
                 .code = protocol::wire(error),
                 .number = write.partition->rules()->max_message_bytes});
}

void Run::answer(Produce& produce) {
  dispatch::Reply<ProduceResponse>& reply = produce.call.reply;
  if (!produce.first_failure.empty()) add_leaders(produce.response);
  if (!produce.uncommitted.empty())
    answer_when_committed(produce);
  else if (how_.required_acks != 0)
    reply.send(produce.response);
  else if (produce.first_failure.empty())
    reply.send_nothing();
  else
    reply.close(concat("a produce request with acks=0 failed: ", produce.first_failure));
}

void Run::answer_when_committed(Produce& produce) {
  service_.waiting->add(1);
  const auto waiting = std::make_shared<Waiting>(std::move(produce.response), std::move(produce.call.reply),
                                                 produce.uncommitted.size());
  const bool waits_for_all = how_.required_acks == -1;
  const std::int64_t timeout_ms = std::max(produce.call.request.timeout_ms, 0);
  for (const Uncommitted& at : produce.uncommitted) {
    auto done = [&service = service_, waiting, answer = at.answer](ErrorCode error) {
      if (error != ErrorCode::kNone) {
        const MutexLock lock(waiting->mutex);
        refuse(*answer, refusal(error, std::string(reason_of(error))));
        answer->log_append_time_ms = -1;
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

void Run::add_leaders(ProduceResponse& response) const {
  if (service_.leaders == nullptr || how_.produce_version < kFirstProduceWithLeaders) return;
  for (auto& topic : response.responses)
    for (auto& partition : topic.partition_responses)
      if (partition.error_code == protocol::wire(ErrorCode::kNotLeaderOrFollower))
        service_.leaders->add(response, partition, topic.topic_id, topic.name, partition.index, *client_);
}

struct Produces {
  Run run;
  std::vector<Produce> all;  // the run's writes contain pointers into it
};

void answer(Produces& produces) {
  for (Produce& produce : produces.all) produces.run.answer(produce);
  produces.run.wake_fetches();
}

}  // namespace

void run_produces(ProduceService& service, ProduceSource from, std::vector<ProduceCall>&& calls,
                  const TransactionalWrites* transactional, bool taken_behind) {
  auto produces =
      std::make_unique<Produces>(Run(service, std::move(from), calls.front().request.acks, transactional));
  produces->all.reserve(calls.size());
  for (ProduceCall& call : calls) produces->run.plan(produces->all.emplace_back(std::move(call)));
  if (taken_behind) produces->run.take_long();
  if (produces->run.append()) return answer(*produces);
  // The connection processes no further request before this response.
  service.pool->run_blocking([produces = std::move(produces)] {
    produces->run.take_long();
    produces->run.append();
    answer(*produces);
  });
}

ErrorCode write_refusal(const ProduceService& service, const Access& access,
                        const ProduceRequest::TopicProduceData& topic, Audit audit) {
  if (!access.is_limited()) return ErrorCode::kNone;
  const auto image = service.metadata != nullptr ? service.metadata->get()
                                                 : std::make_shared<const controller::MetadataImage>();
  return access.topic_refusal(Operation::kWrite, *image, topic.topic_id, topic.name, audit);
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
      refuse(partition, refusal(error));
    }
  }
  return response;
}

}  // namespace barnabas::broker
