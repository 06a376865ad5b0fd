// A copy of a topic has an id of its own, so it can never change the objects of the original. The id names
// the original and the point, so that a repeated restore knows its topic. The rest of it is random.
#pragma once

#include <algorithm>

#include "common/bytes.h"
#include "common/hashing/digest.h"
#include "common/random.h"
#include "common/uuid.h"

namespace barnabas::node {

inline constexpr std::size_t kCopyHashBytes = 6;

inline Uuid new_copy_id(const Uuid& original, std::int64_t point_ms) {
  Uuid id = Uuid::random(*system_random());
  store_be(&id.bytes[kCopyHashBytes - 2], point_ms);  // Its first two bytes are zero.
  std::copy_n(sha256(original.bytes).begin(), kCopyHashBytes, id.bytes.begin());
  id.bytes[0] &= 0x7f;  // Tools would take a leading '-' for an option.
  return id;
}

inline std::int64_t point_of_copy(const Uuid& id) {
  return load_be<std::int64_t>(&id.bytes[kCopyHashBytes - 2]) & ((std::int64_t{1} << 48) - 1);
}

inline bool is_copy_of(const Uuid& id, const Uuid& original) {
  const auto hash = sha256(original.bytes);
  return id.bytes[0] == (hash[0] & 0x7f) && std::equal(&hash[1], &hash[kCopyHashBytes], &id.bytes[1]);
}

}  // namespace barnabas::node
