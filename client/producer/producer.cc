// Producer: its calls, and the records that wait for their topic. delivery.cc sends the batches.
#include "client/producer/producer.h"

#include <utility>

#include "common/text.h"

namespace barnabas::client {
namespace {

using protocol::ErrorCode;
using std::chrono::milliseconds;
using std::chrono::steady_clock;

// A coordinator takes a moment to complete the transaction before.
Patience patience_with_coordinators(const ProducerOptions& options) {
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

Producer::Producer(Sender& sender, ProducerOptions options)
    : sender_(sender),
      options_(std::move(options)),
      coordinators_(sender, patience_with_coordinators(options_)),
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

}  // namespace barnabas::client
