// Records of __consumer_offsets with one message as key and one as value, both in version 0. All records of
// consumer, share and streams groups are of this form. The key starts with its int16 type, the value with its
// int16 version.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <variant>

#include "common/bytes.h"
#include "coordinators/runtime/coordinator_log.h"
#include "coordinators/runtime/prefixed_messages.h"

namespace barnabas::groups {

// No value: a tombstone.
template <class KeyType, class ValueType>
struct KeyedRecord {
  using Value = ValueType;
  KeyType key;
  std::optional<ValueType> value;
};

inline constexpr std::int16_t kKeyedRecordVersion = 0;

// --- Creating records. `OneRecord` is a KeyedRecord ---

template <class OneRecord>
OneRecord tombstone(const std::string& group_id) {
  OneRecord record;
  record.key.group_id = group_id;
  return record;
}

template <class OneRecord>
OneRecord tombstone(const std::string& group_id, const std::string& member_id) {
  OneRecord record = tombstone<OneRecord>(group_id);
  record.key.member_id = member_id;
  return record;
}

// The epoch of a group, and the hash of the topics that its members subscribe to.
template <class OneRecord>
OneRecord epoch_record(const std::string& group_id, std::int32_t epoch, std::uint64_t metadata_hash) {
  OneRecord record = tombstone<OneRecord>(group_id);
  auto& value = record.value.emplace();
  value.epoch = epoch;
  value.metadata_hash = static_cast<std::int64_t>(metadata_hash);
  return record;
}

// The group epoch of the target assignment, and the wall-clock time at which it was computed.
template <class OneRecord>
OneRecord target_epoch_record(const std::string& group_id, std::int32_t epoch, std::int64_t timestamp_ms) {
  OneRecord record = tombstone<OneRecord>(group_id);
  auto& value = record.value.emplace();
  value.assignment_epoch = epoch;
  value.assignment_timestamp = timestamp_ms;
  return record;
}

// --- Encoding ---

template <class Key, class Value>
coordinators::EncodedRecord encode(const KeyedRecord<Key, Value>& record) {
  coordinators::EncodedRecord out;
  out.key = coordinators::encode_message(Value::kRecordType, record.key, kKeyedRecordVersion);
  if (record.value)
    out.value = coordinators::encode_message(kKeyedRecordVersion, *record.value, kKeyedRecordVersion);
  return out;
}

// Decodes the record into `found` if `key_type` is that of `OneRecord` and the bytes are well-formed.
template <class OneRecord, class Record>
void decode_keyed(std::int16_t key_type, ByteView key, std::optional<ByteView> value,
                  std::optional<Record>& found) {
  if (key_type != OneRecord::Value::kRecordType) return;
  OneRecord record;
  if (!coordinators::decode_message(key, record.key, kKeyedRecordVersion)) return;
  if (value && !coordinators::decode_value(*value, record.value.emplace())) return;
  found = std::move(record);
}

// --- All records of one protocol: a variant of KeyedRecords ---

template <class Record>
struct RecordFormat;

template <class... Types>
struct RecordFormat<std::variant<Types...>> {
  static bool has_key_type(std::int16_t type) { return ((type == Types::Value::kRecordType) || ...); }
  // nullopt if the key type is of another protocol or the bytes are malformed.
  static std::optional<std::variant<Types...>> decode(ByteView key, std::optional<ByteView> value) {
    std::optional<std::variant<Types...>> found;
    if (key.size() < 2) return found;
    const auto type = load_be<std::int16_t>(key.data());
    (decode_keyed<Types>(type, key, value, found), ...);
    return found;
  }
};

template <class... Types>
coordinators::EncodedRecord encode(const std::variant<Types...>& record) {
  return std::visit([](const auto& one) { return encode(one); }, record);
}

template <class... Types>
const std::string& group_of(const std::variant<Types...>& record) {
  return std::visit([](const auto& one) -> const std::string& { return one.key.group_id; }, record);
}

template <class... Types>
bool is_tombstone(const std::variant<Types...>& record) {
  return std::visit([](const auto& one) { return !one.value; }, record);
}

}  // namespace barnabas::groups
