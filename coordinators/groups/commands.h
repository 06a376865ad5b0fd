// Inputs and outputs of the group coordinator. They are independent of protocol messages; the handlers in
// broker/handlers convert them.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "common/bytes.h"
#include "common/uuid.h"
#include "coordinators/runtime/answerer.h"
#include "protocol/error_code.h"
#include "storage/log/producer_state.h"

namespace barnabas::groups {

using protocol::ErrorCode;

using coordinators::Instant;

// --- Membership of classic groups ---

struct MemberProtocol {
  std::string name;
  Buffer metadata;
  bool operator==(const MemberProtocol&) const = default;
};

struct JoinCommand {
  std::string group_id;
  std::string member_id;  // empty: the coordinator chooses one
  std::optional<std::string> instance_id;
  std::string client_id;
  std::string client_host;  // "/10.0.0.7"
  std::string protocol_type;
  std::vector<MemberProtocol> protocols;  // in the member's order of preference
  std::int32_t session_timeout_ms = 0;
  std::int32_t rebalance_timeout_ms = 0;
  std::string reason;
  bool needs_known_member_id = false;  // version 4+, KIP-394
  bool can_skip_assignment = false;    // version 9+, KIP-814
};

struct JoinedMember {
  std::string member_id;
  std::optional<std::string> instance_id;
  Buffer metadata;
};

struct JoinReply {
  ErrorCode error = ErrorCode::kNone;
  std::int32_t generation_id = -1;
  std::optional<std::string> protocol_type = {};
  std::optional<std::string> protocol_name = {};
  std::string leader = {};
  bool skip_assignment = false;
  std::string member_id = {};
  std::vector<JoinedMember> members = {};  // empty unless this member is the leader
};

struct MemberAssignment {
  std::string member_id;
  Buffer assignment;
};

struct SyncCommand {
  std::string group_id;
  std::int32_t generation_id = -1;
  std::string member_id;
  std::optional<std::string> instance_id;
  std::optional<std::string> protocol_type;
  std::optional<std::string> protocol_name;
  std::vector<MemberAssignment> assignments;
};

struct SyncReply {
  ErrorCode error = ErrorCode::kNone;
  std::optional<std::string> protocol_type = {};
  std::optional<std::string> protocol_name = {};
  Buffer assignment = {};
};

struct HeartbeatCommand {
  std::string group_id;
  std::int32_t generation_id = -1;
  std::string member_id;
  std::optional<std::string> instance_id;
};

struct LeavingMember {
  std::string member_id;  // empty with an instance id: removed by an administrator
  std::optional<std::string> instance_id;
  std::string reason;
};

struct LeaveCommand {
  std::string group_id;
  std::vector<LeavingMember> members;
};

struct LeftMember {
  std::string member_id;
  std::optional<std::string> instance_id;
  ErrorCode error = ErrorCode::kNone;
};

// Delay of the response to a member of the classic or the consumer protocol that leaves.
//
// Works around librdkafka 2.15, which closes its side of the group when this response arrives. If the
// application must then confirm two revocations (a waiting one and that of the close), and the second comes
// after the response, the client hangs. Kafka responds after 1 to 9 ms; without the delay, Barnabas responds
// after 0.2 ms.
inline constexpr std::int32_t kGoodbyeDelayMs = 5;

struct LeaveReply {
  ErrorCode error = ErrorCode::kNone;
  std::vector<LeftMember> members = {};
  std::int32_t delay_ms = 0;  // delay before the response is sent
};

// --- Offsets ---

struct CommitPartition {
  std::int32_t index = 0;
  std::int64_t offset = -1;
  std::int32_t leader_epoch = -1;
  std::optional<std::string> metadata;
};

struct CommitTopic {
  std::string name;
  Uuid topic_id;  // of the topic when the handler looked it up; zero: unknown
  std::vector<CommitPartition> partitions;
};

struct CommitCommand {
  std::string group_id;
  std::int32_t generation_id = -1;
  std::string member_id;
  std::optional<std::string> instance_id;
  std::int64_t retention_ms = -1;  // -1: the broker's retention (versions 2-4 can set it)
  // OffsetCommit 9+, which members of consumer groups must use, and TxnOffsetCommit 6+.
  bool expects_group_not_found = false;
  std::vector<CommitTopic> topics;
};

// Offsets that take effect when their transaction commits (KIP-98).
struct TransactionalCommitCommand {
  CommitCommand commit;
  std::int64_t producer_id = -1;
  std::int16_t producer_epoch = -1;
  std::optional<storage::VerificationGuard> guard = {};  // nullopt if verification is disabled
};

struct PartitionResult {
  std::int32_t index = 0;
  ErrorCode error = ErrorCode::kNone;
};

struct TopicResult {
  std::string name;
  Uuid topic_id;
  std::vector<PartitionResult> partitions;
};

// `error` applies to every partition; `topics` is then ignored.
struct CommitReply {
  ErrorCode error = ErrorCode::kNone;
  std::vector<TopicResult> topics = {};
};

struct OffsetsTopic {
  std::string name;
  Uuid topic_id;
  std::vector<std::int32_t> partitions;
};

struct FetchOffsetsCommand {
  std::string group_id;
  std::optional<std::vector<OffsetsTopic>> topics;  // nullopt: all offsets of the group
  bool require_stable = false;
  // Set by members of consumer groups to have their membership checked (version 9+).
  std::optional<std::string> member_id = {};
  std::int32_t member_epoch = -1;
};

struct FetchedOffset {
  std::int32_t index = 0;
  std::int64_t offset = -1;  // -1: none
  std::int32_t leader_epoch = -1;
  std::string metadata;
  ErrorCode error = ErrorCode::kNone;
};

struct FetchedTopic {
  std::string name;
  Uuid topic_id;
  std::vector<FetchedOffset> partitions;
};

struct FetchOffsetsReply {
  std::string group_id = {};
  ErrorCode error = ErrorCode::kNone;
  std::vector<FetchedTopic> topics = {};
};

struct DeleteOffsetsCommand {
  std::string group_id;
  std::vector<OffsetsTopic> topics;
};

struct DeleteOffsetsReply {
  ErrorCode error = ErrorCode::kNone;
  std::vector<TopicResult> topics = {};
};

struct DeletedTopic {
  std::string name;
  Uuid topic_id;
};

// --- Groups as a whole ---

// An empty list matches everything. Values are in lower case and trimmed.
struct GroupFilter {
  std::vector<std::string> states;
  std::vector<std::string> types;
};

struct GroupListing {
  std::string group_id;
  std::string protocol_type;
  std::string state;
  std::string type;  // "classic", "consumer", "share", "streams"
};

struct ListReply {
  ErrorCode error = ErrorCode::kNone;
  std::vector<GroupListing> groups = {};
};

struct DescribedMember {
  std::string member_id;
  std::optional<std::string> instance_id;
  std::string client_id;
  std::string client_host;
  Buffer metadata;
  Buffer assignment;
};

struct GroupDescription {
  std::string group_id;
  ErrorCode error = ErrorCode::kNone;  // kGroupIdNotFound, with state "Dead", unless it is a classic group
  std::string error_message;
  std::string state;
  std::string protocol_type;
  std::string protocol;
  std::vector<DescribedMember> members;
};

struct DeletedGroup {
  std::string group_id;
  ErrorCode error = ErrorCode::kNone;
};

// --- Callbacks for answers ---

using coordinators::Answerer;
using JoinAnswerer = Answerer<JoinReply>;
using SyncAnswerer = Answerer<SyncReply>;

}  // namespace barnabas::groups
