// Collects the members and offsets of all groups of this broker from the group and share coordinators.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/metadata_cache.h"
#include "common/mutex.h"
#include "coordinators/groups/group_coordinator.h"
#include "coordinators/share/persister.h"

namespace barnabas::broker {

// Created for one scrape. Shared with the callbacks, which run on any thread and possibly after the scrape.
class GroupCollector : public std::enable_shared_from_this<GroupCollector> {
 public:
  struct Offset {
    std::int32_t partition = 0;
    std::int64_t offset = 0;  // committed offset, or the start offset of a share group; -1: unknown
    // Records from `offset` on that a share group has finished. If nullopt, the lag is unknown.
    std::optional<std::int64_t> done = 0;
  };
  struct Group {
    std::optional<std::size_t> members;
    bool are_offsets_known = false;
    // Also has the topics that are assigned to members, if need be without offsets.
    std::map<std::string, std::vector<Offset>> topics = {};
  };

  // Sends the requests. The arguments must outlive the last callback.
  void ask(groups::GroupCoordinator& coordinator, share::Persister& share_states,
           const MetadataCache& metadata);
  using Groups = std::map<std::string, Group>;
  // Blocks until all answers have arrived, at most for `timeout`, and returns what is known. No group is
  // known while a shard is loading. Call once.
  Groups wait(std::chrono::milliseconds timeout);

 private:
  struct Sources {
    groups::GroupCoordinator& coordinator;
    share::Persister& share_states;
    const MetadataCache& metadata;
  };
  void ask_members(const Sources& sources, const groups::GroupListing& group);
  void ask_offsets(const Sources& sources, const std::string& id);
  void ask_share_offsets(const Sources& sources, const std::string& id);
  // `put` gets the groups, to add what has arrived.
  template <class Put>
  void arrived(std::size_t answers, std::size_t further, Put put);

  Mutex mutex_;
  Condition complete_;
  bool listed_ GUARDED_BY(mutex_) = false;
  std::size_t missing_ GUARDED_BY(mutex_) = 0;
  Groups groups_ GUARDED_BY(mutex_);
};

}  // namespace barnabas::broker
