#include "tools/clients/consumer.h"

#include <algorithm>
#include <unordered_set>

#include "common/clock.h"
#include "common/logging.h"
#include "protocol/messages/fetch_request.h"
#include "tools/admin/topics.h"

namespace barnabas::tools {
namespace {

using protocol::ErrorCode;
using std::chrono::steady_clock;

const Logger logger("org.apache.kafka.clients.consumer");

constexpr std::int16_t kFetchByName = 12;  // the newest version with the names of topics

// Knows which batches belong to aborted transactions.
class AbortedBatches {
 public:
  using Transactions = std::vector<protocol::FetchResponse::AbortedTransaction>;

  // Servers list the transactions in the order of their ends.
  explicit AbortedBatches(Transactions transactions) : transactions_(std::move(transactions)) {
    std::ranges::sort(transactions_, {}, &protocol::FetchResponse::AbortedTransaction::first_offset);
  }

  // To be called for each batch in the order of offsets.
  bool contains(const records::BatchView& batch) {
    for (; next_ < transactions_.size() && transactions_[next_].first_offset <= batch.last_offset(); ++next_)
      open_.insert(transactions_[next_].producer_id);
    if (!batch.is_control()) return batch.is_transactional() && open_.contains(batch.producer_id());
    open_.erase(batch.producer_id());  // a marker ends the transaction
    return true;
  }

 private:
  Transactions transactions_;
  std::size_t next_ = 0;
  std::unordered_set<std::int64_t> open_;
};

}  // namespace

Consumer::Consumer(ConsumerSettings settings)
    : settings_(std::move(settings)), admin_(settings_.connection), fetching_(settings_.connection) {}

std::size_t Consumer::poll(Time deadline, See see) {
  for (;;) {
    resolve_positions();
    fetch();
    const Time until = leaders_.size() < positions_.size() ? std::min(deadline, next_search_) : deadline;
    if (const auto answer = answers_.pop(until)) {
      busy_.erase(answer->node);
      if (const std::size_t count = take(*answer, see); count > 0) return count;
    }
    if (steady_clock::now() >= deadline) return 0;
  }
}

// Replaces kEarliest, kLatest and kByAge by offsets, as far as the leaders answer.
void Consumer::resolve_positions() {
  if (steady_clock::now() < next_search_) return;
  std::map<std::int64_t, std::vector<TopicPartition>> by_time;
  for (const auto& [partition, offset] : positions_)
    if (offset < 0) by_time[offset].push_back(partition);
  for (const auto& [time, partitions] : by_time) {
    const std::int64_t timestamp =
        time != kByAge ? time
                       : std::max<std::int64_t>(SystemClock().wall_ms() - settings_.reset_age.count(), 0);
    for (const auto& [partition, offset] :
         list_offsets(admin_, partitions, timestamp, settings_.committed_only)) {
      if (offset) {
        positions_[partition] = *offset < 0 ? kLatest : *offset;
      } else if (protocol::is_retriable(offset.error().code())) {
        next_search_ = steady_clock::now() + settings_.connection.retry_backoff;
      } else {
        throw Failure(offset.error());
      }
    }
  }
}

void Consumer::find_leaders() {
  next_search_ = steady_clock::now() + settings_.connection.retry_backoff;
  std::set<std::string> topics;
  for (const auto& [partition, offset] : positions_)
    if (!leaders_.contains(partition)) topics.insert(partition.topic);
  for (const std::string& name : topics) {
    const auto topic = find_topic(admin_, name, false);
    if (!topic) continue;
    for (const Partition& partition : topic->partitions)
      if (partition.leader >= 0) leaders_[{name, partition.index}] = partition.leader;
  }
}

// Sends a fetch to each leader that has none under way.
void Consumer::fetch() {
  const bool lacks_leader = std::ranges::any_of(
      positions_, [this](const auto& entry) { return entry.second >= 0 && !leaders_.contains(entry.first); });
  if (lacks_leader && steady_clock::now() >= next_search_) find_leaders();
  std::map<std::int32_t, Positions> by_leader;
  for (const auto& entry : positions_) {
    const auto leader = leaders_.find(entry.first);
    if (entry.second >= 0 && leader != leaders_.end() && !busy_.contains(leader->second))
      by_leader[leader->second].insert(entry);
  }
  for (auto& [leader, positions] : by_leader) fetch_from(leader, std::move(positions));
}

void Consumer::fetch_from(std::int32_t leader, Positions positions) {
  busy_.insert(leader);
  protocol::FetchRequest request;
  request.max_wait_ms = static_cast<std::int32_t>(settings_.fetch_wait.count());
  request.min_bytes = settings_.least_fetch_bytes;
  request.max_bytes = settings_.fetch_bytes;
  request.isolation_level = settings_.committed_only ? 1 : 0;
  for (const auto& [partition, offset] : positions) {
    if (request.topics.empty() || request.topics.back().topic != partition.topic)
      request.topics.emplace_back().topic = partition.topic;
    auto& added = request.topics.back().partitions.emplace_back();
    added.partition = partition.partition;
    added.fetch_offset = offset;
    added.partition_max_bytes = settings_.partition_bytes;
  }
  fetching_.start<protocol::FetchResponse>(
      node(leader), std::move(request), settings_.connection.request_timeout + settings_.fetch_wait,
      [this, leader, asked = std::move(positions),
       sent = steady_clock::now()](Result<protocol::FetchResponse, client::Error> response) {
        answers_.push({leader, asked, sent, std::move(response)});
      },
      kFetchByName);
}

std::size_t Consumer::take(const Answer& answer, See see) {
  if (!answer.response) {
    if (answer.response.error().kind == client::Error::Kind::kUnsupportedVersion)
      throw Failure(ErrorCode::kUnsupportedVersion, answer.response.error().message);
    std::erase_if(leaders_, [&](const auto& entry) { return entry.second == answer.node; });
    next_search_ = steady_clock::now() + settings_.connection.retry_backoff;
    return 0;
  }
  throw_if_error(answer.response->error_code);
  measured_.count("fetch");
  measured_.sample_time("fetch-latency", answer.sent);
  std::size_t count = 0;
  std::size_t bytes = 0;
  const auto measure = [&](const ReceivedRecord& received) {
    bytes += received.record->size_in_bytes;
    return see(received);
  };
  bool goes_on = true;
  for (const auto& topic : answer.response->responses) {
    for (const auto& data : topic.partitions) {
      const TopicPartition partition{topic.topic, data.partition_index};
      // The partition may have been replaced since the request.
      const auto position = positions_.find(partition);
      const auto asked = answer.asked.find(partition);
      if (position == positions_.end() || asked == answer.asked.end() || position->second != asked->second)
        continue;
      if (data.error_code != 0)
        take_error(partition, data.error_code);
      else if (goes_on)
        count += read(partition, data, measure, goes_on);
    }
  }
  measured_.count("records-consumed", count);
  measured_.count("bytes-consumed", bytes);
  measured_.sample("fetch-size", static_cast<double>(bytes));
  return count;
}

std::size_t Consumer::read(const TopicPartition& partition,
                           const protocol::FetchResponse::PartitionData& data, See see, bool& goes_on) {
  if (!data.records || data.records->empty()) return 0;
  std::int64_t& position = positions_[partition];
  AbortedBatches aborted(data.aborted_transactions.value_or(AbortedBatches::Transactions()));
  FetchedRecords fetched(partition, position, data.records->contiguous());
  std::size_t count = 0;
  while (const records::BatchView* batch = fetched.next_batch()) {
    if (!(settings_.committed_only && aborted.contains(*batch)) && !batch->is_control()) {
      goes_on = fetched.read([&](const ReceivedRecord& record) {
        if (record.offset < position) return true;  // a fetch returns whole batches
        position = record.offset + 1;
        ++count;
        return see(record);
      });
      if (!goes_on) return count;
    }
    position = std::max(position, batch->next_offset());
  }
  return count;
}

void Consumer::take_error(const TopicPartition& partition, std::int16_t code) {
  const ErrorCode error = protocol::error_from_wire(code);
  if (error == ErrorCode::kOffsetOutOfRange && settings_.reset) {
    logger.info("Fetch position ", positions_[partition], " is out of range for partition ", partition,
                ", resetting offset");
    positions_[partition] = *settings_.reset;
    return;
  }
  if (error != ErrorCode::kUnknownTopicOrPartition && !protocol::is_retriable(error)) throw Failure(error);
  leaders_.erase(partition);
  next_search_ = steady_clock::now() + settings_.connection.retry_backoff;
}

}  // namespace barnabas::tools
