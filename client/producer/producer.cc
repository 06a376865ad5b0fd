#include "client/producer/producer.h"

#include <algorithm>
#include <utility>

#include "common/strings/text.h"

namespace barnabas::client {
namespace {

using protocol::ErrorCode;
using std::chrono::milliseconds;
using std::chrono::steady_clock;

// A coordinator takes a moment to complete the transaction before.
RetryPolicy coordinator_retry_policy(const ProducerOptions& options) {
  return {.total = options.transactional_id ? options.max_block : options.request_timeout,
          .attempt = options.request_timeout,
          .backoff = {milliseconds(20), std::max(options.retry_backoff, milliseconds(20))},
          .goes_on = [] { return true; },
          .passes = [](ErrorCode code) { return is_busy(code) || protocol::is_retriable(code); }};
}

std::optional<Coordinator> coordinator_of(const ProducerOptions& options) {
  if (!options.transactional_id) return std::nullopt;
  return Coordinator{*options.transactional_id, Coordinator::Kind::kTransaction};
}

Result<std::vector<Leader>, Error> usable_leaders(const std::string& name,
                                                  const Result<FoundLeaders, Error>& found) {
  if (!found) return unexpected(found.error());
  const TopicLeaders& topic = found->topics.at(name);
  if (topic.error == ErrorCode::kInvalidTopicException)
    return refusal(topic.error, concat("Invalid topics: [", name, "]"));
  if (!topic.partitions.empty()) return topic.partitions;
  return refusal(topic.error == ErrorCode::kNone ? ErrorCode::kUnknownTopicOrPartition : topic.error);
}

}  // namespace

// --- Calls, and the records that wait for their topic ---

Producer::Producer(Sender& sender, ProducerOptions options)
    : sender_(sender),
      options_(std::move(options)),
      coordinators_(sender, coordinator_retry_policy(options_)),
      transactions_(coordinator_of(options_)),
      id_(options_.idempotent ? std::nullopt : std::optional(ProducerId())) {}

void Producer::await_topic(const std::string& topic, Callback<void> done) {
  accept(topic, nullptr, [done = std::move(done)](Result<Written, Error> known) mutable {
    if (!known) return done(unexpected(std::move(known.error())));
    done({});
  });
}

void Producer::send(const std::string& topic, const OutgoingRecord& record, Callback<Written> done) {
  accept(topic, &record, std::move(done));
}

void Producer::accept(const std::string& topic, const OutgoingRecord* record, Callback<Written> done) {
  {
    const Time now = steady_clock::now();
    const MutexLock lock(mutex_);
    TopicState& state = state_of(topic);
    state.idle_since.reset();
    if (state.waiting.empty() && is_fresh(state, now)) {
      if (!place(state, record, std::move(done))) return;
    } else {
      state.waiting.push_back({now, record ? std::optional(*record) : std::nullopt, std::move(done)});
      if (state.waiting.size() > 1) return;
    }
  }
  advance();
}

Producer::TopicState& Producer::state_of(const std::string& topic) {
  const auto known = topics_.find(topic);
  if (known != topics_.end()) return known->second;
  return topics_.emplace(topic, TopicState{{options_, *random_, turn_}}).first->second;
}

bool Producer::is_fresh(const TopicState& topic, Time since) const {
  return topic.known_at && since <= *topic.known_at + options_.metadata_max_age;
}

// Returns whether there is something new to do.
bool Producer::place(TopicState& topic, const OutgoingRecord* record, Callback<Written> done) {
  if (record == nullptr)
    tasks_.emplace_back([done = std::move(done)]() mutable { done(Written()); });
  else if (record->partition &&
           (*record->partition < 0 || *record->partition >= topic.batches.partition_count()))
    fail_later(std::move(done), refusal(ErrorCode::kUnknownTopicOrPartition).error());
  else
    return topic.batches.add(*record, std::move(done));
  return true;
}

void Producer::search(const std::string& name, TopicState& topic, Time now) {
  if (topic.is_searching || (topic.waiting.empty() && !topic.has_old_leaders)) return;
  // A relay looks for each new record at once.
  if (now < topic.next_search && (!options_.relays || topic.waiting.empty()))
    return wake_at(topic.next_search);
  topic.is_searching = true;
  tasks_.emplace_back([this, name, now] {
    const milliseconds timeout =
        options_.relays ? options_.request_timeout : std::min(options_.request_timeout, options_.max_block);
    find_leaders(Admin(sender_, {.total = timeout, .attempt = timeout}), {name}, !options_.relays,
                 std::bind_front(&Producer::found, shared_from_this(), name, now));
  });
}

void Producer::found(const std::string& name, Time asked, Result<FoundLeaders, Error> leaders) {
  const auto usable = usable_leaders(name, leaders);
  {
    const MutexLock lock(mutex_);
    TopicState& topic = topics_.at(name);
    topic.is_searching = false;
    topic.next_search = steady_clock::now() + options_.retry_backoff;
    if (usable) {
      // A cluster that has replaced the previous one can give the same id to another producer.
      if (std::exchange(cluster_id_, leaders->cluster_id) != leaders->cluster_id && options_.idempotent &&
          !transactions_) {
        id_.reset();
        next_id_request_ = {};
      }
      topic.batches.update(*usable);
      topic.known_at = asked;
      topic.has_old_leaders = false;
    } else {
      missed(name, topic, asked, usable.error());
    }
    // The old metadata is better than none, and the batches then wait for the cluster.
    const bool uses_old = !usable && topic.known_at && !options_.relays;
    for (; !topic.waiting.empty() && (uses_old || is_fresh(topic, topic.waiting.front().since));
         topic.waiting.pop_front()) {
      Waiting& first = topic.waiting.front();
      place(topic, first.record ? &*first.record : nullptr, std::move(first.done));
    }
  }
  advance();
}

// Fails what cannot wait for another search.
void Producer::missed(const std::string& name, TopicState& topic, Time asked, const Error& error) {
  if (error.kind == Error::Kind::kStopped) stopped_ = error;
  const bool is_final = options_.relays || !error.may_pass();
  const Time too_old = is_final ? asked : steady_clock::now() - options_.max_block;
  const Error late =
      refusal(ErrorCode::kRequestTimedOut,
              concat("Topic ", name, " not present in metadata after ", options_.max_block.count(), " ms."))
          .error();
  for (; !topic.waiting.empty() && topic.waiting.front().since <= too_old; topic.waiting.pop_front())
    fail_later(std::move(topic.waiting.front().done), is_final ? error : late);
  if (!is_final) return;
  topic.has_old_leaders = false;
  for (PartitionQueue& queue : topic.batches.queues())
    while (!options_.relays && !queue.is_sending && !queue.batches.empty()) finish(queue, unexpected(error));
}

void Producer::flush(Task done) {
  {
    const MutexLock lock(mutex_);
    flushes_.push_back(std::move(done));
  }
  advance();
}

void Producer::begin_transactions(Callback<void> done) {
  init_producer(coordinators_, transactions_, options_.transaction_timeout,
                [self = shared_from_this(), done = std::move(done)](Result<ProducerId, Error> id) mutable {
                  if (!id) return done(unexpected(std::move(id.error())));
                  {
                    const MutexLock lock(self->mutex_);
                    self->id_ = *id;
                  }
                  done({});
                });
}

void Producer::commit(Callback<void> done) {
  ReleasableLock lock(mutex_);
  const bool is_open = !std::exchange(in_transaction_, {}).empty();
  const ProducerId id = id_.value_or(ProducerId());
  lock.unlock();
  if (!is_open || !transactions_) return done({});
  commit_transaction(coordinators_, *transactions_, id, std::move(done));
}

Measurements Producer::measurements() const {
  const MutexLock lock(mutex_);
  Measurements all = measured_;
  for (const std::string_view name : {"record-send", "record-retry", "record-error", "batch-split"})
    all.count(name, 0);
  return all;
}

// --- Delivery of batches ---

namespace {

// Far below socket.request.max.bytes. A larger batch goes alone.
constexpr std::size_t kRequestBytes = std::size_t{8} << 20;
constexpr std::chrono::minutes kUntilTopicIsForgotten(5);  // metadata.max.idle.ms
constexpr std::chrono::minutes kUntilIdIsAskedAgain(1);    // after a refusal; rights and versions can change
// A broker that does not respond delays the records for the other brokers at most so long.
constexpr milliseconds kIdTimeout(5'000);

}  // namespace

// One thread at a time plans and runs the tasks. Others only change the state, which it then sees.
void Producer::advance() {
  const auto self = shared_from_this();  // a callback may release the producer
  {
    const MutexLock lock(mutex_);
    if (std::exchange(is_advancing_, true)) return;
  }
  for (;;) {
    std::vector<Task> tasks;
    {
      const MutexLock lock(mutex_);
      plan();
      tasks.swap(tasks_);
      is_advancing_ = !tasks.empty();
      if (!is_advancing_) return;
    }
    for (Task& task : tasks) task();
  }
}

void Producer::plan() {
  const Time now = steady_clock::now();
  next_wake_.reset();
  std::vector<Due> due;
  bool is_empty = true;
  for (auto next = topics_.begin(); next != topics_.end();) {
    auto& [name, topic] = *next;
    if (topic.idle_since) {
      next = forgets(topic, now) ? topics_.erase(next) : std::next(next);
      continue;
    }
    for (; stopped_ && !topic.waiting.empty(); topic.waiting.pop_front())
      fail_later(std::move(topic.waiting.front().done), *stopped_);
    bool is_idle = topic.waiting.empty();
    std::int32_t index = 0;
    for (PartitionQueue& queue : topic.batches.queues()) {
      if (!queue.batches.empty() && is_due({name, index}, topic, queue, now))
        due.push_back({{name, index}, &topic, &queue, queue.batches.front().get()});
      is_idle &= queue.batches.empty();
      ++index;
    }
    is_empty &= is_idle;
    if (!is_idle) search(name, topic, now);
    if (is_idle && !topic.is_searching) topic.idle_since = now;
    next = topic.idle_since && forgets(topic, now) ? topics_.erase(next) : std::next(next);
  }
  if (!due.empty() && has_id(due, now) && is_in_transaction(due)) {
    std::ranges::sort(due, {}, [](const Due& each) { return each.batch->created; });
    std::map<std::int32_t, std::vector<Due>> by_leader;
    for (Due& each : due) by_leader[each.queue->leader].push_back(std::move(each));
    for (auto& [leader, led] : by_leader) send_to(leader, std::move(led));
  }
  if (is_empty)
    for (Task& flushed : std::exchange(flushes_, {})) tasks_.push_back(std::move(flushed));
  if (next_wake_) set_alarm(*next_wake_, now);
}

// Whether an idle topic can be dropped, with its sequence numbers.
bool Producer::forgets(TopicState& topic, Time now) {
  if (!topic.known_at) return true;
  if (transactions_ || now < *topic.idle_since + kUntilTopicIsForgotten) return false;
  begin_epoch();
  return true;
}

// Also fails the batches that can wait no longer.
bool Producer::is_due(const TopicPartition& partition, TopicState& topic, PartitionQueue& queue, Time now) {
  if (queue.is_sending) return false;
  while (!queue.batches.empty()) {
    const Batch& first = *queue.batches.front();
    const auto age = std::chrono::duration_cast<milliseconds>(now - first.created);
    if (stopped_)
      finish(queue, unexpected(*stopped_));
    else if (options_.relays && queue.leader < 0 && !outlasts_errors(first))
      finish(queue, refusal(ErrorCode::kLeaderNotAvailable));
    else if (age >= options_.delivery_timeout)
      finish(queue, refusal(ErrorCode::kRequestTimedOut,
                            concat("Expiring ", first.records.size(), " record(s) for ", partition, ":",
                                   age.count(), " ms has passed since batch creation")));
    else
      break;
  }
  if (queue.batches.empty()) return false;
  const Batch& first = *queue.batches.front();
  topic.has_old_leaders |= queue.leader < 0;
  const bool lingers = !first.is_full && flushes_.empty();
  const Time at = queue.leader < 0
                      ? now + std::max(options_.retry_backoff, milliseconds(1))
                      : std::max(first.next_attempt, lingers ? first.created + options_.linger : now);
  if (at > now) wake_at(at);
  return at <= now && !busy_leaders_.contains(queue.leader);
}

// Servers drop duplicates by the id. A leader is asked for it, because the sender's own node may be no
// broker.
bool Producer::has_id(const std::vector<Due>& due, Time now) {
  if (options_.idempotent && id_ == ProducerId() && now >= next_id_request_) id_.reset();
  if (id_ || asks_coordinator_) return id_.has_value();
  if (now < next_id_request_) {
    wake_at(next_id_request_);
    return false;
  }
  asks_coordinator_ = true;
  tasks_.emplace_back([this, broker = due[random_->below(due.size())].queue->leader] {
    const milliseconds timeout = std::min(options_.request_timeout, kIdTimeout);
    init_producer(Admin(sender_, {.total = timeout, .attempt = timeout}, {Target::Kind::kNode, broker}),
                  transactions_, options_.transaction_timeout,
                  [self = shared_from_this(), broker](const Result<ProducerId, Error>& id) {
                    {
                      const MutexLock lock(self->mutex_);
                      self->take_id(broker, id);
                    }
                    self->advance();
                  });
  });
  return false;
}

void Producer::take_id(std::int32_t broker, const Result<ProducerId, Error>& id) {
  constexpr milliseconds kWhileIdsAreLoaded(20);
  asks_coordinator_ = false;
  if (id) {
    id_ = *id;
    return;
  }
  const Error& error = id.error();
  if (error.kind == Error::Kind::kStopped) stopped_ = error;
  if (!error.may_pass()) return go_without_id();
  next_id_request_ =
      steady_clock::now() + (error.is_of_connection() ? options_.retry_backoff : kWhileIdsAreLoaded);
  if (!error.is_of_connection()) return;
  for (auto& [name, topic] : topics_) {
    for (PartitionQueue& queue : topic.batches.queues()) {
      if (queue.leader != broker || queue.is_sending || queue.batches.empty()) continue;
      topic.has_old_leaders = true;
      if (options_.relays && error.kind == Error::Kind::kCannotConnect &&
          !outlasts_errors(*queue.batches.front()))
        finish(queue, unexpected(error));
    }
  }
}

void Producer::go_without_id() {
  id_ = ProducerId();
  next_id_request_ = steady_clock::now() + kUntilIdIsAskedAgain;
}

// Later batches begin with sequence 0, and servers then refuse late copies of earlier ones (KIP-360).
void Producer::begin_epoch() {
  if (id_ && id_->id >= 0 && ++id_->epoch == INT16_MAX) id_.reset();
}

// Adds the missing partitions to the transaction. If that is impossible, their batches fail.
bool Producer::is_in_transaction(const std::vector<Due>& due) {
  if (!transactions_) return true;
  std::set<TopicPartition> missing;
  for (const Due& each : due)
    if (!in_transaction_.contains(each.partition)) missing.insert(each.partition);
  if (missing.empty() || std::exchange(asks_coordinator_, true)) return missing.empty();
  const auto added = [self = shared_from_this(), missing](const Result<void, Error>& outcome) {
    {
      const MutexLock lock(self->mutex_);
      self->asks_coordinator_ = false;
      for (const TopicPartition& each : missing) {
        PartitionQueue& queue =
            self->topics_.at(each.topic).batches.queues().at(static_cast<std::size_t>(each.partition));
        if (outcome) self->in_transaction_.insert(each);
        while (!outcome && !queue.batches.empty()) self->finish(queue, unexpected(outcome.error()));
      }
    }
    self->advance();
  };
  tasks_.emplace_back([this, to = *transactions_, id = id_.value_or(ProducerId()), missing, added] {
    add_to_transaction(coordinators_, to, id, missing, added);
  });
  return false;
}

void Producer::send_to(std::int32_t leader, std::vector<Due> due) {
  std::size_t count = 0;
  for (std::size_t bytes = 0; count < due.size(); ++count) {
    const Due& next = due[count];
    bytes += std::max(next.batch->builder.uncompressed_size(), next.batch->bytes.size());
    if (count > 0 && bytes > kRequestBytes) break;
    if (!next.batch->producer) measured_.sample_time("record-queue-time", next.batch->created);
    next.queue->seal(id_.value_or(ProducerId()));
    next.queue->is_sending = true;
  }
  due.resize(count);
  busy_leaders_.insert(leader);
  // The oldest batch must not outlive its delivery timeout by much.
  const auto left = options_.delivery_timeout -
                    std::chrono::ceil<milliseconds>(steady_clock::now() - due.front().batch->created);
  const milliseconds timeout = std::min(options_.request_timeout, std::max(left, milliseconds(1000)));
  // Nothing else touches the bytes of a batch that is being sent, so it is compressed without the lock.
  tasks_.emplace_back([this, leader, timeout, due = std::move(due)] {
    std::vector<FinishedBatch> batches;
    for (const Due& each : due) {
      each.batch->build();
      batches.push_back({each.partition, each.batch->bytes});
    }
    append(sender_, leader, batches, {options_.acks, timeout, options_.transactional_id},
           std::bind_front(&Producer::answered, shared_from_this(), leader, due, steady_clock::now()));
  });
}

void Producer::answered(std::int32_t leader, const std::vector<Due>& sent, Time began,
                        Result<Appended, Error> outcomes) {
  {
    const MutexLock lock(mutex_);
    busy_leaders_.erase(leader);
    if (outcomes) {
      measured_.count("request");
      measured_.sample_time("request-latency", began);
    } else {
      if (outcomes.error().kind == Error::Kind::kStopped) stopped_ = outcomes.error();
      outcomes = Appended(sent.size(), unexpected(outcomes.error()));
    }
    for (std::size_t i = 0; i < sent.size(); ++i) take_outcome(sent[i], (*outcomes)[i]);
  }
  advance();
}

void Producer::take_outcome(const Due& sent, const Result<Written, Error>& outcome) {
  Batch& batch = *sent.batch;
  PartitionQueue& queue = *sent.queue;
  queue.is_sending = false;
  if (outcome || outcome.error().kind != Error::Kind::kCannotConnect) {
    measured_.count("record-send", batch.records.size());
    if (++batch.attempts > 1)
      measured_.count("record-retry", batch.records.size());
    else
      measured_.sample("batch-size", static_cast<double>(batch.bytes.size()));
  }
  if (outcome) return finish(queue, outcome);
  const ErrorCode code = outcome.error().code;
  if (code == ErrorCode::kDuplicateSequenceNumber) return finish(queue, Written{sent.partition.partition});
  if (batch.records.size() > 1 &&
      (code == ErrorCode::kMessageTooLarge || (options_.relays && is_about_one_record(code)))) {
    measured_.count("batch-split");
    return sent.topic->batches.split(queue);
  }
  sent.topic->has_old_leaders |= outcome.error().may_pass();
  batch.is_in_doubt |= leaves_doubt(outcome.error());
  if (!renews_id(batch, code) && !is_repeated(batch, outcome.error())) return finish(queue, outcome);
  batch.next_attempt = steady_clock::now() + options_.retry_backoff;
}

// If the error is about the batch's producer id, prepares an attempt with another id or without one. The
// leader does not know the batch then, because it would have recognized the last batch of the id.
bool Producer::renews_id(Batch& batch, ErrorCode code) {
  if (transactions_ || batch.producer == ProducerId() || batch.attempts > options_.retries) return false;
  if (code == ErrorCode::kClusterAuthorizationFailed || code == ErrorCode::kUnsupportedForMessageFormat) {
    go_without_id();
    if (batch.is_in_doubt) return false;  // this refusal does not show what became of the earlier attempt
  } else if (code == ErrorCode::kOutOfOrderSequenceNumber || code == ErrorCode::kUnknownProducerId ||
             code == ErrorCode::kInvalidProducerEpoch) {
    if (batch.producer == id_) id_.reset();
  } else {
    return false;
  }
  batch.producer.reset();
  return true;
}

bool Producer::is_repeated(const Batch& batch, const Error& error) const {
  if (!error.may_pass()) return false;
  // The cluster has refused an id, so a repetition could store the batch twice.
  if (options_.idempotent && batch.is_in_doubt && batch.producer == ProducerId()) return false;
  const bool has_retries = batch.attempts <= options_.retries;
  // The broker that the metadata names may not know yet that it leads a new topic.
  if (!options_.relays || error.code == ErrorCode::kUnknownTopicId ||
      error.code == ErrorCode::kUnknownTopicOrPartition)
    return has_retries;
  return outlasts_errors(batch) || (has_retries && error.code == ErrorCode::kNotLeaderOrFollower);
}

// A relay repeats such a batch until its delivery timeout, because a repetition by its senders could
// duplicate the records.
bool Producer::outlasts_errors(const Batch& batch) const {
  return batch.is_in_doubt && batch.producer != ProducerId();
}

// Ends the first batch.
void Producer::finish(PartitionQueue& queue, Result<Written, Error> outcome) {
  std::unique_ptr<Batch> batch = std::move(queue.batches.front());
  queue.batches.pop_front();
  if (!outcome) {
    measured_.count("record-error", batch->records.size());
    // The sequence numbers may have a gap. A transaction with a lost record cannot be committed anyway.
    if (batch->producer == id_ && !transactions_) begin_epoch();
  }
  tasks_.emplace_back([batch = std::move(batch), outcome = std::move(outcome)] {
    std::int64_t place = 0;
    for (Batch::Record& record : batch->records) {
      if (!outcome)
        record.done(outcome);
      else
        record.done(Written{outcome->partition, outcome->offset < 0 ? -1 : outcome->offset + place++,
                            outcome->timestamp_ms < 0 ? record.timestamp_ms : outcome->timestamp_ms});
    }
  });
}

void Producer::fail_later(Callback<Written> done, Error error) {
  tasks_.emplace_back(
      [done = std::move(done), error = std::move(error)]() mutable { done(unexpected(std::move(error))); });
}

void Producer::wake_at(Time time) {
  next_wake_ = std::min(next_wake_.value_or(time), time);
}

void Producer::set_alarm(Time time, Time now) {
  if (stopped_ || (!alarms_.empty() && *alarms_.begin() <= time)) return;
  alarms_.insert(time);
  tasks_.emplace_back([this, time, delay = std::chrono::ceil<milliseconds>(time - now)] {
    sender_.after(delay, [self = shared_from_this(), time](const Result<void, Error>& waited) {
      {
        const MutexLock lock(self->mutex_);
        self->alarms_.erase(time);
        if (!waited) self->stopped_ = waited.error();
      }
      self->advance();
    });
  });
}

}  // namespace barnabas::client
