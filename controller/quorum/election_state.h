// The file quorum-state: the durable election state of a node.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "controller/metadata_error.h"
#include "controller/quorum/voter_set.h"

namespace barnabas::controller {

struct ElectionState {
  std::int32_t epoch = 0;
  std::optional<std::int32_t> leader_id;
  std::optional<ReplicaKey> voted;  // in this epoch
  // The node began without data, and does not have all committed records yet. Stored as "catchingUp", a key
  // that Apache Kafka ignores.
  bool is_catching_up = false;
  bool operator==(const ElectionState&) const = default;
};

// Kafka's JSON, on one line without a newline. kraft.version 0 uses data_version 0, which lists the voters
// and has no directory ids; kraft.version 1 uses data_version 1.
std::string election_state_text(const ElectionState& state, std::int16_t kraft_version,
                                const VoterSet& voters);
// A voted directory id without a voted node id is an error.
MetadataResult<ElectionState> parse_election_state(std::string_view text);

}  // namespace barnabas::controller
