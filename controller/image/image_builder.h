// Applies metadata records to a copy of an image. All metadata changes happen here.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <unordered_map>

#include "controller/image/image_changes.h"
#include "controller/image/metadata_image.h"
#include "controller/metadata_error.h"
#include "controller/record.h"

namespace barnabas::controller {

using ReplayResult = MetadataResult<void>;

// Starts from an image, applies records in log order, and builds the next image and the list of changes. Not
// thread-safe. A topic is copied once, for its first record, and written back by build(), so that many
// records for one topic do not each copy it. A record that contradicts the state is rejected with a message
// and leaves the builder unchanged.
//
// Rejects the markers of metadata transactions (KIP-868), which MetadataLoader handles.
class ImageBuilder {
 public:
  explicit ImageBuilder(const MetadataImage& base) : next_(base) {}

  ReplayResult apply(const MetadataRecord& record);

  // State that is in no metadata record.
  void set_cluster_id(std::string cluster_id) { next_.cluster_id_ = std::move(cluster_id); }
  void set_controller_id(std::int32_t controller_id) { next_.controller_id_ = controller_id; }
  void set_kraft_version(std::int16_t version);

  const ImageChanges& changes() const { return changes_; }
  // Returns the image as of the record at `offset`. The builder stays usable, and changes() keeps
  // accumulating.
  std::shared_ptr<const MetadataImage> build(std::int64_t offset, std::int32_t epoch,
                                             std::int64_t timestamp_ms);

 private:
  ReplayResult replay(const protocol::RegisterBrokerRecord& record);
  ReplayResult replay(const protocol::UnregisterBrokerRecord& record);
  ReplayResult replay(const protocol::TopicRecord& record);
  ReplayResult replay(const protocol::PartitionRecord& record);
  ReplayResult replay(const protocol::ConfigRecord& record);
  ReplayResult replay(const protocol::PartitionChangeRecord& record);
  ReplayResult replay(const protocol::FenceBrokerRecord& record);
  ReplayResult replay(const protocol::UnfenceBrokerRecord& record);
  ReplayResult replay(const protocol::RemoveTopicRecord& record);
  ReplayResult replay(const protocol::DelegationTokenRecord& record);
  ReplayResult replay(const protocol::UserScramCredentialRecord& record);
  ReplayResult replay(const protocol::FeatureLevelRecord& record);
  ReplayResult replay(const protocol::ClientQuotaRecord& record);
  ReplayResult replay(const protocol::ProducerIdsRecord& record);
  ReplayResult replay(const protocol::BrokerRegistrationChangeRecord& record);
  ReplayResult replay(const protocol::AccessControlEntryRecord& record);
  ReplayResult replay(const protocol::RemoveAccessControlEntryRecord& record);
  ReplayResult replay(const protocol::NoOpRecord& record);
  ReplayResult replay(const protocol::ZkMigrationStateRecord& record);
  ReplayResult replay(const protocol::RemoveUserScramCredentialRecord& record);
  ReplayResult replay(const protocol::BeginTransactionRecord& record);
  ReplayResult replay(const protocol::EndTransactionRecord& record);
  ReplayResult replay(const protocol::AbortTransactionRecord& record);
  ReplayResult replay(const protocol::RemoveDelegationTokenRecord& record);
  ReplayResult replay(const protocol::RegisterControllerRecord& record);
  ReplayResult replay(const protocol::UnregisterControllerRecord& record);
  ReplayResult replay(const protocol::ClearElrRecord& record);

  // Returns a copy of the topic that may be changed until build(); null if the topic does not exist.
  TopicImage* open_topic(const Uuid& id);
  ReplayResult change_fenced(std::int32_t broker, std::int64_t epoch, bool fenced);
  void clear_elr(const Uuid& topic_id);
  void forget_collision(const std::string& name);

  MetadataImage next_;
  ImageChanges changes_;
  std::unordered_map<Uuid, std::shared_ptr<TopicImage>> open_topics_;
};

}  // namespace barnabas::controller
