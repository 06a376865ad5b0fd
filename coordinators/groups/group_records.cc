#include "coordinators/groups/group_records.h"

#include "common/assert.h"
#include "common/payload.h"
#include "coordinators/runtime/prefixed_messages.h"

namespace barnabas::groups {
namespace {

using coordinators::decode_message;
using coordinators::decode_value;
using coordinators::encode_message;

// Key types of __consumer_offsets.
constexpr std::int16_t kLegacyOffsetCommit = 0;
constexpr std::int16_t kOffsetCommit = 1;
constexpr std::int16_t kGroupMetadata = 2;

// The versions that Kafka 4.3 writes. Only version 1 has an expiry time, only version 4 a topic id.
constexpr std::int16_t kGroupMetadataVersion = 3;
constexpr std::int16_t kOffsetCommitVersion = 4;
constexpr std::int16_t kOffsetCommitVersionBefore35 = 3;
constexpr std::int16_t kOffsetCommitVersionWithExpiry = 1;

constexpr std::int16_t kKeyVersion = 0;

// `OneRecord` is OffsetRecord or GroupMetadataRecord.
template <class OneRecord>
std::optional<GroupRecord> decode_as(ByteView key, std::optional<ByteView> value) {
  OneRecord record;
  if (!decode_message(key, record.key, kKeyVersion)) return std::nullopt;
  if (value && !decode_value(*value, record.value.emplace())) return std::nullopt;
  return record;
}

template <class Format>
std::optional<GroupRecord> decode_with(ByteView key, std::optional<ByteView> value) {
  auto record = Format::decode(key, value);
  if (!record) return std::nullopt;
  return GroupRecord(std::move(*record));
}

}  // namespace

OffsetRecord offset_tombstone(const std::string& group_id, const std::string& topic, std::int32_t partition) {
  OffsetRecord record;
  record.key.group = group_id;
  record.key.topic = topic;
  record.key.partition = partition;
  return record;
}

GroupMetadataRecord group_tombstone(const std::string& group_id) {
  GroupMetadataRecord record;
  record.key.group = group_id;
  return record;
}

EncodedRecord encode_record(const GroupRecord& record) {
  if (const auto* consumer = std::get_if<consumer::Record>(&record)) return encode(*consumer);
  if (const auto* of_share = std::get_if<share::Record>(&record)) return encode(*of_share);
  if (const auto* of_streams = std::get_if<streams::Record>(&record)) return encode(*of_streams);
  EncodedRecord out;
  if (const auto* offset = std::get_if<OffsetRecord>(&record)) {
    out.key = encode_message(kOffsetCommit, offset->key, kKeyVersion);
    if (offset->value) {
      const std::int16_t version = offset->value->expire_timestamp != -1 ? kOffsetCommitVersionWithExpiry
                                   : offset->for_old_kafka               ? kOffsetCommitVersionBefore35
                                                                         : kOffsetCommitVersion;
      out.value = encode_message(version, *offset->value, version);
    }
    return out;
  }
  const auto* group = std::get_if<GroupMetadataRecord>(&record);
  ASSERT(group != nullptr);
  out.key = encode_message(kGroupMetadata, group->key, kKeyVersion);
  if (group->value) {
    out.value = encode_message(kGroupMetadataVersion, *group->value, kGroupMetadataVersion);
  }
  return out;
}

std::optional<GroupRecord> decode_record(ByteView key, std::optional<ByteView> value) {
  if (key.size() < 2) return std::nullopt;
  const auto type = load_be<std::int16_t>(key.data());
  switch (type) {
    case kLegacyOffsetCommit:  // the same key; the value has version 0, a prefix of every later version
    case kOffsetCommit:
      return decode_as<OffsetRecord>(key, value);
    case kGroupMetadata:
      return decode_as<GroupMetadataRecord>(key, value);
    default:
      break;
  }
  if (consumer::Format::has_key_type(type)) return decode_with<consumer::Format>(key, value);
  if (share::Format::has_key_type(type)) return decode_with<share::Format>(key, value);
  if (streams::Format::has_key_type(type)) return decode_with<streams::Format>(key, value);
  return OtherRecord{type};
}

}  // namespace barnabas::groups
