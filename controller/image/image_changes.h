// The ids and names of what changed between two images. Callers look up the values in the images.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "common/uuid.h"
#include "controller/image/metadata_image.h"

namespace barnabas::controller {

struct TopicChange {
  std::string name;
  bool created = false;
  bool deleted = false;               // with `created`: the topic exists in neither image
  std::set<std::int32_t> partitions;  // new or changed; all partitions if created
};

// Contains every change, and may also list entries that are equal in both images.
struct ImageChanges {
  std::map<Uuid, TopicChange> topics;
  std::set<std::int32_t> brokers;
  std::set<std::int32_t> controllers;
  std::set<ConfigResource> configs;
  std::set<QuotaEntity> quotas;
  std::set<ScramKey> scram_credentials;
  std::set<std::string> delegation_tokens;
  std::set<Uuid> acls;
  bool features = false;
  bool producer_ids = false;

  bool empty() const;
  // Adds the changes of `later`, which follow these.
  void merge(const ImageChanges& later);
};

// The changes from an empty image to `image`.
ImageChanges all_of(const MetadataImage& image);
// The changes from `before` to `after`, where `after` does not continue the records of `before`: everything
// in one of them.
ImageChanges changes_between(const MetadataImage& before, const MetadataImage& after);

}  // namespace barnabas::controller
