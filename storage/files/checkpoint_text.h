// The text format of Kafka's checkpoint files: the version "0", the number of entries, then one entry per
// line.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "common/topic_partition.h"
#include "storage/files/storage_error.h"

namespace barnabas::storage {

// Returns the entry lines, split at white space. An empty text has no entries. A wrong version or count fails
// with kInvalidFile.
StorageResult<std::vector<std::vector<std::string_view>>> parse_checkpoint(std::string_view text);

using OffsetMap = std::unordered_map<TopicPartition, std::int64_t>;

// Lines of "topic partition offset".
StorageResult<OffsetMap> parse_offsets(std::string_view text);
std::string offsets_text(const OffsetMap& offsets);

}  // namespace barnabas::storage
