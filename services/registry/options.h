// The settings of a registry.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "common/settings/properties.h"

#include "common/resources/memory_shares.h"
#include "security/authorizer.h"

namespace barnabas::registry {

inline constexpr std::string_view kLevels =
    "NONE, BACKWARD, BACKWARD_TRANSITIVE, FORWARD, FORWARD_TRANSITIVE, FULL, FULL_TRANSITIVE";

// Names in comments are those of Confluent's registry.
struct Options {
  std::string topic = "_schemas";            // kafkastore.topic
  std::int16_t replication_factor = 3;       // kafkastore.topic.replication.factor; fewer with fewer brokers
  std::int16_t awaited_brokers = 1;          // the creation of the topic waits for them, for up to 20 s
  std::string compatibility = "BACKWARD";    // schema.compatibility.level; one of kLevels
  bool modes_change = true;                  // mode.mutability
  bool validates_fields = false;             // schema.validate.fields
  std::string group_id = "schema-registry";  // schema.registry.group.id; only shown
  const security::Authorizer* authorizer = nullptr;  // null: every user may do everything
  Properties topic_configs = {};                     // kafkastore.topic.config.*, for the topic's creation
  // Of State::bytes(). Requests cannot go beyond it, but the topic is always read whole.
  std::int64_t most_state_bytes = shares::kRegistryState.bytes();
};

}  // namespace barnabas::registry
