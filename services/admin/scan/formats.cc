#include "services/admin/scan/formats.h"

#include <algorithm>
#include <bit>
#include <cmath>

#include "client/coordinator_record.h"
#include "common/encoding/text_encoding.h"
#include "common/strings/java_number.h"
#include "common/strings/text.h"
#include "serde/framing.h"
#include "services/admin/cluster/topics.h"

namespace barnabas::services::scan {
namespace {

using Decoded = Result<std::string, std::string>;

Decoded wrong_size(std::string_view what, std::size_t size) {
  return unexpected(concat(what, " has ", size, " bytes."));
}

Decoded long_json(ByteView bytes) {
  return bytes.size() == 8 ? concat(load_be<std::int64_t>(bytes.data())) : wrong_size("A Long", 8);
}

Decoded integer_json(ByteView bytes) {
  return bytes.size() == 4 ? concat(load_be<std::int32_t>(bytes.data())) : wrong_size("An Integer", 4);
}

Decoded double_json(ByteView bytes) {
  if (bytes.size() != 8) return wrong_size("A Double", 8);
  const double number = std::bit_cast<double>(load_be<std::uint64_t>(bytes.data()));
  return std::isfinite(number) ? java_double(number) : concat('"', java_double(number), '"');
}

// Kafka's UUIDSerializer writes the text; other libraries write the 16 bytes.
Decoded uuid_json(ByteView bytes) {
  const bool is_text = bytes.size() == 36 &&
                       as_text(bytes).find_first_not_of("0123456789abcdefABCDEF-") == std::string_view::npos;
  if (!is_text && bytes.size() != 16) return unexpected(std::string("A UUID has 16 bytes or 36 characters."));
  return concat('"', is_text ? std::string(as_text(bytes)) : serde::guid_text(bytes), '"');
}

bool has_sign_bytes(ByteView bytes, std::size_t count) {
  return (bytes[0] == 0 || bytes[0] == 0xff) && bytes[count - 1] == bytes[0];
}

struct PlainFormat {
  Decoding decoding;
  std::string_view type;
  Decoded (*decode)(ByteView);
  bool (*is_likely)(ByteView);
};

constexpr PlainFormat kPlainFormats[] = {
    {Decoding::kLong, "LONG", long_json,
     [](ByteView bytes) { return bytes.size() == 8 && has_sign_bytes(bytes, 2); }},
    {Decoding::kInteger, "INTEGER", integer_json,
     [](ByteView bytes) { return bytes.size() == 4 && has_sign_bytes(bytes, 1); }},
    {Decoding::kDouble, "DOUBLE", double_json, [](ByteView) { return false; }},
    // The version and the variant of RFC 9562.
    {Decoding::kUuid, "UUID", uuid_json,
     [](ByteView bytes) {
       return bytes.size() == 16 && bytes[6] >= 0x10 && bytes[6] < 0x90 && (bytes[8] & 0xc0) == 0x80;
     }},
    // A map or an array that is not empty.
    {Decoding::kMessagePack, "MSGPACK", message_pack_json, [](ByteView bytes) {
       return bytes.size() > 1 && ((bytes[0] & 0xe0) == 0x80 || (bytes[0] & 0xfc) == 0xdc);
     }}};

}  // namespace

void replace_by_json(Buffer& bytes, UsedSchema& used, Result<std::string, std::string> json) {
  if (json)
    used.stored = std::exchange(bytes, Buffer(json->begin(), json->end()));
  else
    used.error = std::move(json.error());
}

void decode_as(Decoding decoding, Buffer& bytes, std::optional<UsedSchema>& used) {
  for (const PlainFormat& format : kPlainFormats)
    if (format.decoding == decoding)
      replace_by_json(bytes, used.emplace(UsedSchema{.type = std::string(format.type)}),
                      format.decode(bytes));
}

void decode_by_guess(Buffer& bytes, std::optional<UsedSchema>& used) {
  for (const PlainFormat& format : kPlainFormats) {
    if (!format.is_likely(bytes) || !is_binary(as_text(bytes))) continue;
    Decoded json = format.decode(bytes);
    if (!json) continue;
    used = UsedSchema{.type = std::string(format.type), .is_guessed = true};
    return replace_by_json(bytes, *used, std::move(json));
  }
}

void decode_internal(Record& record, const RecordQuery& query) {
  using enum client::CoordinatorLog;
  constexpr client::CoordinatorLog kLogs[] = {kGroups, kTransactions, kShares};  // as kInternalTopics
  const auto* const topic = std::ranges::find(cluster::kInternalTopics, query.topic);
  if (topic == std::end(cluster::kInternalTopics) || !record.key) return;
  const auto value = record.value ? std::optional<ByteView>(*record.value) : std::nullopt;
  auto read =
      client::read_coordinator_record(kLogs[topic - cluster::kInternalTopics], *record.key, value, true);
  if (read && read->key_name.empty())
    read = unexpected(concat("The record has the unknown type ", read->type, "."));
  const UsedSchema used{.type = "INTERNAL"};
  if (query.key_decoding == Decoding::kAuto)
    replace_by_json(*record.key, record.key_schema.emplace(used),
                    read ? Decoded(concat("{\"type\":\"", read->key_name, "\",", read->key.substr(1)))
                         : unexpected(read.error()));
  if (query.value_decoding == Decoding::kAuto && value)
    replace_by_json(*record.value, record.value_schema.emplace(used),
                    read ? Decoded(read->value.value_or("")) : unexpected(read.error()));
}

}  // namespace barnabas::services::scan
