// Lists, descriptions and counts of the groups of a shard.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <vector>

#include "coordinators/groups/classic_protocol.h"
#include "coordinators/groups/consumer/protocol.h"
#include "coordinators/groups/group_table.h"
#include "coordinators/groups/offset_store.h"
#include "coordinators/groups/share/protocol.h"
#include "coordinators/groups/streams/protocol.h"

namespace barnabas::groups {

struct GroupCounts {
  std::array<std::size_t, kGroupStates> classic_by_state{};
  std::array<std::size_t, consumer::kGroupStates> consumer_by_state{};
  std::uint64_t consumer_rebalances = 0;
  std::array<std::size_t, share::kGroupStates> share_by_state{};
  std::uint64_t share_rebalances = 0;
  std::array<std::size_t, streams::kGroupStates> streams_by_state{};
  std::uint64_t streams_rebalances = 0;
  std::size_t groups = 0;
  std::size_t offsets = 0;
};

// Reads groups of all types. Used under the shard's lock. The constructor's references must outlive this
// object.
class GroupQueries {
 public:
  GroupQueries(const GroupTable& table, const OffsetStore& offsets, const ClassicProtocol& classic,
               const consumer::Protocol& consumers, const share::Protocol& shares,
               const streams::Protocol& streams)
      : table_(table),
        offsets_(offsets),
        classic_(classic),
        consumers_(consumers),
        shares_(shares),
        streams_(streams) {}

  std::vector<GroupListing> list(const GroupFilter& filter) const;
  GroupDescription describe(const std::string& group_id) const;
  consumer::Description describe_consumer(const std::string& group_id) const;
  share::Description describe_share(const std::string& group_id) const;
  streams::Description describe_streams(const std::string& group_id) const;
  GroupCounts counts() const;
  void copy_causes_to(std::vector<ClientEvent>& all) const;

 private:
  // The error response for a group that does not exist or has another type.
  template <class Description>
  Description missing(const std::string& group_id, std::string_view type) const;

  const GroupTable& table_;
  const OffsetStore& offsets_;
  const ClassicProtocol& classic_;
  const consumer::Protocol& consumers_;
  const share::Protocol& shares_;
  const streams::Protocol& streams_;
};

}  // namespace barnabas::groups
