// How a start reads the logs of a log directory. `barnabas storage check` follows the same rules.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "storage/files/checkpoint_text.h"
#include "storage/log/inventory.h"
#include "storage/log/log.h"

namespace barnabas::storage {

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

// Corrects `options` by the inventory, which has a checksum and changes before the log does. Returns the
// offset below which no record can have been lost in a crash.
std::int64_t apply_inventory(LogOpenOptions& options, const std::optional<Inventory>& inventory);

// The offset that the log had reached at a clean stop; otherwise 0. If the whole directory is an old copy,
// the checkpoints are the only witnesses. One alone may be damaged itself.
std::int64_t checkpointed_end(const LogOpenOptions& options);

}  // namespace barnabas::storage
