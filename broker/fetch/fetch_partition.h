// One partition of a fetch, as requested or as stored in a fetch session.
#pragma once

#include <compare>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "common/uuid.h"
#include "protocol/error_code.h"

namespace barnabas::broker {

class Partition;

// The topic of a fetch: identified by id from version 13 on, by name before; the other field can be empty.
// Immutable and shared by all partitions of the topic in a request, so that a long name is stored only once.
class FetchTopic {
 public:
  FetchTopic() = default;  // only for later assignment
  FetchTopic(const Uuid& id, std::string name)
      : named_(std::make_shared<const Named>(Named{
            id, id.is_zero() ? std::hash<std::string>()(name) : std::hash<Uuid>()(id), std::move(name)})) {}

  const Uuid& id() const { return named_->id; }
  const std::string& name() const { return named_->name; }
  std::size_t hash() const { return named_->hash; }

  bool operator==(const FetchTopic& other) const { return (*this <=> other) == 0; }
  // An arbitrary but consistent total order.
  std::strong_ordering operator<=>(const FetchTopic& other) const {
    if (named_ == other.named_) return std::strong_ordering::equal;
    if (hash() != other.hash()) return hash() <=> other.hash();
    const auto by_id = id() <=> other.id();
    return by_id != 0 ? by_id : name() <=> other.name();
  }

 private:
  struct Named {
    Uuid id;
    std::size_t hash = 0;
    std::string name;
  };
  std::shared_ptr<const Named> named_;
};

struct FetchKey {
  FetchTopic topic;
  std::int32_t partition = 0;
  auto operator<=>(const FetchKey&) const = default;
};

struct FetchPartition {
  FetchKey key;
  std::int64_t fetch_offset = 0;
  std::int32_t max_bytes = 0;
  std::int32_t current_leader_epoch = -1;                    // -1: not checked
  std::int32_t last_fetched_epoch = -1;                      // -1: no truncation detection (KIP-595)
  std::int64_t log_start_offset = -1;                        // of a follower
  protocol::ErrorCode refusal = protocol::ErrorCode::kNone;  // why the client may not read it
  std::shared_ptr<Partition> replica = {};  // spares its look-up unless it is retired; a session stores none
};

}  // namespace barnabas::broker
