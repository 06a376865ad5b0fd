// The changes that kafka-metadata-quorum makes to the voters of the quorum (KIP-853).
#pragma once

#include "common/settings/properties.h"
#include "tools/admin/client.h"
#include "tools/framework/subcommands.h"

namespace barnabas::tools {

// Adds the controller that `settings`, its server.properties, describes.
void add_controller(AdminClient& admin, const CommandLine& line, const Properties& settings);
void remove_controller(AdminClient& admin, const CommandLine& line);

}  // namespace barnabas::tools
