// The voters of the metadata log's quorum.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "common/uuid.h"
#include "controller/image/registration.h"

namespace barnabas::controller {

// A node of the quorum: its id and, with kraft.version 1, the id of its metadata directory (zero: unknown).
struct ReplicaKey {
  std::int32_t id = -1;
  Uuid directory_id;
  auto operator<=>(const ReplicaKey&) const = default;
};

struct VoterEndpoint {
  std::string listener;
  std::string host;
  std::uint16_t port = 0;
  bool operator==(const VoterEndpoint&) const = default;
};

struct Voter {
  ReplicaKey key;
  std::vector<VoterEndpoint> endpoints;
  VersionRange kraft_version{0, 1};
  bool operator==(const Voter&) const = default;
};

// An immutable value.
class VoterSet {
 public:
  VoterSet() = default;
  explicit VoterSet(std::vector<Voter> voters) : voters_(std::move(voters)) {}

  const std::vector<Voter>& voters() const { return voters_; }
  bool empty() const { return voters_.empty(); }
  std::size_t size() const { return voters_.size(); }
  // Compares directory ids only if both keys have one.
  bool contains(const ReplicaKey& key) const;
  bool is_only(const ReplicaKey& key) const { return size() == 1 && contains(key); }
  const Voter* find(std::int32_t id) const;  // null if there is none
  // Copies. with() replaces the voter that has the same id.
  VoterSet with(Voter voter) const;
  VoterSet without(std::int32_t id) const;
  std::size_t majority() const { return voters_.size() / 2 + 1; }
  std::string ids() const;  // such as "1, 2, 3"
  bool operator==(const VoterSet&) const = default;

 private:
  std::vector<Voter> voters_;
};

}  // namespace barnabas::controller
