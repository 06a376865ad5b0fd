// The bytes of a backup's documents: a version (int16), the fields, and a CRC-32C of both. Since version 2,
// the fields are compressed with zlib, and follow their size (uint32). Numbers are big-endian. A text, list
// or map begins with its count (uint32). A struct lists its fields in fields(), and any change of such a list
// needs a new version.
#pragma once

#include <bit>
#include <map>
#include <optional>
#include <tuple>
#include <vector>

#include "common/uuid.h"
#include "storage/remote/whole_objects.h"

namespace barnabas::storage::backup_codec {

inline constexpr std::size_t kMaxDocumentBytes = 256 << 20;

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
    out.insert(out.end(), value.bytes.begin(), value.bytes.end());
  } else if constexpr (std::is_same_v<T, Buffer>) {
    put(out, static_cast<std::uint32_t>(value.size()));
    out.insert(out.end(), value.begin(), value.end());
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
        typename T::value_type item{};
        if (!take(in, item)) return false;
        value.insert(value.end(), std::move(item));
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

template <class T>
Buffer fields_of(const T& value) {
  Buffer out;
  put(out, value);
  return out;
}

// `name` is for messages.
template <class T>
StoreResult<T> from_fields(const StoreResult<Buffer>& fields, const std::string& name) {
  if (!fields) return std::unexpected(fields.error());
  ByteView in(*fields);
  T value;
  if (!take(in, value) || !in.empty()) return corrupt(name + " has other fields than its version");
  return value;
}

Buffer seal(ByteView fields);
// These return the fields, after a check of the checksum and the version.
StoreResult<Buffer> unseal(ByteView document, const std::string& name);
StoreResult<Buffer> get_fields(ObjectStore& store, const std::string& key);
StoreResult<void> put_fields(ObjectStore& store, const std::string& key, ByteView fields);
// For an object of unknown size, up to kMaxDocumentBytes.
StoreResult<Buffer> get_whole(ObjectStore& store, const std::string& key);

template <class Document>
StoreResult<Document> load(ObjectStore& store, const std::string& key) {
  return from_fields<Document>(get_fields(store, key), key);
}

}  // namespace barnabas::storage::backup_codec
