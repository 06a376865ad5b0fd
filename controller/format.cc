#include "controller/format.h"

#include "common/hashing/xxhash.h"
#include "common/logging.h"
#include "common/settings/properties.h"
#include "common/strings/text.h"
#include "controller/features.h"
#include "controller/log/metadata_log.h"
#include "controller/log/snapshot_file.h"
#include "storage/directories/log_directory.h"

namespace barnabas::controller {

namespace {

const Logger format_logger("controller.Format");
constexpr std::string_view kBootstrap = "bootstrap.checkpoint";

MetadataResult<bool> has_metadata(storage::FileSystem& files, const std::string& directory) {
  const auto entries = files.list(directory);
  if (!entries && entries.error().is_not_found()) return false;
  if (!entries) return error_of(ErrorKind::kIo, entries.error());
  for (const auto& entry : *entries) {
    if (entry.name == "quorum-state") return true;
    const auto id = parse_snapshot_name(entry.name);
    if (id && id->end_offset > 0) return true;
    if (!entry.name.ends_with(".log")) continue;
    const auto info = files.info(storage::join_path(directory, entry.name));
    if (!info) return error_of(ErrorKind::kIo, info.error());
    if (info->size > 0) return true;
  }
  return false;
}

// Whether the directory has held partitions.
MetadataResult<bool> was_in_use(storage::FileSystem& files, const std::string& directory) {
  const auto entries = files.list(directory);
  if (!entries && entries.error().is_not_found()) return false;
  if (!entries) return error_of(ErrorKind::kIo, entries.error());
  for (const auto& entry : *entries) {
    if (entry.name == storage::LogDirectory::kRecoveryPoints) return true;
    // An interrupted first start may have left it.
    if (entry.name == kMetadataPartitionDirectory) continue;
    const std::string path = storage::join_path(directory, entry.name);
    if (entry.is_directory && storage::exists(files, storage::join_path(path, "partition.metadata")))
      return true;
  }
  return false;
}

// Without metadata.log.dir, the first of log.dirs holds the metadata. If its order changes, or a new
// directory is put first, the broker would otherwise start an empty cluster next to the old one's data.
MetadataResult<void> find_misplaced_metadata(storage::FileSystem& files, const FormatRequest& request) {
  for (const std::string& directory : request.directories) {
    const std::string path = storage::join_path(directory, kMetadataPartitionDirectory);
    if (directory != request.metadata_directory && storage::exists(files, path))
      return error_of(ErrorKind::kWrongSettings, "A metadata log lies in the data directory `", path,
                      "` (it belongs in ", request.metadata_directory,
                      "). Restore the earlier log.dirs, in the same order, and metadata.log.dir.");
  }
  return {};
}

MetadataResult<void> find_orphaned_data(storage::FileSystem& files, const FormatRequest& request) {
  for (const std::string& directory : request.directories) {
    const auto used = was_in_use(files, directory);
    if (!used) return unexpected(used.error());
    if (*used)
      return error_of(ErrorKind::kWrongSettings, "There is no metadata log in ", request.metadata_directory,
                      ", but ", directory,
                      " holds partition data. Check that all disks are mounted and that log.dirs and "
                      "metadata.log.dir are unchanged.");
  }
  return {};
}

MetadataResult<void> write(storage::FileSystem& files, const std::string& path, const Buffer& content) {
  if (auto done = storage::replace_file(files, path, content); !done)
    return error_of(ErrorKind::kIo, done.error());
  return {};
}

MetadataResult<Buffer> bootstrap_content(const FormatRequest& request) {
  SnapshotBuilder builder(0, request.now_ms, 0, {}, kFormatMetadataVersion);
  for (MetadataRecord& record : format_features()) {
    auto& feature = std::get<protocol::FeatureLevelRecord>(record);
    if (const auto chosen = request.features.find(feature.name); chosen != request.features.end())
      feature.feature_level = chosen->second;
    if (feature.feature_level > 0) builder.add(record);
  }
  for (const MetadataRecord& record : request.initial_records) builder.add(record);
  return builder.finish();
}

MetadataResult<void> write_voters(storage::FileSystem& files, const FormatRequest& request,
                                  const std::string& directory) {
  if (auto made = storage::make_directories(files, directory); !made)
    return error_of(ErrorKind::kIo, made.error());
  QuorumFacts facts;
  facts.kraft_version = 1;
  facts.voters = request.voters;
  SnapshotBuilder builder(0, request.now_ms, request.now_ms, facts, kFormatMetadataVersion);
  const std::string path = storage::join_path(directory, snapshot_name({0, 0}));
  const auto content = builder.finish();
  if (!content) return unexpected(content.error());
  if (auto done = storage::write_final_file(files, path, *content); !done)
    return error_of(ErrorKind::kIo, done.error());
  return {};
}

}  // namespace

std::uint64_t fingerprint_of(const std::vector<Voter>& voters) {
  std::string text;
  for (const Voter& voter : voters) {
    text += concat(voter.key.id);
    for (const VoterEndpoint& endpoint : voter.endpoints)
      text += concat('@', endpoint.host, ':', endpoint.port);
    text += ',';
  }
  return xxh3_64(as_bytes(text));
}

MetadataResult<std::string> choose_cluster_id(storage::FileSystem& files,
                                              const std::vector<std::string>& directories,
                                              const std::string& wanted, Random& random) {
  std::string unreadable;
  for (const std::string& directory : directories) {
    const std::string path = storage::join_path(directory, "meta.properties");
    const auto bytes = storage::read_file(files, path);
    if (!bytes) {
      if (!bytes.error().is_not_found()) unreadable = bytes.error().to_string();
      continue;
    }
    const Properties properties = parse_properties(as_text(*bytes));
    const std::string* found = find_property(properties, "cluster.id");
    if (!found || found->empty()) continue;
    if (!wanted.empty() && wanted != *found) {
      const std::string* version = find_property(properties, "version");
      const bool has_zookeeper = version == nullptr || *version == "0";
      return error_of(ErrorKind::kWrongSettings, "Invalid cluster.id in: ", path, ". Expected ", wanted,
                      ", but read ", *found,
                      has_zookeeper
                          ? ". The directory belongs to a cluster with ZooKeeper: to import it, set "
                            "zookeeper.connect and no settings of KRaft"
                          : ". The directory belongs to another cluster: start with its id or with "
                            "another directory");
    }
    return *found;
  }
  if (!wanted.empty()) return wanted;
  // The unreadable directory may hold the cluster's id.
  if (!unreadable.empty())
    return error_of(ErrorKind::kIo, "Cannot read the cluster id: ", unreadable,
                    ". Check the directory's mount, owner and disk");
  return Uuid::random(random).to_string();
}

MetadataResult<void> write_import(storage::FileSystem& files, const std::string& metadata_directory,
                                  const MetadataRecords& records) {
  SnapshotBuilder builder(0, 0, 0, {}, kFormatMetadataVersion);
  for (const MetadataRecord& record : records) builder.add(record);
  const auto content = builder.finish();
  if (!content) return unexpected(content.error());
  return write(files, storage::join_path(metadata_directory, kImportFile), *content);
}

std::int16_t metadata_version_of(const FeatureLevels& features) {
  const auto chosen = features.find(kMetadataVersionFeature);
  return chosen == features.end() ? kFormatMetadataVersion : chosen->second;
}

MetadataResult<bool> is_formatted(storage::FileSystem& files, const std::string& metadata_directory) {
  if (storage::exists(files, storage::join_path(metadata_directory, kBootstrap))) return true;
  return has_metadata(files, storage::join_path(metadata_directory, kMetadataPartitionDirectory));
}

MetadataResult<void> format_directories(storage::FileSystem& files, const FormatRequest& request) {
  if (auto placed = find_misplaced_metadata(files, request); !placed) return placed;
  const std::string metadata = storage::join_path(request.metadata_directory, kMetadataPartitionDirectory);
  const auto started = has_metadata(files, metadata);
  if (!started) return unexpected(started.error());
  if (*started) return {};
  if (!request.follows_others &&
      !storage::exists(files, storage::join_path(request.metadata_directory, kImportFile)))
    if (auto unused = find_orphaned_data(files, request); !unused) return unused;
  const std::string last = storage::join_path(request.metadata_directory, kBootstrap);
  if (storage::exists(files, last)) return {};

  if (!request.voters.empty()) {
    if (auto done = write_voters(files, request, metadata); !done) return done;
  }
  const auto bootstrap = bootstrap_content(request);
  if (!bootstrap) return unexpected(bootstrap.error());
  for (const std::string& directory : request.directories) {
    if (auto made = storage::make_directories(files, directory); !made) {
      return error_of(ErrorKind::kIo, made.error());
    }
    const std::string path = storage::join_path(directory, kBootstrap);
    if (path == last || storage::exists(files, path)) continue;
    if (auto done = write(files, path, *bootstrap); !done) return done;
  }
  if (auto done = write(files, last, *bootstrap); !done) return done;
  format_logger.info("Formatted ", request.metadata_directory, " with metadata.version ",
                     metadata_version_name(metadata_version_of(request.features)));
  return {};
}

}  // namespace barnabas::controller
