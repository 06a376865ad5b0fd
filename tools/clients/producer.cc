#include "tools/clients/producer.h"

#include <algorithm>
#include <future>
#include <map>

#include "common/assert.h"
#include "common/clock.h"
#include "protocol/messages/init_producer_id_request.h"
#include "protocol/messages/init_producer_id_response.h"
#include "protocol/messages/produce_request.h"
#include "protocol/messages/produce_response.h"
#include "records/key_partition.h"
#include "tools/admin/topics.h"

namespace barnabas::tools {
namespace {

using protocol::ErrorCode;
using std::chrono::steady_clock;

constexpr std::int16_t kProduceByName = 12;             // the newest version with the names of topics
constexpr std::int16_t kProduceToAddedPartitions = 11;  // the newest version before KIP-890
constexpr std::chrono::milliseconds kTopicRetry{100};

std::optional<ByteView> bytes_of(const std::optional<std::string>& text) {
  if (!text) return std::nullopt;
  return as_bytes(*text);
}

std::int64_t size_of(const std::optional<std::string>& text) {
  return text ? static_cast<std::int64_t>(text->size()) : -1;
}

ErrorCode code_of(client::Error::Kind kind) {
  if (kind == client::Error::Kind::kUnsupportedVersion) return ErrorCode::kUnsupportedVersion;
  return kind == client::Error::Kind::kTimedOut ? ErrorCode::kRequestTimedOut : ErrorCode::kNetworkException;
}

Failure stopped_producer() {
  return {"org.apache.kafka.common.KafkaException",
          "The producer was stopped before the record was acknowledged."};
}

// Calls are short, so that a producer can be closed while no server answers; they are repeated here.
AdminSettings impatient(AdminSettings settings) {
  settings.api_timeout = settings.request_timeout;
  return settings;
}

std::unique_ptr<Transactions> begin_transactions(const ProducerSettings& settings) {
  if (!settings.transactional_id) return nullptr;
  return std::make_unique<Transactions>(settings.connection, *settings.transactional_id,
                                        settings.transaction_timeout, settings.max_block);
}

}  // namespace

Producer::Producer(ProducerSettings settings, std::string topic, Done done)
    : settings_(std::move(settings)),
      topic_(std::move(topic)),
      done_(std::move(done)),
      admin_(impatient(settings_.connection)),
      transactions_(begin_transactions(settings_)),
      thread_([this] { run(); }) {}

Producer::~Producer() {
  {
    const MutexLock lock(mutex_);
    closing_ = true;
  }
  changed_.notify_all();
  thread_.join();
}

void Producer::add(const OutgoingRecord& record) {
  std::vector<records::HeaderView> headers;
  for (const auto& [name, value] : record.headers) headers.push_back({name, bytes_of(value)});
  const auto key = bytes_of(record.key);
  const auto value = bytes_of(record.value);
  const std::size_t bound = records::BatchBuilder::record_bound(key, value, headers);
  if (records::kBatchHeaderBytes + bound > settings_.record_bytes) {
    throw Failure(ErrorCode::kMessageTooLarge,
                  concat("The message is ", records::kBatchHeaderBytes + bound,
                         " bytes when serialized which is larger than ", settings_.record_bytes,
                         ", which is the value of the max.request.size configuration."));
  }

  ReleasableLock lock(mutex_);
  const auto is_known = [this]() REQUIRES(mutex_) { return failure_ || !partitions_.empty(); };
  if (!changed_.wait_for(lock, settings_.max_block, is_known)) {
    throw Failure(ErrorCode::kRequestTimedOut, concat("Topic ", topic_, " not present in metadata after ",
                                                      settings_.max_block.count(), " ms."));
  }
  if (!changed_.wait_for(lock, settings_.max_block,
                         [this]() REQUIRES(mutex_) { return room_or_failure(); })) {
    throw Failure(ErrorCode::kRequestTimedOut,
                  concat("Failed to allocate memory within the configured max blocking time ",
                         settings_.max_block.count(), " ms."));
  }
  if (failure_) throw *failure_;

  const std::size_t index = partition_for(key, bound);
  const Time now = steady_clock::now();
  const bool begins = !has_room(index, bound);
  auto& batches = partitions_[index].batches;
  if (begins) batches.push_back(new_batch(static_cast<std::int32_t>(index), now));
  Batch& batch = *batches.back();
  batch.builder.add(record.timestamp.value_or(SystemClock().wall_ms()), key, value, headers);
  batch.delivery.records.push_back({now, size_of(record.key), size_of(record.value), record.tag});
  batch.bytes += bound;
  buffered_ += bound;
  lock.unlock();
  if (begins) changed_.notify_all();
}

std::unique_ptr<Producer::Batch> Producer::new_batch(std::int32_t partition, Time created) const {
  records::BatchOptions options;
  options.codec = settings_.codec;
  options.level = settings_.level;
  options.transactional = transactions_ != nullptr;
  auto batch = std::make_unique<Batch>(
      Batch{.builder = records::BatchBuilder(options), .delivery = {}, .created = created});
  batch->delivery.partition = partition;
  return batch;
}

// Whether the last batch of the partition takes a record of this size. If not, that batch is full.
bool Producer::has_room(std::size_t partition, std::size_t bytes) {
  const auto& batches = partitions_[partition].batches;
  if (batches.empty()) return false;
  Batch& last = *batches.back();
  last.full = last.full || last.builder.uncompressed_size() + bytes > settings_.batch_bytes;
  return !last.full;
}

// Records without a key stay with one partition for the size of a batch (KIP-794).
std::size_t Producer::partition_for(std::optional<ByteView> key, std::size_t bytes) {
  if (settings_.round_robin) return available_partition(turn_++);
  if (key && !settings_.ignores_keys)
    return static_cast<std::size_t>(
        records::partition_of_key(*key, static_cast<std::int32_t>(partitions_.size())));
  if (records::kBatchHeaderBytes + keyless_bytes_ + bytes > settings_.batch_bytes &&
      !has_room(keyless_partition_, bytes)) {
    keyless_partition_ = available_partition(random_->next());
    keyless_bytes_ = 0;
    changed_.notify_all();  // the batch of the previous partition is due
  }
  keyless_bytes_ += bytes;
  return keyless_partition_;
}

// The partition with this number, modulo their count, among those with a leader.
std::size_t Producer::available_partition(std::uint64_t number) const {
  std::vector<std::size_t> available;
  for (std::size_t i = 0; i < partitions_.size(); ++i)
    if (partitions_[i].leader >= 0) available.push_back(i);
  return available.empty() ? number % partitions_.size() : available[number % available.size()];
}

void Producer::flush() {
  ReleasableLock lock(mutex_);
  flushing_ = true;
  changed_.notify_all();
  changed_.wait(lock, [this]() REQUIRES(mutex_) { return buffered_ == 0 && !sending_; });
  flushing_ = false;
}

void Producer::commit() {
  flush();
  if (lost_in_transaction_) {
    throw Failure("org.apache.kafka.common.KafkaException",
                  concat("Cannot execute transactional method because we are in an error state: ",
                         lost_in_transaction_->to_string()));
  }
  transactions_->commit();
}

Measurements Producer::measurements() {
  flush();
  for (const std::string_view name : {"record-send", "record-retry", "record-error", "batch-split"})
    measured_.count(name, 0);
  return measured_;
}

void Producer::run() {
  if (!find_partitions()) return;
  begin_sequences();
  for (;;) {
    std::vector<Sending> batches = take_due();
    if (batches.empty()) return;
    if (!join_transaction(batches)) continue;
    for (Sending& each : batches) build(each);
    send(batches);
    if (std::exchange(lost_batch_, false)) begin_sequences();
  }
}

// Waits for the topic. False if the producer is closed before, or if the topic cannot be used.
bool Producer::find_partitions() {
  for (;;) {
    std::optional<Topic> topic;
    std::optional<Failure> failure;
    try {
      topic = find_topic(admin_, topic_, true);
    } catch (const Failure& error) {
      // add() reports how long it has waited.
      if (error.code() != ErrorCode::kRequestTimedOut) failure = error;
    }
    ReleasableLock lock(mutex_);
    if (failure) failure_ = std::move(failure);
    if (topic &&
        std::ranges::any_of(topic->partitions, [](const Partition& each) { return each.leader >= 0; })) {
      partitions_ = std::vector<Queue>(topic->partitions.size());
      for (std::size_t i = 0; i < partitions_.size(); ++i)
        partitions_[i].leader = topic->partitions[i].leader;
      keyless_partition_ = available_partition(random_->next());
    }
    if (!failure_ && partitions_.empty() && stop_is_overdue()) failure_ = stopped_producer();
    if (failure_ || !partitions_.empty()) {
      changed_.notify_all();
      return !failure_;
    }
    if (changed_.wait_for(lock, kTopicRetry, [this]() REQUIRES(mutex_) { return closing_; })) return false;
  }
}

void Producer::refresh_leaders() {
  const auto topic = find_topic(admin_, topic_, false);
  const MutexLock lock(mutex_);
  for (std::size_t i = 0; i < partitions_.size(); ++i)
    partitions_[i].leader = topic && i < topic->partitions.size() ? topic->partitions[i].leader : -1;
}

// Gets a producer id, with which servers drop duplicates. If they refuse it, records are sent without one.
void Producer::begin_sequences() {
  if (transactions_) {
    producer_id_ = transactions_->producer_id();
    producer_epoch_ = transactions_->producer_epoch();
    return;
  }
  if (!settings_.idempotent) return;
  protocol::InitProducerIdRequest request;
  request.transactional_id = std::nullopt;
  request.transaction_timeout_ms = INT32_MAX;
  producer_id_ = -1;
  producer_epoch_ = -1;
  try {
    const auto response = admin_.ask<protocol::InitProducerIdResponse>("initProducerId", kAnyNode, request);
    if (response.error_code == 0) {
      producer_id_ = response.producer_id;
      producer_epoch_ = response.producer_epoch;
    }
  } catch (const Failure&) {
    // An old server, or none: the first batch reports the latter.
  }
  const MutexLock lock(mutex_);
  for (Queue& partition : partitions_) partition.next_sequence = 0;
}

// Waits for batches that are full or have waited for `linger`; at most one of each partition. None after the
// last one of a closed producer.
std::vector<Producer::Sending> Producer::take_due() {
  ReleasableLock lock(mutex_);
  for (;;) {
    const Time now = steady_clock::now();
    Time next = now + std::chrono::hours(1);
    std::vector<Sending> due;
    for (Queue& partition : partitions_) {
      if (partition.batches.empty()) continue;
      const Batch& first = *partition.batches.front();
      const Time at = first.full || flushing_ || closing_ ? now : first.created + settings_.linger;
      if (at > now) {
        next = std::min(next, at);
        continue;
      }
      due.push_back({.batch = std::move(partition.batches.front()), .bytes = {}});
      partition.batches.pop_front();
    }
    sending_ = !due.empty();
    if (sending_ || closing_) return due;
    changed_.notify_all();  // for flush()
    changed_.wait_for(lock, next - now);
  }
}

void Producer::build(Sending& sending) {
  const std::int32_t count = sending.batch->builder.count();
  Buffer bytes = sending.batch->builder.build();
  measured_.sample("batch-size", static_cast<double>(bytes.size()));
  measured_.sample_time("record-queue-time", sending.batch->created);
  if (producer_id_ >= 0) {
    const MutexLock lock(mutex_);
    std::int32_t& next =
        partitions_[static_cast<std::size_t>(sending.batch->delivery.partition)].next_sequence;
    records::set_producer(bytes, producer_id_, producer_epoch_, next);
    next = static_cast<std::int32_t>((static_cast<std::uint32_t>(next) + static_cast<std::uint32_t>(count)) &
                                     0x7fffffff);
  }
  sending.bytes = SharedBytes::own(std::move(bytes));
}

// Adds the partitions to the transaction. False if that is impossible: the batches have failed.
bool Producer::join_transaction(std::vector<Sending>& batches) {
  if (!transactions_) return true;
  std::set<std::int32_t> partitions;
  for (const Sending& each : batches) partitions.insert(each.batch->delivery.partition);
  try {
    transactions_->include(topic_, partitions);
    return true;
  } catch (const Failure& failure) {
    for (Sending& each : batches) fail(each, failure);
    return false;
  }
}

// Repeats batches that failed for a reason that passes, until their time is over.
void Producer::send(std::vector<Sending>& batches) {
  for (;;) {
    send_once(batches);
    if (std::ranges::all_of(batches, &Sending::done)) return;
    std::this_thread::sleep_for(settings_.connection.retry_backoff);
    try {
      refresh_leaders();
    } catch (const Failure& failure) {
      for (Sending& each : batches) {
        if (!each.done) finish(each, protocol::wire(failure.code()), failure.message());
      }
    }
  }
}

void Producer::send_once(std::vector<Sending>& batches) {
  using Answer = Result<protocol::ProduceResponse, client::Error>;
  std::map<std::int32_t, std::vector<Sending*>> by_node;
  {
    const MutexLock lock(mutex_);
    for (Sending& each : batches) {
      const auto partition = static_cast<std::size_t>(each.batch->delivery.partition);
      if (!each.done) by_node[partitions_[partition].leader].push_back(&each);
    }
  }
  const Time began = steady_clock::now();
  std::map<std::int32_t, std::future<Answer>> answers;
  for (const auto& [leader, led] : by_node) {
    if (leader < 0) continue;
    protocol::ProduceRequest request;
    request.transactional_id = settings_.transactional_id;
    request.acks = settings_.acks;
    request.timeout_ms = static_cast<std::int32_t>(settings_.connection.request_timeout.count());
    auto& topic = request.topic_data.emplace_back();
    topic.name = topic_;
    for (Sending* each : led) {
      auto& partition = topic.partition_data.emplace_back();
      partition.index = each->batch->delivery.partition;
      partition.records = Payload(each->bytes);
    }
    auto promise = std::make_shared<std::promise<Answer>>();
    answers.emplace(leader, promise->get_future());
    admin_.start<protocol::ProduceResponse>(
        node(leader), std::move(request), settings_.connection.request_timeout,
        [promise](Answer answer) { promise->set_value(std::move(answer)); },
        transactions_ ? kProduceToAddedPartitions : kProduceByName, settings_.acks == 0);
  }
  for (const auto& [leader, led] : by_node) {
    const auto found = answers.find(leader);
    const Answer answer =
        found == answers.end()
            ? Answer(unexpected(client::Error{client::Error::Kind::kCannotConnect, "no leader"}))
            : admin_.await(std::move(found->second));
    if (answer) {
      measured_.count("request");
      measured_.sample_time("request-latency", began);
    }
    for (Sending* each : led) {
      if (answer || answer.error().kind != client::Error::Kind::kCannotConnect) {
        measured_.count("record-send", each->batch->delivery.records.size());
        if (++each->attempts > 1) measured_.count("record-retry", each->batch->delivery.records.size());
      }
      if (!answer) {
        finish(*each, protocol::wire(code_of(answer.error().kind)), answer.error().to_string());
        continue;
      }
      if (settings_.acks == 0) {
        finish(*each, 0, std::nullopt);
        continue;
      }
      for (const auto& topic : answer->responses) {
        for (const auto& partition : topic.partition_responses) {
          if (partition.index != each->batch->delivery.partition) continue;
          each->batch->delivery.base_offset = partition.base_offset;
          finish(*each, partition.error_code, partition.error_message);
        }
      }
    }
  }
}

// Reports the outcome unless the batch is to be sent again.
void Producer::finish(Sending& sending, std::int16_t code, const std::optional<std::string>& message) {
  const ErrorCode error = protocol::error_from_wire(code);
  if (error == ErrorCode::kNone || error == ErrorCode::kDuplicateSequenceNumber) return report(sending);
  if (error == ErrorCode::kMessageTooLarge && sending.batch->delivery.records.size() > 1)
    return split(sending);
  if (!protocol::is_retriable(error)) return fail(sending, Failure(error, message));
  if (stop_is_overdue()) {
    admin_.stop();  // the batches that wait fail at once, too
    return fail(sending, stopped_producer());
  }
  const auto age =
      std::chrono::duration_cast<std::chrono::milliseconds>(steady_clock::now() - sending.batch->created);
  const Delivery& delivery = sending.batch->delivery;
  if (age >= settings_.connection.api_timeout) {
    fail(sending,
         Failure(ErrorCode::kRequestTimedOut,
                 concat("Expiring ", delivery.records.size(), " record(s) for ", topic_, "-",
                        delivery.partition, ":", age.count(), " ms has passed since batch creation")));
  } else if (sending.attempts > settings_.retries) {
    fail(sending, Failure(error, message));
  }
}

// Replaces the batch by its halves at the front of its queue. They get its sequence numbers, which is safe
// because no other batch of the partition is under way.
void Producer::split(Sending& sending) {
  const Batch& whole = *sending.batch;
  const records::BatchView view(sending.bytes.view);
  records::BatchRecords written(view, {.max_batch_bytes = SIZE_MAX, .max_record_bytes = SIZE_MAX});
  std::unique_ptr<Batch> halves[] = {new_batch(whole.delivery.partition, whole.created),
                                     new_batch(whole.delivery.partition, whole.created)};
  const std::size_t count = whole.delivery.records.size();
  for (std::size_t i = 0; i < count; ++i) {
    const records::RecordView* record = written.next();
    ASSERT(record != nullptr);
    Batch& half = *halves[i < count / 2 ? 0 : 1];
    half.builder.add_copy(half.builder.count(), written.timestamp(), *record);
    half.delivery.records.push_back(whole.delivery.records[i]);
    half.full = true;
  }
  measured_.count("batch-split");
  halves[0]->bytes = whole.bytes / 2;
  halves[1]->bytes = whole.bytes - halves[0]->bytes;
  sending.done = true;
  const MutexLock lock(mutex_);
  Queue& queue = partitions_[static_cast<std::size_t>(whole.delivery.partition)];
  if (producer_id_ >= 0) queue.next_sequence = view.base_sequence();
  queue.batches.push_front(std::move(halves[1]));
  queue.batches.push_front(std::move(halves[0]));
}

void Producer::fail(Sending& sending, const Failure& failure) {
  lost_batch_ = true;
  measured_.count("record-error", sending.batch->delivery.records.size());
  if (transactions_) lost_in_transaction_ = failure;
  sending.batch->delivery.error = failure;
  report(sending);
}

void Producer::report(Sending& sending) {
  sending.done = true;
  done_(sending.batch->delivery);
  {
    const MutexLock lock(mutex_);
    buffered_ -= sending.batch->bytes;
  }
  changed_.notify_all();
}

}  // namespace barnabas::tools
