// Groups of all types and their members.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "client/admin/admin.h"
#include "common/bytes.h"
#include "protocol/messages/streams_group_describe_response.h"

namespace barnabas::client {

struct GroupListing {
  std::string id;
  std::string protocol;  // "consumer", "share", ...; empty for a group that only has offsets
  std::string state;
  std::string type;  // "Classic", "Consumer", "Share", "Streams"; empty before Kafka 3.8
  std::int32_t coordinator = -1;
};

// The groups that these brokers coordinate, sorted by id. An empty filter selects all. The error of one
// broker fails the list.
AdminCall<std::vector<GroupListing>> list_groups(std::vector<Node> brokers,
                                                 const std::vector<std::string>& states = {},
                                                 const std::vector<std::string>& types = {});

struct MemberDescription {
  std::string member_id;
  std::optional<std::string> instance_id = {};
  std::string client_id = {};
  std::string client_host = {};
  std::vector<TopicPartition> assignment = {};  // sorted
  // Not known of all groups.
  std::optional<std::vector<TopicPartition>> target = {};
  std::optional<std::int32_t> epoch = {};
  std::optional<bool> upgraded = {};     // uses the consumer protocol (KIP-848)
  std::vector<std::string> topics = {};  // that it subscribes to by name
};

struct Group {
  std::string group_id;
  std::string state = {};          // "Stable", "PreparingRebalance", "Empty", ...
  std::string type = "classic";    // "classic", "consumer", "share"
  std::string protocol_type = {};  // "consumer"; empty for a group that only commits offsets
  std::string assignor = {};
  std::int32_t coordinator = -1;
  std::vector<MemberDescription> members = {};
  std::optional<std::int32_t> epoch = {};  // a classic group has neither
  std::optional<std::int32_t> target_epoch = {};
};

// Each function knows only the groups of its type; others get GROUP_ID_NOT_FOUND. Before Kafka 4.0, a classic
// group that does not exist has the state "Dead" instead.
template <class T>
using Described = std::vector<Result<T, Error>>;
AdminCall<Described<Group>> describe_classic_groups(Destination coordinator, std::vector<std::string> ids);
AdminCall<Described<Group>> describe_consumer_groups(Destination coordinator, std::vector<std::string> ids);
AdminCall<Described<Group>> describe_share_groups(Destination coordinator, std::vector<std::string> ids);
using StreamsGroup = protocol::StreamsGroupDescribeResponse::DescribedGroup;
// `with_description` asks for the descriptions of the topologies, which needs Kafka 4.4.
AdminCall<Described<StreamsGroup>> describe_streams_groups(Destination coordinator,
                                                           std::vector<std::string> ids,
                                                           bool with_description = false);

// For a group of any type.
AdminCall<void> delete_group(const Coordinator& group);
// For a member itself. Works with every version of Kafka.
AdminCall<void> leave_group(const Coordinator& group, const std::string& member);
// Succeeds also if members have left already.
AdminCall<void> remove_members(const Coordinator& group, const std::vector<MemberDescription>& members);

// The sorted partitions in the assignment of a member of a classic group; none if it has another format.
std::vector<TopicPartition> assigned_partitions(ByteView assignment);

}  // namespace barnabas::client
