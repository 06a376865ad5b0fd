#include "node/zookeeper/kafka_directories.h"

#include <memory>
#include <optional>
#include <utility>

#include "common/contains.h"
#include "common/random.h"
#include "common/settings/properties.h"
#include "common/strings/text.h"
#include "controller/format.h"
#include "controller/log/metadata_log.h"
#include "storage/directories/log_directory.h"
#include "storage/log/batch_scanner.h"
#include "storage/log/leader_epoch_cache.h"
#include "storage/log/partition_metadata.h"
#include "storage/log/sound_batches.h"
#include "storage/recovery/stored_logs.h"

namespace barnabas::node {
namespace {

// What the files of a partition's folder show.
struct KafkaFolder {
  bool has_records = false;
  std::string old_segment;  // has a message of magic 0 or 1
  std::optional<Uuid> topic_id;
  std::int32_t leader_epoch = -1;
};

// A lower message.format.version puts such messages behind newer batches, so this reads all headers.
storage::IoResult<bool> has_old_messages(storage::File& file, std::int64_t size) {
  constexpr std::size_t kWindowBytes = 64 << 10;
  storage::BatchScanner scanner(file, 0, size, storage::BatchScanner::Depth::kHeaders, kWindowBytes);
  auto outcome = scanner.next();
  while (outcome == storage::ScanOutcome::kBatch) outcome = scanner.next();
  if (!outcome) return unexpected(outcome.error());
  if (*outcome != storage::ScanOutcome::kLegacy) return false;
  return storage::is_message_set(file, scanner.position(), size);
}

// The start of the log deals with damaged files.
storage::IoResult<KafkaFolder> examine_folder(storage::FileSystem& files, const std::string& path) {
  const auto entries = files.list(path);
  if (!entries) return unexpected(entries.error());
  KafkaFolder folder;
  for (const storage::DirectoryEntry& entry : *entries) {
    const std::string name = storage::join_path(path, entry.name);
    if (entry.name.ends_with(".log")) {
      const auto file = files.open(name, storage::OpenMode::kRead);
      const auto size = file ? (*file)->size() : unexpected(file.error());
      const auto is_old = size ? has_old_messages(**file, *size) : unexpected(size.error());
      if (!is_old) return unexpected(is_old.error());
      folder.has_records |= *size > 0;
      if (*is_old) folder.old_segment = name;
    } else if (entry.name == storage::kPartitionMetadataName || entry.name == "leader-epoch-checkpoint") {
      const auto content = storage::read_file(files, name);
      if (!content) return unexpected(content.error());
      if (entry.name == storage::kPartitionMetadataName) {
        if (const auto id = storage::parse_partition_metadata(as_text(*content))) folder.topic_id = *id;
      } else if (const auto epochs = storage::LeaderEpochCache::parse(as_text(*content))) {
        folder.leader_epoch = epochs->latest().value_or(storage::EpochEntry{-1, 0}).epoch;
      }
    }
  }
  return folder;
}

}  // namespace

Result<void, std::string> KafkaDirectories::check() {
  for (const std::string& path : paths_)
    if (auto checked = check_identity(path); !checked) return checked;
  for (const std::string& path : paths_) {
    const auto entries = files_.list(path);
    if (!entries && entries.error().is_not_found()) continue;
    if (!entries) return unexpected(entries.error().to_string());
    for (const storage::DirectoryEntry& entry : *entries)
      if (auto checked = check_folder(storage::join_path(path, entry.name), entry); !checked) return checked;
  }
  return check_complete();
}

Result<void, std::string> KafkaDirectories::check_identity(const std::string& path) {
  for (const std::string_view name :
       {controller::kMetadataPartitionDirectory, std::string_view("bootstrap.checkpoint")})
    if (storage::exists(files_, storage::join_path(path, name)))
      return unexpected(concat(path, " also has ", name, ", which belongs to a cluster with KRaft. ",
                               "Move it away if the metadata in ZooKeeper is the current one"));
  auto content = storage::read_file(files_, storage::join_path(path, "meta.properties"));
  if (!content && content.error().is_not_found()) {
    if (!storage::exists(files_, storage::join_path(path, kFileOfUsedDirectory))) return {};
    const std::string text =
        concat("version=0\nbroker.id=", node_id_, "\ncluster.id=", metadata_.cluster_id, "\n");
    content = Buffer(text.begin(), text.end());
    unnamed_.push_back(path);
  }
  if (!content) return unexpected(content.error().to_string());
  const Properties properties = parse_properties(as_text(*content));
  // Kafka writes it since version 2.4.
  if (const std::string* id = find_property(properties, "cluster.id"); id && *id != metadata_.cluster_id)
    return unexpected(concat(path, " belongs to cluster ", *id, ", but ZooKeeper has cluster ",
                             metadata_.cluster_id, ". Check zookeeper.connect and ZooKeeper's volume"));
  const std::string* id = find_property(properties, "broker.id");
  if (id != nullptr)
    identities_[path] = std::move(*content);
  else
    id = find_property(properties, "node.id");
  if (id == nullptr || parse_number<std::int32_t>(trim(*id)) != node_id_)
    return unexpected(concat(path, " belongs to broker ", id ? *id : "none", ", not to ", node_id_,
                             id ? ". If it is this broker's directory, set broker.id to the stored id. "
                                  "Otherwise mount this broker's own volume"
                                : ". Restore its meta.properties from a backup"));
  return {};
}

Result<void, std::string> KafkaDirectories::check_folder(const std::string& folder,
                                                         const storage::DirectoryEntry& entry) {
  const auto name = entry.is_directory ? storage::partition_of_directory(entry.name) : std::nullopt;
  if (!name || storage::is_foreign_folder(files_, folder)) return {};
  if (const auto [other, is_new] = folders_.emplace(entry.name, folder); !is_new)
    return unexpected(concat("Both ", other->second, " and ", folder, " exist. Move one of them away"));
  const auto found = examine_folder(files_, folder);
  if (!found) return unexpected(found.error().to_string());
  const auto topic = metadata_.image->topic(name->topic);
  // Without an id, the folder would pass for one of a later topic with its name.
  if (!found->topic_id)
    missing_ids_[folder] = topic ? topic->id : derived_topic_id(metadata_.cluster_id, name->topic);
  if (!found->has_records || metadata_.deleted_topics.contains(name->topic)) return {};
  const controller::PartitionImage* partition = topic ? topic->partition(name->partition) : nullptr;
  if (partition == nullptr)
    return unexpected(concat(folder, " has records, but ZooKeeper does not know that partition. ",
                             "Check ZooKeeper's volume, or move the folder away"));
  if (!partition->has_replica(node_id_)) return {};
  if (found->topic_id && *found->topic_id != topic->id)
    return unexpected(concat(folder, " has the topic id ", *found->topic_id,
                             ", which ZooKeeper does not have ",
                             "for that topic. Move the folder away, or delete its partition.metadata if it ",
                             "belongs to the current topic"));
  if (found->leader_epoch >= partition->leader_epoch)
    return unexpected(concat(folder, " has leader epoch ", found->leader_epoch,
                             ", which ZooKeeper does not know. ZooKeeper's data is older than the records. "
                             "Start ZooKeeper with its latest volume"));
  if (!found->old_segment.empty())
    return unexpected(concat(found->old_segment, " has records in the format of Kafka before 0.11. ",
                             "Copy that topic with Apache Kafka, or let these records expire"));
  return {};
}

Result<void, std::string> KafkaDirectories::check_complete() const {
  std::string missing;
  metadata_.image->for_each_topic([&](const auto& topic) {
    for (std::int32_t number = 0; number < topic->partition_count(); ++number) {
      const controller::PartitionImage& partition = *topic->partition(number);
      if (partition.partition_epoch == kNeverLed || !contains(partition.last_known_elr, node_id_)) continue;
      if (std::string name = concat(topic->name, "-", number); !folders_.contains(name))
        missing = std::move(name);
    }
  });
  if (missing.empty()) return {};
  return unexpected(concat("Broker ", node_id_, " was an in-sync replica of ", missing,
                           ", but no log directory has that folder. Check log.dirs and the volumes, or ",
                           "create an empty folder of that name if the records are lost"));
}

Result<void, std::string> KafkaDirectories::convert(const std::string& metadata_directory, bool founds) {
  std::vector<std::unique_ptr<storage::LogDirectory>> locked;
  for (const std::string& path : paths_) {
    locked.push_back(std::make_unique<storage::LogDirectory>(files_, path));
    if (const auto opened = locked.back()->open(); !opened) return unexpected(opened.error().message);
  }
  // Kafka would write these files again, too. A start after a crash then knows whose directories they are.
  for (const std::string& path : unnamed_)
    if (const auto done =
            storage::replace_file(files_, storage::join_path(path, "meta.properties"), identities_[path]);
        !done)
      return unexpected(done.error().to_string());
  // An interrupted import may have left the file.
  const auto removed = files_.remove_file(storage::join_path(metadata_directory, controller::kImportFile));
  if (!removed && !removed.error().is_not_found()) return unexpected(removed.error().to_string());
  if (founds)
    if (auto done = controller::write_import(files_, metadata_directory, metadata_.records); !done)
      return unexpected(std::move(done.error().message));
  std::map<std::string, Buffer> written;
  for (const auto& [folder, id] : missing_ids_) {
    const std::string text = storage::partition_metadata_text(id);
    written[storage::join_path(folder, storage::kPartitionMetadataName)].assign(text.begin(), text.end());
  }
  for (const auto& [path, content] : identities_)
    written[storage::join_path(path, kKafkaIdentityFile)] = content;
  for (const auto& [path, content] : written)
    if (const auto done = storage::replace_file(files_, path, content); !done)
      return unexpected(done.error().to_string());
  const auto random = system_random();
  for (const auto& directory : locked) {
    if (!identities_.contains(directory->path())) continue;
    const auto done = directory->complete_identity(std::nullopt, metadata_.cluster_id, node_id_, *random);
    if (!done) return unexpected(done.error().message);
  }
  return {};
}

}  // namespace barnabas::node
