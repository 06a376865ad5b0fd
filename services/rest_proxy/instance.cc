#include "services/rest_proxy/instance.h"

#include <algorithm>

#include "common/logging.h"
#include "common/resources/memory_shares.h"
#include "common/strings/text.h"
#include "serde/framing.h"

namespace barnabas::services::rest_proxy {
namespace {

using client::Error;
using client::Positions;
using std::chrono::milliseconds;

const Logger instance_logger("admin.RestProxy");

constexpr milliseconds kUntilSettled(10'000), kForRequests(10'000), kUntilRetry(100);
// After the first records, a poll waits this long for those of other brokers.
constexpr milliseconds kLinger(25);
constexpr std::size_t kMaxPolledRecords = 50'000;

client::ConsumerOptions consumer_options(const Instance::Settings& settings) {
  return {.reset = settings.reset,
          .committed_only = settings.committed_only,
          .fetch_wait = milliseconds(250),  // a join or a seek waits for the fetch before it
          .fetch_bytes = static_cast<std::int32_t>(shares::kOneRestConsumer.bytes() / 2)};
}

std::optional<Buffer> copy_of(const std::optional<ByteView>& bytes) {
  return bytes ? std::optional(Buffer(bytes->begin(), bytes->end())) : std::nullopt;
}

}  // namespace

Instance::Instance(client::Sender& cluster, std::shared_ptr<client::Sender> own, client::Post post,
                   Settings settings)
    : cluster_(cluster),
      own_(std::move(own)),
      post_(std::move(post)),
      settings_(std::move(settings)),
      admin_(cluster, {.total = kForRequests, .attempt = kForRequests, .goes_on = [] { return true; }}),
      coordinator_{settings_.group},
      wake_(std::make_shared<Task>([this] { collect(); })),
      consumer_(cluster, *own_, consumer_options(settings_), [post = post_, weak = std::weak_ptr(wake_)] {
        post([weak] {
          if (const auto wake = weak.lock()) (*wake)();
        });
      }) {}

template <class T, class Take>
client::Callback<T> Instance::later(Take take) {
  return client::posted<T>(post_, weak_from_this(), std::move(take));
}

void Instance::when_settled(Next<void> next) {
  if (failure_) return next(unexpected(*failure_));
  if (is_settled_) return next({});
  waiting_ = std::move(next);
  cluster_.after(kUntilSettled, later<void>([this, wait = ++wait_](const auto&) {
                   if (wait == wait_ && waiting_) std::exchange(waiting_, nullptr)({});
                 }));
}

void Instance::settle() {
  is_settled_ = true;
  if (waiting_) when_settled(std::exchange(waiting_, nullptr));
  collect();
}

void Instance::subscribe(client::Subscription subscription, std::string pattern, Next<void> next) {
  if (member_ && !failure_ && pattern == pattern_ &&
      (!pattern.empty() || subscription.topics == member_->topics()))
    return when_settled(std::move(next));
  pattern_ = std::move(pattern);
  unsubscribe([this, wanted = std::move(subscription), then = std::move(next)]() mutable {
    is_settled_ = false;
    member_ = std::make_shared<client::ClassicDriver>(cluster_, *own_, post_, settings_.group,
                                                      std::move(wanted), static_cast<Listener&>(*this));
    member_->start();
    when_settled(std::move(then));
  });
}

void Instance::assign(std::vector<TopicPartition> partitions, Next<void> next) {
  commit_by_itself([this, wanted = std::move(partitions), then = std::move(next)]() mutable {
    failure_.reset();
    begin_reading(wanted, consumer_.positions());
    when_settled(std::move(then));
  });
}

void Instance::unsubscribe(Task next) {
  commit_by_itself([this, then = std::move(next)]() mutable {
    ++assignment_;
    is_settled_ = true;
    failure_.reset();
    consumer_.assign({});
    unplaced_.clear();
    if (!member_) return then();
    std::exchange(member_, nullptr)->leave(later<void>([last = std::move(then)](const auto&) mutable {
      last();
    }));
  });
}

void Instance::abandon(Task next) {
  poll_.reset();
  unsubscribe(std::move(next));
}

std::set<std::string> Instance::named_topics() const {
  if (member_) return pattern_.empty() ? member_->topics() : std::set<std::string>();
  std::set<std::string> names;
  for (const auto& [partition, offset] : positions()) names.insert(partition.topic);
  return names;
}

void Instance::expel(Error why) {
  if (poll_) poll_->records.clear();
  undelivered_.clear();
  unplaced_.clear();
  if (member_) std::exchange(member_, nullptr)->leave([](const auto&) {});
  on_failed(std::move(why));
}

void Instance::on_revoked(Task done) {
  ++assignment_;
  if (poll_) {
    move_back(std::exchange(undelivered_, {}));
    poll_->records.clear();
  }
  commit_by_itself(std::move(done));
  is_settled_ = false;
}

void Instance::on_assigned(std::vector<TopicPartition> partitions, bool continues) {
  if (!continues) undelivered_.clear();
  begin_reading(partitions, continues ? consumer_.positions() : Positions());
}

void Instance::on_failed(Error error) {
  instance_logger.warn("A consumer of group ", settings_.group, " has failed: ", error);
  ++assignment_;
  failure_ = std::move(error);
  consumer_.assign({});
  settle();
}

// Partitions without a position in `kept` begin at the committed offset.
void Instance::begin_reading(const std::vector<TopicPartition>& partitions, Positions kept) {
  is_settled_ = false;
  for (const TopicPartition& partition : std::exchange(unplaced_, {})) kept.erase(partition);
  Positions known;
  for (const TopicPartition& partition : partitions) known.insert(kept.extract(partition));
  consumer_.assign(known);
  const auto begin = [this, partitions, known,
                      turn = ++assignment_](Result<client::CommittedOffsets, Error> stored) {
    if (turn != assignment_) return;
    if (!stored && stored.error().may_pass())
      return cluster_.after(kUntilRetry, later<void>([this, partitions, known, turn](const auto& waited) {
                              if (waited && turn == assignment_) begin_reading(partitions, known);
                            }));
    if (!stored) return on_failed(stored.error());
    committed_.clear();
    for (const auto& [partition, one] : *stored) committed_[partition] = one.offset;
    Positions wanted = known;
    for (const TopicPartition& partition : partitions) {
      if (committed_.contains(partition)) wanted.emplace(partition, committed_[partition]);
      if (!wanted.contains(partition) && !settings_.reset) unplaced_.insert(partition);
      wanted.emplace(partition, settings_.reset.value_or(0));
    }
    resolve(std::move(wanted), [this, turn, epochs = std::move(*stored)](Positions positions) {
      if (turn != assignment_) return;
      consumer_.assign(std::move(positions), epochs);
      settle();
    });
  };
  admin_.run(client::fetch_stable_offsets(coordinator_, partitions), later<client::CommittedOffsets>(begin));
}

// Replaces kEarliest or kLatest now, so that the consumer gets the records that follow the answer. What
// cannot be found is left to the consumer.
void Instance::resolve(Positions wanted, std::move_only_function<void(Positions)> next) {
  std::set<std::string> names;
  std::int64_t time = 0;
  for (const auto& [partition, offset] : wanted) {
    if (offset >= 0) continue;
    names.insert(partition.topic);
    time = offset;
  }
  if (names.empty()) return next(std::move(wanted));
  auto ask = [this, time, all = std::move(wanted),
              then = std::move(next)](const Result<std::vector<client::Topic>, Error>& topics) mutable {
    client::Leaders leaders;
    for (const client::Topic& topic : topics.value_or(std::vector<client::Topic>())) {
      for (const client::Partition& partition : topic.partitions) {
        const auto found = all.find({topic.name, partition.index});
        if (found != all.end() && found->second == time && partition.leader >= 0)
          leaders[found->first] = partition.leader;
      }
    }
    auto fill = [result = std::move(all),
                 last = std::move(then)](const Result<client::FoundOffsets, Error>& offsets) mutable {
      for (const auto& [partition, offset] : offsets.value_or(client::FoundOffsets()))
        if (offset && *offset >= 0) result[partition] = *offset;
      last(std::move(result));
    };
    admin_.run(client::list_offsets(leaders, time, settings_.committed_only),
               later<client::FoundOffsets>(std::move(fill)));
  };
  admin_.run(client::find_topics(std::vector(names.begin(), names.end()), false),
             later<std::vector<client::Topic>>(std::move(ask)));
}

void Instance::move_back(const Positions& positions) {
  if (positions.empty()) return;
  Positions all = consumer_.positions();
  for (const auto& [partition, offset] : positions)
    if (const auto found = all.find(partition); found != all.end())
      found->second = std::min(found->second, offset);
  consumer_.assign(std::move(all));
}

void Instance::seek(const Positions& wanted, Task next) {
  resolve(wanted, [this, then = std::move(next)](const Positions& found) mutable {
    for (const auto& [partition, offset] : found) {
      consumer_.seek(partition, offset);
      unplaced_.erase(partition);
    }
    then();
  });
}

void Instance::seek_by_time(Positions times, Next<void> next) {
  if (times.empty()) return next({});
  std::set<std::string> names;
  for (const auto& [partition, time] : times) names.insert(partition.topic);
  auto ask = [this, wanted = std::move(times),
              then = std::move(next)](const Result<std::vector<client::Topic>, Error>& topics) mutable {
    if (!topics) return then(unexpected(topics.error()));
    std::map<std::int64_t, client::Leaders> by_time;
    for (const client::Topic& topic : *topics)
      for (const client::Partition& partition : topic.partitions)
        if (auto one = partition.leader >= 0 ? wanted.extract({topic.name, partition.index})
                                             : Positions::node_type())
          by_time[one.mapped()][one.key()] = partition.leader;
    if (!wanted.empty()) return then(client::refusal(protocol::ErrorCode::kLeaderNotAvailable));
    seek_each(std::move(by_time), std::move(then));
  };
  admin_.run(client::find_topics(std::vector(names.begin(), names.end()), false),
             later<std::vector<client::Topic>>(std::move(ask)));
}

void Instance::seek_each(std::map<std::int64_t, client::Leaders> by_time, Next<void> next) {
  if (by_time.empty()) return next({});
  const auto first = by_time.extract(by_time.begin());
  auto move = [this, rest = std::move(by_time),
               then = std::move(next)](const Result<client::FoundOffsets, Error>& offsets) mutable {
    if (!offsets) return then(unexpected(offsets.error()));
    Positions found;
    for (const auto& [partition, offset] : *offsets) {
      if (!offset) return then(unexpected(offset.error()));
      found[partition] = *offset >= 0 ? *offset : client::kLatest;
    }
    seek(found, [this, others = std::move(rest), last = std::move(then)]() mutable {
      seek_each(std::move(others), std::move(last));
    });
  };
  admin_.run(client::list_offsets(first.mapped(), first.key(), settings_.committed_only),
             later<client::FoundOffsets>(std::move(move)));
}

void Instance::commit(std::optional<client::CommittedOffsets> offsets, Next<void> next) {
  if (!offsets) {
    offsets.emplace();
    for (const auto& [partition, position] : consumer_.positions()) {
      const std::int64_t offset =
          undelivered_.contains(partition) ? std::min(undelivered_[partition], position) : position;
      const auto known = committed_.find(partition);
      if (offset >= 0 && !unplaced_.contains(partition) &&
          (known == committed_.end() || known->second != offset))
        (*offsets)[partition] = {offset};
    }
  }
  for (auto& [partition, one] : *offsets)
    one.leader_epoch = consumer_.to_commit(partition, one.offset).leader_epoch;
  if (offsets->empty()) return next({});
  admin_.run(
      client::commit_offsets(coordinator_, *offsets, member_ ? member_->membership() : client::Membership()),
      later<void>([this, sent = *offsets, then = std::move(next)](Result<void, Error> done) mutable {
        if (done)
          for (const auto& [partition, one] : sent) committed_[partition] = one.offset;
        then(std::move(done));
      }));
}

// During a rebalance, the commit at its beginning was the last one.
void Instance::commit_by_itself(Task next) {
  if (!settings_.commits || !is_settled_) return next();
  commit(std::nullopt, [this, then = std::move(next)](const Result<void, Error>& done) mutable {
    if (!done)
      instance_logger.warn("A consumer of group ", settings_.group, " cannot commit: ", done.error());
    then();
  });
}

void Instance::committed(Next<client::CommittedOffsets> next) {
  admin_.run(client::fetch_offsets(coordinator_), later<client::CommittedOffsets>(std::move(next)));
}

void Instance::poll(Time deadline, std::size_t bytes_max, Next<Records> next) {
  undelivered_.clear();
  commit_by_itself([this, deadline, bytes_max, then = std::move(next)]() mutable {
    poll_ = Poll{bytes_max, std::move(then)};
    ++wait_;
    end_poll_after(std::chrono::ceil<milliseconds>(deadline - std::chrono::steady_clock::now()));
    collect();
  });
}

void Instance::end_poll_after(milliseconds time) {
  cluster_.after(std::max(time, milliseconds(0)), later<void>([this, wait = wait_](const auto&) {
                   if (wait == wait_ && poll_) end_poll();
                 }));
}

// False if the poll has no room for the record.
bool Instance::take(const client::ReceivedRecord& received) {
  const records::RecordView& record = *received.record;
  const std::size_t bytes = (record.key ? record.key->size() : 0) + (record.value ? record.value->size() : 0);
  Records& records = poll_->records;
  if (!records.empty() && (bytes > poll_->bytes_left || records.size() == kMaxPolledRecords)) return false;
  if (records.empty()) end_poll_after(kLinger);
  poll_->bytes_left -= std::min(bytes, poll_->bytes_left);
  ConsumedRecord& added =
      records.emplace_back(ConsumedRecord{{std::string(received.topic), received.partition},
                                          received.offset,
                                          {copy_of(record.key)},
                                          {copy_of(record.value)}});
  record.headers.for_each([&](const records::HeaderView& header) {
    if (header.key == serde::kKeySchemaHeader) added.key.schema_header = copy_of(header.value);
    if (header.key == serde::kValueSchemaHeader) added.value.schema_header = copy_of(header.value);
  });
  // The next commit is needed even at the same offset, if the topic was created again or its log was cut.
  if (undelivered_.emplace(added.partition, added.offset).second) committed_.erase(added.partition);
  return true;
}

void Instance::collect() {
  while (poll_ && is_settled_) {
    if (!unplaced_.empty() && !failure_)
      return std::exchange(poll_, std::nullopt)
          ->next(client::refusal(protocol::ErrorCode::kOffsetOutOfRange,
                                 concat("The group has no offset in ", *unplaced_.begin(), ".")));
    Positions left;  // of the record that does not fit
    const auto read =
        failure_ ? unexpected(*failure_) : consumer_.read([&](const client::ReceivedRecord& one) {
          if (take(one)) return true;
          left[{std::string(one.topic), one.partition}] = one.offset;
          return false;
        });
    move_back(left);
    if (!read && poll_->records.empty())
      return std::exchange(poll_, std::nullopt)->next(unexpected(read.error()));
    if (!read || !left.empty()) return end_poll();
    if (*read == 0) return;
  }
}

void Instance::end_poll() {
  std::optional<Poll> ended = std::exchange(poll_, std::nullopt);
  ended->next(std::move(ended->records));
}

void Instance::delivered(const Positions& unsent) {
  Positions back;
  for (const auto& [partition, offset] : unsent)
    if (undelivered_.contains(partition)) back[partition] = offset;
  move_back(back);
  undelivered_.clear();
}

}  // namespace barnabas::services::rest_proxy
