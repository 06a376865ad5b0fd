// Compares the replicas in the log directories with the metadata, at the start of a broker.
#pragma once

#include "controller/image/metadata_image.h"
#include "storage/directories/log_manager.h"

namespace barnabas::broker {

// Whether the directories hold partitions, while the metadata knows neither the broker nor any of their
// topics. Covers directories without a controller::HistoryFile, and marks that a snapshot has replaced.
bool is_of_other_history(const controller::MetadataImage& image, std::int32_t broker,
                         storage::FileSystem& files, const std::vector<std::string>& directories);

// Whether the broker has a log for each replica that the controller takes for complete.
bool has_complete_replicas(const controller::MetadataImage& image, std::int32_t broker,
                           const storage::LogManager& logs);

}  // namespace barnabas::broker
