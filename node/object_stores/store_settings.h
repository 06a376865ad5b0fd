// Reads the settings of the object store: barnabas.remote.*, or rsm.config.* of Aiven's plugin for Kafka.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "common/result.h"
#include "node/object_stores/s3_store.h"
#include "storage/files/file_system.h"

namespace barnabas::node {

struct StoreSettings {
  std::string folder;  // empty: the store is the bucket
  S3Bucket bucket;
  std::string prefix;
  std::vector<std::string> without_effect;  // keys that only tune the plugin
};

// See open_object_store(). An empty value counts as not set.
Result<StoreSettings, std::string> read_store_settings(const std::map<std::string, std::string>& settings,
                                                       storage::FileSystem& files,
                                                       const security::aws::Surroundings& around);

}  // namespace barnabas::node
