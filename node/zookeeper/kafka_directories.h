// The log directories of a broker of Apache Kafka that has run with ZooKeeper.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "common/result.h"
#include "common/uuid.h"
#include "node/zookeeper/kafka_metadata.h"
#include "storage/files/file_system.h"

namespace barnabas::node {

// The copy of Kafka's meta.properties in a directory that has been imported.
inline constexpr std::string_view kKafkaIdentityFile = "meta.properties.zookeeper";
// Shows that a broker has used a directory, even if its owner has deleted meta.properties.
inline constexpr std::string_view kFileOfUsedDirectory = "recovery-point-offset-checkpoint";

// Compares the directories of one broker with ZooKeeper's metadata, and then turns them into those of a
// cluster with KRaft. Each error is a sentence for the operator. For one thread; the arguments outlive it.
class KafkaDirectories {
 public:
  KafkaDirectories(storage::FileSystem& files, const std::vector<std::string>& paths, std::int32_t node_id,
                   const KafkaMetadata& metadata)
      : files_(files), paths_(paths), node_id_(node_id), metadata_(metadata) {}

  // Changes nothing.
  Result<void, std::string> check();
  // Call after check(). A founder leaves the records in `metadata_directory` for its controller. The files
  // meta.properties change last, so a start after a crash either repeats everything or needs nothing more.
  Result<void, std::string> convert(const std::string& metadata_directory, bool founds);

 private:
  Result<void, std::string> check_identity(const std::string& path);
  Result<void, std::string> check_folder(const std::string& folder, const storage::DirectoryEntry& entry);
  Result<void, std::string> check_complete() const;

  storage::FileSystem& files_;
  const std::vector<std::string>& paths_;
  const std::int32_t node_id_;
  const KafkaMetadata& metadata_;
  std::map<std::string, Buffer> identities_;    // Kafka's meta.properties, by directory
  std::vector<std::string> unnamed_;            // used directories without that file
  std::map<std::string, Uuid> missing_ids_;     // by folder without partition.metadata
  std::map<std::string, std::string> folders_;  // paths by name
};

}  // namespace barnabas::node
