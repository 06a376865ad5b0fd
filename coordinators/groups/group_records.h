// The records of __consumer_offsets that this coordinator reads and writes, and their encoding. A key starts
// with its int16 type, a value with its int16 version.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "common/bytes.h"
#include "coordinators/groups/consumer/records.h"
#include "coordinators/groups/share/records.h"
#include "coordinators/groups/streams/records.h"
#include "coordinators/runtime/coordinator_log.h"
#include "protocol/messages/group_metadata_key.h"
#include "protocol/messages/group_metadata_value.h"
#include "protocol/messages/offset_commit_key.h"
#include "protocol/messages/offset_commit_value.h"

namespace barnabas::groups {

// No value: a tombstone.
struct OffsetRecord {
  protocol::OffsetCommitKey key;
  std::optional<protocol::OffsetCommitValue> value;
  bool for_old_kafka = false;  // written in the version that Kafka before 3.5 reads, without the topic's id
};

struct GroupMetadataRecord {
  protocol::GroupMetadataKey key;
  std::optional<protocol::GroupMetadataValue> value;
};

// A record of a type that this coordinator does not use. It is skipped, and stays in the log.
struct OtherRecord {
  std::int16_t key_type = 0;
};

using GroupRecord = std::variant<OffsetRecord, GroupMetadataRecord, consumer::Record, share::Record,
                                 streams::Record, OtherRecord>;

// Adds a member to the record of a classic group. `Member` has the members' fields in any protocol.
template <class Member>
auto& add_member(protocol::GroupMetadataValue& value, const std::string& id, const Member& member,
                 std::int32_t session_timeout_ms) {
  auto& stored = value.members.emplace_back();
  stored.member_id = id;
  stored.group_instance_id = member.instance_id;
  stored.client_id = member.client_id;
  stored.client_host = member.client_host;
  stored.rebalance_timeout = member.rebalance_timeout_ms;
  stored.session_timeout = session_timeout_ms;
  return stored;
}

OffsetRecord offset_tombstone(const std::string& group_id, const std::string& topic, std::int32_t partition);
GroupMetadataRecord group_tombstone(const std::string& group_id);

// Adds tombstones for all records of a consumer, share or streams group. `Records` is the record list of that
// kind of group.
template <class Records, class Group>
void add_tombstones(const Group& group, std::vector<GroupRecord>& records) {
  Records tombstones;
  group.add_tombstones(tombstones);
  for (auto& record : tombstones) records.emplace_back(std::move(record));
}

using coordinators::EncodedRecord;
// Requires a record that this coordinator writes: OffsetRecord, GroupMetadataRecord, or one of a consumer,
// share or streams group.
EncodedRecord encode_record(const GroupRecord& record);
// nullopt if the bytes are malformed for their type.
std::optional<GroupRecord> decode_record(ByteView key, std::optional<ByteView> value);

}  // namespace barnabas::groups
