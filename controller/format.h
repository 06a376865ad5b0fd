// Formats empty log directories for a new cluster, as kafka-storage format does.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "common/random.h"
#include "controller/image/metadata_image.h"
#include "controller/metadata_error.h"
#include "controller/quorum/voter_set.h"
#include "controller/record.h"
#include "storage/files/file_system.h"

namespace barnabas::controller {

// Returns the cluster id from the first meta.properties that has one, else `wanted`, else a random id.
// Fails if the id found differs from `wanted`, or if no id is known and a meta.properties cannot be read. The
// LogManager gets the result; it checks the other directories and takes unreadable ones offline.
MetadataResult<std::string> choose_cluster_id(storage::FileSystem& files,
                                              const std::vector<std::string>& directories,
                                              const std::string& wanted, Random& random);

// Depends only on the ids and addresses of the voters, so that all of them get the same result.
std::uint64_t fingerprint_of(const std::vector<Voter>& voters);

// An empty file in the metadata directory of a controller that adds itself to the voters, until it is one.
inline constexpr std::string_view kJoiningFile = "barnabas.joining";

// Records that describe partitions which are in the log directories before the metadata log begins. The file
// is in the metadata directory. The controller adds them to its first records, and then deletes the file.
inline constexpr std::string_view kImportFile = "barnabas.import";
MetadataResult<void> write_import(storage::FileSystem& files, const std::string& metadata_directory,
                                  const MetadataRecords& records);

// The level that a new cluster with these FormatRequest::features gets.
std::int16_t metadata_version_of(const FeatureLevels& features);

struct FormatRequest {
  std::vector<std::string> directories;  // log.dirs and metadata.log.dir
  std::string metadata_directory;
  // The voters that the metadata log begins with (KIP-853). None if controller.quorum.voters names them, or
  // if this node follows a quorum that exists.
  VoterSet voters;
  bool follows_others = false;  // the metadata comes from other controllers
  std::int64_t now_ms = 0;
  MetadataRecords initial_records = {};  // of a new cluster, besides its feature levels
  FeatureLevels features = {};  // of a new cluster, where they differ from those of format_features()
};

// Whether the metadata directory has been formatted completely, or holds metadata. The error is a message.
MetadataResult<bool> is_formatted(storage::FileSystem& files, const std::string& metadata_directory);

// Writes the missing files: the 0-0 snapshot with the voters, if there are any, then
// bootstrap.checkpoint in every directory, last in the metadata directory. That last file marks a complete
// format, so later calls do nothing. A metadata log with data is not changed. The LogManager writes
// meta.properties.
//
// Fails if the metadata log is in another directory, or is missing while directories hold partition data: a
// new, empty metadata log would not know those partitions, unless it follows others or there is kImportFile.
// Checked at every start.
MetadataResult<void> format_directories(storage::FileSystem& files, const FormatRequest& request);

}  // namespace barnabas::controller
