// The dependencies of the configuration handlers.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <vector>

#include "broker/configs/live_configs.h"
#include "broker/metadata_cache.h"
#include "controller/commands.h"
#include "dispatch/request_context.h"

namespace barnabas::broker {

// Shared by all threads. The referenced objects must outlive the requests.
struct ConfigService {
  using Altered = std::move_only_function<void(std::vector<controller::AlteredResource>)>;
  // Controller::alter_configs, or a replacement in tests. The connection is that of the client who asks.
  using Alter =
      std::function<void(const dispatch::ClientConnection&, controller::AlterConfigsCommand, Altered)>;

  const MetadataCache& metadata;
  const LiveConfigs& configs;
  std::int32_t broker_id = -1;  // of this node, which may be only a controller
  Alter alter;
  // On a controller: brokers forward changes here that they have checked against their own settings.
  bool alters_every_broker = false;
  // Maximum size in memory of one DescribeConfigs response, enough for 10,000 topics without documentation.
  std::size_t described_bytes_max = 128 << 20;
};

}  // namespace barnabas::broker
