#include "tools/console/subscription.h"

#include <set>

#include "tools/admin/topics.h"

namespace barnabas::tools {
namespace {

using std::chrono::steady_clock;

constexpr std::chrono::milliseconds kFirstSearch{100};  // while there is nothing to read
constexpr std::chrono::milliseconds kNextSearch{10'000};

}  // namespace

Subscription::Subscription(AdminSettings connection, SubscriptionSettings settings)
    : settings_(std::move(settings)),
      admin_(std::move(connection)),
      member_(settings_.group ? std::make_unique<GroupClient>(*settings_.group) : nullptr) {
  if (member_) heartbeats_.emplace([this] { heartbeat(); });
}

// Goes on during a rebalance, so that the member can still commit its offsets before it joins again.
void Subscription::heartbeat() {
  const MutexLock lock(mutex_);
  if (member_->is_member() && !member_->heartbeat()) must_join_ = true;
}

void Subscription::maintain(Consumer& consumer) {
  const bool changed = steady_clock::now() >= next_search_ && search(consumer.settings());
  if (!member_) {
    if (changed) read_all(consumer);
    return;
  }
  heartbeats_->check();
  if (topics_.empty()) {
    must_join_ = false;  // the next change joins
    return;
  }
  if (changed) must_join_ = true;
  if (must_join_) return join(consumer);
  if (!mutex_.try_lock()) return;  // a heartbeat waits for the coordinator
  const MutexLock lock(mutex_, std::adopt_lock);
  member_->commit(consumer, false);
}

// True if there are other topics or partitions than before.
bool Subscription::search(const ConsumerSettings& consumer) {
  std::map<std::string, std::int32_t> found;
  const auto add = [&found](const Topic& topic) {
    if (!topic.partitions.empty()) found[topic.name] = static_cast<std::int32_t>(topic.partitions.size());
  };
  if (settings_.filter) {
    for (const Topic& topic : list_topics(admin_, !consumer.excludes_internal))
      if (settings_.filter->allows(topic.name)) add(topic);
  } else if (const auto topic = find_topic(admin_, *settings_.topic, consumer.creates_topics)) {
    add(*topic);
  }
  const auto pause = std::clamp(consumer.connection.cluster.metadata_max_age, kFirstSearch, kNextSearch);
  next_search_ = steady_clock::now() + (found.empty() ? kFirstSearch : pause);
  if (found == topics_) return false;
  topics_ = std::move(found);
  return true;
}

void Subscription::join(Consumer& consumer) {
  finish(consumer);
  if (began_ && settings_.revoked) settings_.revoked();
  std::set<std::string> names;
  for (const auto& [name, partitions] : topics_) names.insert(name);
  ReleasableLock lock(mutex_);
  const CommittedOffsets committed = member_->join(names);
  must_join_ = false;
  Positions positions;
  for (const auto& [partition, one] : committed) {
    const auto own = consumer.positions().find(partition);
    const bool continues = member_->keeps(partition) && own != consumer.positions().end() && own->second >= 0;
    positions[partition] = continues ? own->second : one.offset;
  }
  lock.unlock();
  if (settings_.assigned) settings_.assigned(positions);
  for (auto& [partition, offset] : positions) {
    if (offset >= 0) continue;
    if (!consumer.settings().reset) {
      throw Failure("org.apache.kafka.clients.consumer.NoOffsetForPartitionException",
                    concat("Undefined offset with no reset policy for partitions: [", partition, "]"));
    }
    offset = *consumer.settings().reset;
  }
  consumer.assign(std::move(positions), committed);
  began_ = true;
}

void Subscription::read_all(Consumer& consumer) {
  Positions positions;
  for (const auto& [name, count] : topics_) {
    for (std::int32_t i = 0; i < count; ++i) {
      const TopicPartition partition{name, i};
      const auto known = consumer.positions().find(partition);
      // Partitions that appear later only have records that are new.
      const std::int64_t first = began_ ? kEarliest : consumer.settings().reset.value_or(kLatest);
      positions[partition] = known == consumer.positions().end() ? first : known->second;
    }
  }
  consumer.assign(std::move(positions));
  began_ = true;
}

void Subscription::commit(const CommittedOffsets& offsets) {
  const MutexLock lock(mutex_);
  member_->commit_now(offsets);
}

void Subscription::finish(const Consumer& consumer) {
  const MutexLock lock(mutex_);
  if (member_) member_->commit(consumer, true);
}

}  // namespace barnabas::tools
