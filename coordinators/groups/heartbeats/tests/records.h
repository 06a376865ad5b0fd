// Checks of records for the tests of all protocols. `Record` is the variant of a protocol's records.
#pragma once

#include <gtest/gtest.h>

#include <optional>
#include <string>

#include "common/uuid.h"
#include "coordinators/groups/heartbeats/records.h"

namespace barnabas::groups {

inline std::string hex(ByteView bytes) {
  static constexpr char kDigits[] = "0123456789abcdef";
  std::string out;
  for (const std::uint8_t byte : bytes) {
    out += kDigits[byte >> 4];
    out += kDigits[byte & 15];
  }
  return out;
}

template <class Record>
std::optional<Record> decoded(const coordinators::EncodedRecord& bytes) {
  return RecordFormat<Record>::decode(bytes.key,
                                      bytes.value ? std::optional<ByteView>(*bytes.value) : std::nullopt);
}

// Expects these bytes for the record, and the same record when they are decoded.
template <class Record>
void expect_encoding(const Record& record, const std::string& key, const std::string& value) {
  const auto encoded = encode(record);
  EXPECT_EQ(hex(encoded.key), key);
  EXPECT_EQ(encoded.value ? hex(*encoded.value) : "null", value);
  const auto read = decoded<Record>(encoded);
  ASSERT_TRUE(read);
  const auto again = encode(*read);
  EXPECT_EQ(again.key, encoded.key);
  EXPECT_EQ(again.value, encoded.value);
}

// Expects an error for each part of the record's bytes.
template <class Record>
void expect_no_record_if_truncated(const Record& record) {
  const auto encoded = encode(record);
  for (std::size_t size = 0; size < encoded.value->size(); ++size) {
    EXPECT_FALSE(RecordFormat<Record>::decode(encoded.key, ByteView(*encoded.value).first(size))) << size;
  }
  for (std::size_t size = 0; size < encoded.key.size(); ++size) {
    EXPECT_FALSE(RecordFormat<Record>::decode(ByteView(encoded.key).first(size), std::nullopt)) << size;
  }
}

// A member with values in all fields that the protocols have in common.
template <class Member>
Member common_member() {
  Member member("m");
  member.epoch = 5;
  member.previous_epoch = 4;
  member.rack_id = "r";
  member.client_id = "c";
  member.client_host = "/h";
  return member;
}

// The bytes 01 to 10, with the first one replaced.
inline Uuid topic_id(std::uint8_t first = 1) {
  Uuid id;
  for (std::size_t i = 0; i < 16; ++i) id.bytes[i] = static_cast<std::uint8_t>(i + 1);
  id.bytes[0] = first;
  return id;
}

}  // namespace barnabas::groups
