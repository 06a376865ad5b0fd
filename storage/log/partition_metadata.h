// partition.metadata: the topic id of a partition directory. Kafka takes a directory without this file out of
// service.
#pragma once

#include <string>
#include <string_view>

#include "common/uuid.h"
#include "storage/files/storage_error.h"

namespace barnabas::storage {

inline constexpr std::string_view kPartitionMetadataName = "partition.metadata";
inline constexpr std::string_view kOriginalName = "barnabas.original";  // see LogTiering::mark_original
// Marks a log that was created while another directory, which may have an older copy, was away. It has the id
// of the log's directory. It is blank in version 1, and may be so after a power loss.
inline constexpr std::string_view kSuccessorName = "barnabas.successor";

std::string partition_metadata_text(const Uuid& topic_id);
// Fails with kInvalidFile for an unknown format, a negative version or the zero id.
StorageResult<Uuid> parse_partition_metadata(std::string_view text);

}  // namespace barnabas::storage
