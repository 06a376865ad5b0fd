// How a start and `barnabas storage check` read the names and checkpoints of a log directory.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "storage/files/checkpoint_text.h"
#include "storage/log/inventory.h"
#include "storage/log/log.h"

namespace barnabas::storage {

inline constexpr std::string_view kMetadataLog = "__cluster_metadata-0";

// The partition of a directory "topic-7" or "topic-7.<id>-future". The last dash separates the two parts.
std::optional<TopicPartition> partition_of_directory(std::string_view name);
// Whether a folder with such a name is something else: the log directory of another node, or a folder with
// entries of which none is a partition's. False if it cannot be read.
bool is_foreign_folder(FileSystem& files, const std::string& path);
// Whether this is the name of a deleted partition's directory: "topic-7.<id>-delete".
bool is_deleted_partition(std::string_view name);

// The checkpoint files of a log directory.
struct Checkpoints {
  OffsetMap recovery_points, log_starts, high_watermarks, cleaned_offsets = {};

  LogOpenOptions options_of(const TopicPartition& partition, bool is_clean) const;
};

// Whether the inventory has these aborted transactions for a segment; nullopt if it does not list the
// segment.
std::optional<bool> lists_aborts(const std::optional<Inventory>& inventory, std::int64_t base_offset,
                                 std::span<const AbortedEntry> aborted);

// The damage of a log that had gone beyond `end` at a clean stop. If the whole directory is an old copy, the
// checkpoints are the only witnesses. One alone may be damaged itself.
std::optional<Damage> find_lost_end(const LogOpenOptions& options, std::int64_t end);

}  // namespace barnabas::storage
