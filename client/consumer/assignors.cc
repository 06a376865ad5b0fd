#include "client/consumer/assignors.h"

#include <algorithm>
#include <optional>

namespace barnabas::client {
namespace {

Assignments nothing_for(const Subscriptions& members) {
  Assignments out;
  for (const auto& [member, subscription] : members) out[member];
  return out;
}

std::vector<std::string> readers_of(const std::string& topic, const Subscriptions& members) {
  std::vector<std::string> readers;
  for (const auto& [member, subscription] : members)
    if (subscription.topics.contains(topic)) readers.push_back(member);
  return readers;
}

// The claim of the newest generation on a partition. Older claims are of members that have lost it.
struct Claim {
  std::int32_t generation = -1;
  std::optional<std::string> owner;  // none if several members have that generation
};

std::map<TopicPartition, Claim> claims_of(const Subscriptions& members) {
  std::map<TopicPartition, Claim> claims;
  for (const auto& [member, subscription] : members) {
    for (const TopicPartition& partition : subscription.owned) {
      const auto [found, is_first] = claims.try_emplace(partition);
      if (is_first || subscription.generation > found->second.generation)
        found->second = {subscription.generation, member};
      else if (subscription.generation == found->second.generation)
        found->second.owner.reset();
    }
  }
  return claims;
}

}  // namespace

Assignments assign_by_range(const Subscriptions& members, const PartitionCounts& topics) {
  Assignments out = nothing_for(members);
  for (const auto& [topic, partitions] : topics) {
    const std::vector<std::string> readers = readers_of(topic, members);
    const auto count = static_cast<std::int32_t>(readers.size());
    std::int32_t next = 0;
    for (std::int32_t i = 0; i < count; ++i) {
      const std::int32_t end = next + partitions / count + (i < partitions % count ? 1 : 0);
      for (; next < end; ++next) out[readers[static_cast<std::size_t>(i)]].push_back({topic, next});
    }
  }
  return out;
}

Assignments assign_round_robin(const Subscriptions& members, const PartitionCounts& topics) {
  Assignments out = nothing_for(members);
  std::string last;  // the member that has got the previous partition
  for (const auto& [topic, partitions] : topics) {
    const std::vector<std::string> readers = readers_of(topic, members);
    for (std::int32_t index = 0; index < partitions && !readers.empty(); ++index) {
      const auto next = std::ranges::upper_bound(readers, last);
      last = next == readers.end() ? readers.front() : *next;
      out[last].push_back({topic, index});
    }
  }
  return out;
}

Assignments assign_cooperatively(const Subscriptions& members, const PartitionCounts& topics) {
  using Load = std::map<std::string, std::size_t>::value_type;
  struct Share {
    TopicPartition partition;
    const std::vector<Load*>* readers;
    Load* holder = nullptr;
  };
  const std::map<TopicPartition, Claim> claims = claims_of(members);
  std::map<std::string, std::size_t> loads;  // the number of partitions of each member
  std::map<std::string, std::vector<Load*>> readers;
  std::vector<Share> free, kept;
  for (const auto& [topic, partitions] : topics) {
    for (const std::string& member : readers_of(topic, members))
      readers[topic].push_back(&*loads.try_emplace(member).first);
    for (std::int32_t index = 0; index < partitions && readers.contains(topic); ++index) {
      Share share{{topic, index}, &readers[topic]};
      const auto claim = claims.find(share.partition);
      if (claim != claims.end() && claim->second.owner &&
          members.at(*claim->second.owner).topics.contains(topic))
        ++(share.holder = &*loads.find(*claim->second.owner))->second;
      (share.holder != nullptr ? kept : free).push_back(std::move(share));
    }
  }
  // Gives the partition to the reader with the fewest, unless that would not improve the balance.
  const auto improve = [](Share& share) {
    Load* least = *std::ranges::min_element(*share.readers, {}, &Load::second);
    if (share.holder != nullptr && share.holder->second <= least->second + 1) return false;
    if (share.holder != nullptr) --share.holder->second;
    ++(share.holder = least)->second;
    return true;
  };
  // A partition leaves its owner only if moving the free ones does not help.
  while (std::ranges::count_if(free, improve) > 0 || std::ranges::any_of(kept, improve)) {
  }
  Assignments out = nothing_for(members);
  for (const std::vector<Share>* shares : {&free, &kept}) {
    for (const Share& share : *shares) {
      const auto claim = claims.find(share.partition);
      if (claim == claims.end() || claim->second.owner == share.holder->first)
        out[share.holder->first].push_back(share.partition);
    }
  }
  for (auto& [member, partitions] : out) std::ranges::sort(partitions);
  return out;
}

}  // namespace barnabas::client
