#include "client/consumer/consumer.h"

#include <algorithm>
#include <deque>
#include <utility>

#include "common/clock.h"
#include "common/logging.h"
#include "common/mutex.h"
#include "protocol/messages/fetch_request.h"

namespace barnabas::client {
namespace {

using protocol::ErrorCode;

const Logger consumer_logger("org.apache.kafka.clients.consumer");

}  // namespace

// Passes outcomes from the senders' threads to the consumer's, and outlives the consumer.
class Consumer::Inbox {
 public:
  using Event = std::move_only_function<Step(SeeRecord)>;

  explicit Inbox(std::function<void()> wake) : wake_(std::move(wake)) {}

  void push(Event event) {
    const MutexLock lock(mutex_);
    if (!wake_) return;
    events_.push_back(std::move(event));
    wake_();
  }
  // Empty if there is none.
  Event pop() {
    const MutexLock lock(mutex_);
    if (events_.empty()) return {};
    Event first = std::move(events_.front());
    events_.pop_front();
    return first;
  }
  void close() {
    const MutexLock lock(mutex_);
    wake_ = nullptr;
    events_.clear();
  }

 private:
  Mutex mutex_;
  std::function<void()> wake_ GUARDED_BY(mutex_);
  std::deque<Event> events_ GUARDED_BY(mutex_);
};

Consumer::Consumer(Sender& cluster, Sender& fetching, ConsumerOptions options, std::function<void()> wake)
    : cluster_(cluster),
      fetching_(fetching),
      options_(options),
      inbox_(std::make_shared<Inbox>(std::move(wake))) {}

Consumer::~Consumer() {
  inbox_->close();
}

template <class T, class Take>
Callback<T> Consumer::later(Take take) {
  return [inbox = inbox_, take = std::move(take)](Result<T, Error> outcome) mutable {
    inbox->push([take = std::move(take), outcome = std::move(outcome)](SeeRecord see) -> Step {
      return take(outcome, see);
    });
  };
}

Result<std::size_t, Error> Consumer::read(SeeRecord see) {
  while (Inbox::Event event = inbox_->pop())
    if (Step step = event(see); step != std::size_t{0}) return step;
  search();
  fetch();
  return 0;
}

// Asks for the missing leaders, and for the offsets that kEarliest, kLatest and kByAge stand for.
void Consumer::search() {
  if (searches_ > 0) return;
  std::vector<std::string> topics;
  std::map<std::int64_t, Leaders> by_time;
  for (const auto& [partition, offset] : positions_) {
    const auto leader = leaders_.find(partition);
    if (leader != leaders_.end() && offset < 0) by_time[offset].insert(*leader);
    if (leader == leaders_.end() && (topics.empty() || topics.back() != partition.topic))
      topics.push_back(partition.topic);
  }
  const Admin admin(cluster_, {.total = options_.request_timeout, .attempt = options_.request_timeout});
  if (!topics.empty()) {
    ++searches_;
    find_topics(admin, topics, false, later<std::vector<Topic>>([this](const auto& found, SeeRecord) {
                  --searches_;
                  return take_leaders(found);
                }));
  }
  for (const auto& [wanted, partitions] : by_time) {
    ++searches_;
    const std::int64_t timestamp_ms =
        wanted != kByAge ? wanted
                         : std::max<std::int64_t>(SystemClock().wall_ms() - options_.reset_age.count(), 0);
    list_offsets(admin, partitions, timestamp_ms, options_.committed_only,
                 later<FoundOffsets>([this, time = wanted](const auto& found, SeeRecord) -> Step {
                   --searches_;
                   if (!found) return unexpected(found.error());
                   return take_offsets(time, *found);
                 }));
  }
}

void Consumer::pause_search() {
  if (std::exchange(is_pausing_, true)) return;
  ++searches_;
  cluster_.after(options_.retry_backoff, later<void>([this](const auto& waited, SeeRecord) -> Step {
                   is_pausing_ = false;
                   --searches_;
                   if (!waited) return unexpected(waited.error());
                   return 0;
                 }));
}

Consumer::Step Consumer::take_leaders(const Result<std::vector<Topic>, Error>& topics) {
  if (!topics && !topics.error().may_pass()) return unexpected(topics.error());
  for (std::size_t i = 0; topics && i < topics->size(); ++i) {
    const Topic& topic = (*topics)[i];
    if (topic.error != ErrorCode::kNone && !protocol::is_retriable(topic.error)) return refusal(topic.error);
    for (const Partition& partition : topic.partitions)
      if (partition.leader >= 0) leaders_[{topic.name, partition.index}] = partition.leader;
  }
  if (std::ranges::any_of(positions_, [this](const auto& entry) { return !leaders_.contains(entry.first); }))
    pause_search();
  return 0;
}

Consumer::Step Consumer::take_offsets(std::int64_t wanted, const FoundOffsets& offsets) {
  for (const auto& [partition, offset] : offsets) {
    // The partition may have been replaced since the request.
    const auto position = positions_.find(partition);
    if (position == positions_.end() || position->second != wanted) continue;
    if (offset)
      position->second = *offset < 0 ? kLatest : *offset;
    else if (Step step = take_error(partition, offset.error()); !step)
      return step;
  }
  return 0;
}

// Sends a fetch to each leader that has none under way.
void Consumer::fetch() {
  std::map<std::int32_t, Positions> by_leader;
  for (const auto& entry : positions_) {
    const auto leader = leaders_.find(entry.first);
    if (entry.second >= 0 && leader != leaders_.end() && !busy_.contains(leader->second))
      by_leader[leader->second].insert(entry);
  }
  for (auto& [leader, positions] : by_leader) fetch_from(leader, std::move(positions));
}

void Consumer::fetch_from(std::int32_t leader, Positions positions) {
  constexpr std::int16_t kLastWithNames = 12;
  busy_.insert(leader);
  protocol::FetchRequest request;
  request.max_wait_ms = static_cast<std::int32_t>(options_.fetch_wait.count());
  request.min_bytes = options_.least_fetch_bytes;
  request.max_bytes = options_.fetch_bytes;
  request.isolation_level = options_.committed_only ? 1 : 0;
  // The first partitions can fill the response, so they take turns.
  auto next = std::next(positions.begin(), static_cast<std::ptrdiff_t>(turns_[leader]++ % positions.size()));
  for (std::size_t i = 0; i < positions.size(); ++i, ++next) {
    if (next == positions.end()) next = positions.begin();
    if (request.topics.empty() || request.topics.back().topic != next->first.topic)
      request.topics.emplace_back().topic = next->first.topic;
    auto& added = request.topics.back().partitions.emplace_back();
    added.partition = next->first.partition;
    added.fetch_offset = next->second;
    added.partition_max_bytes = options_.partition_bytes;
  }
  auto take = [this, leader, asked = std::move(positions), sent = std::chrono::steady_clock::now()](
                  const Result<protocol::FetchResponse, Error>& response, SeeRecord see) -> Step {
    busy_.erase(leader);
    if (response && response->error_code != 0) return refusal(response->error_code);
    if (response) {
      measured_.count("fetch");
      measured_.sample_time("fetch-latency", sent);
      return take_records(asked, *response, see);
    }
    if (!response.error().may_pass()) return unexpected(response.error());
    std::erase_if(leaders_, [leader](const auto& entry) { return entry.second == leader; });
    pause_search();
    return 0;
  };
  fetching_.send_to_node<protocol::FetchResponse>(
      leader, std::move(request),
      {.timeout = options_.request_timeout + options_.fetch_wait, .max_version = kLastWithNames},
      later<protocol::FetchResponse>(std::move(take)));
}

Consumer::Step Consumer::take_records(const Positions& asked, const protocol::FetchResponse& response,
                                      SeeRecord see) {
  std::size_t count = 0;
  std::size_t bytes = 0;
  const auto measure = [&](const ReceivedRecord& received) {
    ++count;
    bytes += received.record->size_in_bytes;
    return see(received);
  };
  bool goes_on = true;
  for (const auto& topic : response.responses) {
    for (const auto& data : topic.partitions) {
      const TopicPartition partition{topic.topic, data.partition_index};
      // The partition may have been replaced since the request.
      const auto position = positions_.find(partition);
      const auto then = asked.find(partition);
      if (position == positions_.end() || then == asked.end() || position->second != then->second) continue;
      if (data.error_code != 0) {
        if (Step step = take_error(partition, refusal(data.error_code).error()); !step) return step;
      } else if (goes_on && data.records && !data.records->empty()) {
        const bool hides = options_.committed_only && data.aborted_transactions;
        const auto more =
            read_fetched(partition, data.records->contiguous(),
                         HiddenBatches(hides ? *data.aborted_transactions : AbortedTransactions()),
                         position->second, measure);
        if (!more) return unexpected(more.error());
        goes_on = *more;
      }
    }
  }
  measured_.count("records-consumed", count);
  measured_.count("bytes-consumed", bytes);
  measured_.sample("fetch-size", static_cast<double>(bytes));
  return count;
}

Consumer::Step Consumer::take_error(const TopicPartition& partition, const Error& error) {
  if (error.code == ErrorCode::kOffsetOutOfRange && options_.reset) {
    consumer_logger.info("Fetch position ", positions_[partition], " is out of range for partition ",
                         partition, ", resetting offset");
    positions_[partition] = *options_.reset;
    return 0;
  }
  if (!error.may_pass()) return unexpected(error);
  leaders_.erase(partition);
  pause_search();
  return 0;
}

}  // namespace barnabas::client
