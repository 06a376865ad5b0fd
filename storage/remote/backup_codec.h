// The bytes of a backup's documents: a version (int16), the fields, and a CRC-32C of both. Numbers are
// big-endian. A text, list or map begins with its count (uint32). A struct lists its fields in fields(), and
// any change of such a list needs a new version.
#pragma once

#include <bit>
#include <map>
#include <optional>
#include <tuple>
#include <vector>

#include "common/hashing/crc32c.h"
#include "common/uuid.h"
#include "storage/remote/whole_objects.h"

namespace barnabas::storage::backup_codec {

inline constexpr std::int16_t kVersion = 1;

template <class T>
void put(Buffer& out, const T& value) {
  if constexpr (std::is_same_v<T, bool>) {
    out.push_back(value ? 1 : 0);
  } else if constexpr (std::is_integral_v<T>) {
    out.resize(out.size() + sizeof(T));
    store_be(&out[out.size() - sizeof(T)], value);
  } else if constexpr (std::is_same_v<T, double>) {
    put(out, std::bit_cast<std::int64_t>(value));
  } else if constexpr (std::is_same_v<T, Uuid>) {
    for (const std::uint8_t byte : value.bytes) out.push_back(byte);
  } else if constexpr (requires { value.has_value(); }) {
    put(out, value.has_value());
    if (value) put(out, *value);
  } else if constexpr (requires { value.size(); }) {
    put(out, static_cast<std::uint32_t>(value.size()));
    for (const auto& item : value) put(out, item);
  } else if constexpr (requires { T::fields(value); }) {
    put(out, T::fields(value));
  } else {
    std::apply([&out](const auto&... field) { (put(out, field), ...); }, value);
  }
}

// False if the bytes end early.
template <class T>
bool take(ByteView& in, T& value) {
  if constexpr (std::is_arithmetic_v<T>) {
    if (in.size() < sizeof(T)) return false;
    if constexpr (std::is_same_v<T, double>)
      value = std::bit_cast<double>(load_be<std::int64_t>(in.data()));
    else if constexpr (sizeof(T) == 1)
      value = static_cast<T>(in[0]);
    else
      value = load_be<T>(in.data());
    in = in.subspan(sizeof(T));
    return true;
  } else if constexpr (std::is_same_v<T, Uuid>) {
    for (std::uint8_t& byte : value.bytes)
      if (!take(in, byte)) return false;
    return true;
  } else if constexpr (requires { value.has_value(); }) {
    bool is_present = false;
    return take(in, is_present) && (!is_present || take(in, value.emplace()));
  } else if constexpr (requires { value.size(); }) {
    std::uint32_t count = 0;
    if (!take(in, count)) return false;
    for (; count > 0; --count) {
      if constexpr (requires { typename T::mapped_type; }) {
        typename T::key_type key{};
        if (!take(in, key) || !take(in, value[key])) return false;
      } else {
        value.push_back(typename T::value_type());
        if (!take(in, value.back())) return false;
      }
    }
    return true;
  } else if constexpr (requires { T::fields(value); }) {
    auto fields = T::fields(value);
    return take(in, fields);
  } else {
    return std::apply([&in](auto&... field) { return (take(in, field) && ...); }, value);
  }
}

template <class Document>
Buffer encode(const Document& document) {
  Buffer out;
  put(out, kVersion);
  put(out, document);
  put(out, crc32c(out));
  return out;
}

// Returns the bytes of the fields, after a check of the checksum and the version.
StoreResult<Buffer> get_fields(ObjectStore& store, const std::string& key);

template <class Document>
StoreResult<Document> load(ObjectStore& store, const std::string& key) {
  const auto bytes = get_fields(store, key);
  if (!bytes) return std::unexpected(bytes.error());
  ByteView in(*bytes);
  Document document;
  if (!take(in, document) || !in.empty()) return corrupt(key + " has other fields than its version");
  return document;
}

}  // namespace barnabas::storage::backup_codec
