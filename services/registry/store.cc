#include "services/registry/store.h"

#include <pthread.h>

#include "common/clock.h"
#include "common/hashing/xxhash.h"
#include "common/logging.h"
#include "records/batch_builder.h"
#include "records/registry_producer.h"

namespace barnabas::registry {
namespace {

using client::Error;
using protocol::ErrorCode;
using std::chrono::milliseconds;
using std::chrono::steady_clock;

const Logger store_logger("registry.Store");

constexpr std::size_t kMaxDigests = 1000;
constexpr milliseconds kIdleInterval(1000), kFirstPause(2), kMaxPause(50), kPauseOfWriter(20);
constexpr std::chrono::seconds kQuietTime(3), kWarningInterval(30);

std::optional<std::string_view> text_of(std::optional<ByteView> bytes) {
  return bytes ? std::optional(as_text(*bytes)) : std::nullopt;
}

// Of keys and values only, since a broker may compress the batch and set its time.
std::uint64_t digest_of(const records::BatchView& batch) {
  std::string all;
  records::BatchRecords walk(batch);
  while (const records::RecordView* record = walk.next())
    all += concat(text_of(record->key).value_or(""), '\n', text_of(record->value).value_or(""), '\n');
  return xxh3_64(as_bytes(all));
}

Buffer batch_of(const Records& list, std::int32_t sequence) {
  records::BatchOptions options;
  options.producer_id = records::kRegistryProducerId;
  options.producer_epoch = 0;
  options.base_sequence = sequence;
  records::BatchBuilder builder(options);
  for (const Record& record : list)
    builder.add(SystemClock().wall_ms(), as_bytes(record.key),
                record.value ? std::optional(as_bytes(*record.value)) : std::nullopt);
  return builder.build();
}

}  // namespace

Result<void, Error> Store::Copy::add(ByteView batches, const std::string& topic) {
  const auto count = [&](const records::BatchView& batch) {
    if (batch.producer_id() != records::kRegistryProducerId) return;
    next_sequence = batch.last_sequence() == INT32_MAX ? 0 : batch.last_sequence() + 1;
    ++batch_count;
    digests.push_back(digest_of(batch));
    if (digests.size() > kMaxDigests) digests.pop_front();
  };
  const auto see = [&](const client::ReceivedRecord& one) {
    const std::string why = state.apply(text_of(one.record->key).value_or(""), text_of(one.record->value),
                                        one.offset, one.timestamp);
    if (!why.empty())
      store_logger.warn("Skipping the record at offset ", one.offset, " of ", topic, ". ", why);
    return true;
  };
  const auto read = client::read_fetched({topic, 0}, batches, {.after_batch = count}, next, see);
  if (!read) return unexpected(read.error());
  return {};
}

Store::Store(client::Sender& sender, const Options& options)
    : options_(options), topic_(sender, options), follower_([this] { follow(); }) {}

void Store::stop() {
  {
    const MutexLock lock(mutex_);
    is_stopped_ = true;
  }
  wanted_.notify_all();
  progress_.notify_all();
  if (follower_.joinable()) follower_.join();
}

void Store::follow() {
  ::pthread_setname_np(::pthread_self(), "registry-store");
  milliseconds pause(0);  // 0 after a good round
  Time next_warning = steady_clock::now() + kQuietTime;
  ReleasableLock lock(mutex_);
  while (!is_stopped_) {
    const std::uint64_t round = ++rounds_begun_;
    is_wanted_ = false;
    lock.unlock();
    const auto done = read_to_end(pause.count() > 0);
    lock.lock();
    if (done) {
      last_good_round_ = round;
      trouble_.clear();
      progress_.notify_all();
      pause = {};
      wanted_.wait_for(lock, kIdleInterval, [this]() REQUIRES(mutex_) { return is_wanted_ || is_stopped_; });
      next_warning = steady_clock::now() + kQuietTime;
      continue;
    }
    // The first failure is often a new leader, which the next round finds.
    if (pause.count() > 0)
      trouble_ = concat("Cannot read the topic ", options_.topic, ": ", done.error(), ".");
    if (!trouble_.empty() && steady_clock::now() >= next_warning) {
      store_logger.warn(trouble_, " Trying again");
      next_warning = steady_clock::now() + kWarningInterval;
    }
    pause = std::clamp(2 * pause, kFirstPause, kMaxPause);
    wanted_.wait_for(lock, pause, [this]() REQUIRES(mutex_) { return is_stopped_; });
  }
}

// Only this thread changes the copy.
Result<void, Error> Store::read_to_end(bool looks_again) {
  Place place;
  client::Position next;
  if (const SharedLock lock(copy_mutex_); copy_) {
    place = copy_->place;
    next = copy_->next;
  }
  if (looks_again || reloads_) {
    auto found = topic_.find();
    if (!found) return unexpected(std::move(found.error()));
    if (reloads_ || found->leader.topic_id != place.leader.topic_id) return load(*found);
    const auto common = topic_.validate(*found, next);
    if (!common) return unexpected(common.error());
    if (*common != next) return load(*found);  // the leader lacks records of the copy
    const ExclusiveLock lock(copy_mutex_);
    copy_->place = place = std::move(*found);
  }
  for (;;) {
    const auto fetched = topic_.fetch(place, next.offset);
    if (!fetched && fetched.error().code == ErrorCode::kOffsetOutOfRange) reloads_ = true;
    if (!fetched) return unexpected(fetched.error());
    if (fetched->batches.empty()) return {};
    const ExclusiveLock lock(copy_mutex_);
    if (auto added = copy_->add(fetched->batches, options_.topic); !added) return added;
    if (std::exchange(next, copy_->next) == next || next.offset >= fetched->end) return {};
  }
}

// Requests see the old copy until the new one is complete.
Result<void, Error> Store::load(const Place& place) {
  const auto first = topic_.position(place, client::kEarliest);
  if (!first) return unexpected(first.error());
  auto fresh = std::make_unique<Copy>();
  fresh->place = place;
  fresh->next = {first->offset};
  for (std::int64_t before = -1, end = INT64_MAX; before < fresh->next.offset && fresh->next.offset < end;) {
    before = fresh->next.offset;
    const auto fetched = topic_.fetch(place, before);
    if (!fetched) return unexpected(fetched.error());
    if (auto added = fresh->add(fetched->batches, options_.topic); !added) return added;
    end = fetched->end;
  }
  const ExclusiveLock lock(copy_mutex_);
  if (copy_) {
    store_logger.warn("The topic ", options_.topic, " was replaced or cut. It now has ",
                      fresh->state.subjects().size(), " subjects, and had ", copy_->state.subjects().size());
    fresh->state.keep_highest_ids(copy_->state);
    fresh->batch_count += copy_->batch_count + 1;  // a writer that waits decides again
  }
  copy_ = std::move(fresh);
  reloads_ = false;
  return {};
}

bool Store::catch_up(Time deadline) {
  ReleasableLock lock(mutex_);
  const std::uint64_t round = rounds_begun_ + 1;
  is_wanted_ = true;
  wanted_.notify_one();
  progress_.wait_for(lock, deadline - steady_clock::now(),
                     [&]() REQUIRES(mutex_) { return last_good_round_ >= round || is_stopped_; });
  return last_good_round_ >= round;
}

bool Store::is_loaded() const {
  const MutexLock lock(mutex_);
  return last_good_round_ > 0;
}

std::string Store::trouble() const {
  const MutexLock lock(mutex_);
  return trouble_;
}

unexpected<Failure> Store::timed_out() const {
  const std::string why = trouble();
  return failure(Code::kTimedOut, why.empty() ? "The cluster does not respond in time." : why);
}

Outcome<Reply> Store::read(Decide decide) const {
  if (const SharedLock lock(copy_mutex_); copy_) return decide(copy_->state, copy_->place.cluster_id);
  return failure(Code::kStoreFailed, trim("The registry has not read its schemas yet. " + trouble()));
}

Outcome<Reply> Store::change(Decide decide, Time deadline) {
  // Serializers register their schema at each start, which needs no cluster if it exists.
  if (!trouble().empty()) {
    auto known = read(decide);
    if (known ? known->records.empty() : known.error().code == Code::kInterrupted) return known;
  }
  const MutexLock one_at_a_time(writing_);
  if (!catch_up(deadline)) return timed_out();
  for (;;) {
    if (steady_clock::now() >= deadline) return timed_out();
    Outcome<Reply> reply;
    std::int32_t sequence = 0;
    std::uint64_t batch_count = 0;
    {
      const SharedLock lock(copy_mutex_);
      reply = decide(copy_->state, copy_->place.cluster_id);
      sequence = copy_->next_sequence;
      batch_count = copy_->batch_count;
    }
    if (!reply || reply->records.empty()) return reply;
    const auto race = write(reply->records, sequence, batch_count, deadline);
    if (!race) return unexpected(race.error());
    if (*race == Race::kWon) return reply;
  }
}

// The response to Produce does not tell: the leader takes the batch of a loser for a repetition.
Outcome<Store::Race> Store::write(const Records& list, std::int32_t sequence, std::uint64_t batch_count,
                                  Time deadline) {
  for (;;) {
    const SharedBytes batch = SharedBytes::own(batch_of(list, sequence));
    Place place;
    if (const SharedLock lock(copy_mutex_); copy_) place = copy_->place;
    const auto appended = topic_.append(place, batch);
    const ErrorCode code = appended ? ErrorCode::kNone : appended.error().code;
    if (code == ErrorCode::kMessageTooLarge || code == ErrorCode::kRecordListTooLarge)
      return failure(Code::kTooLarge, "The change is larger than max.message.bytes of the topic ",
                     options_.topic, ".");
    const bool is_out_of_turn = code == ErrorCode::kOutOfOrderSequenceNumber ||
                                code == ErrorCode::kDuplicateSequenceNumber ||
                                code == ErrorCode::kUnknownProducerId;
    const auto refused = [&] {
      return failure(Code::kStoreFailed, "Cannot write to the topic ", options_.topic, ": ", appended.error(),
                     ".");
    };
    if (!appended && !is_out_of_turn && !appended.error().may_pass()) return refused();
    if (!catch_up(deadline)) return timed_out();
    records::BatchView view;
    records::BatchSplitter(batch.view).next(view);
    if (const Race race = race_after(batch_count, digest_of(view)); race != Race::kOpen) return race;
    if (code == ErrorCode::kUnknownProducerId) sequence = 0;  // before Kafka 2.5, after a long pause
    if (pause(deadline)) continue;
    if (is_out_of_turn) reloads_ = true;
    return appended ? timed_out() : refused();
  }
}

Store::Race Store::race_after(std::uint64_t batch_count, std::uint64_t digest) const {
  const SharedLock lock(copy_mutex_);
  const std::uint64_t newer = copy_->batch_count - batch_count;
  if (newer == 0) return Race::kOpen;
  const auto& digests = copy_->digests;
  return newer <= digests.size() && digests[digests.size() - newer] == digest ? Race::kWon : Race::kLost;
}

// False at the deadline.
bool Store::pause(Time deadline) {
  ReleasableLock lock(mutex_);
  return steady_clock::now() + 2 * kPauseOfWriter < deadline &&
         !progress_.wait_for(lock, kPauseOfWriter, [this]() REQUIRES(mutex_) { return is_stopped_; });
}

}  // namespace barnabas::registry
