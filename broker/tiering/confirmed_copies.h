// Decides which local segments may leave the disk: those whose copies this broker has found in its store.
#pragma once

#include <optional>

#include "broker/tiering/tiering_parts.h"

namespace barnabas::broker {

// For both, the metadata has just been read.

// True if confirm_copies() has nothing to do. Never blocks.
bool are_copies_confirmed(TieringParts& parts, const storage::Log& log);

// Sets LogTiering::copied_end. Returns the first segment after it if the metadata names that segment, and the
// cluster's store has no complete copy of it, and all replicas use that store. Blocks.
std::optional<storage::RemoteSegment> confirm_copies(TieringParts& parts, storage::Log& log);

}  // namespace barnabas::broker
