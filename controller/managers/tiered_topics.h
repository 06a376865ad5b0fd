// What the controller decides about topics with tiered storage.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "controller/api_error.h"
#include "controller/image/metadata_image.h"

namespace barnabas::controller {

// A setting of a topic, with the value "ID:EPOCH[:PRODUCER[:CLUSTER:TOPIC[:POINT]]]", while `barnabas storage
// restore` brings it back. The topic needs the id that its objects have, and leader epochs above those of its
// records.
inline constexpr std::string_view kRestoredTopic = "barnabas.remote.restore";

struct RestoredTopic {
  struct Source {
    Uuid cluster;               // that has written the backup
    Uuid topic_id;              // A copy has another one.
    std::int64_t point_ms = 0;  // 0 for a backup without points
  };
  Uuid id;
  std::int32_t leader_epoch = 0;
  std::int64_t next_producer_id = 0;  // the records may have all lower ones; 0 without a backup
  std::optional<Source> source = {};  // The leaders wait for it, or for the end of the setting.

  // Nullopt if the setting is missing or invalid.
  static std::optional<RestoredTopic> in(const ConfigMap& configs);
  std::string to_text() const;
};
// Nullopt for the settings of an ordinary new topic.
ApiResult<std::optional<RestoredTopic>> restored_topic(const MetadataImage& image, const ConfigMap& configs);

bool is_tiered(const ConfigMap& configs);
// Tiering may end only together with the remote records (KIP-950).
ApiError check_tiering_change(const ConfigMap& before, const ConfigMap& after);

}  // namespace barnabas::controller
