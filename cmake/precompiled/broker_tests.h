// Headers that most tests of broker/ include.
#pragma once
#include <filesystem>

#include "api/tests/support/call.h"
#include "broker/configs/group_configs.h"
#include "broker/configs/live_configs.h"
#include "broker/handlers/fetch.h"
#include "broker/handlers/produce.h"
#include "broker/options/all_options.h"
#include "broker/telemetry/client_metrics.h"
#include "broker/tests/support/partition_world.h"
#include "cmake/precompiled/tests.h"
#include "common/logging.h"
#include "controller/controller.h"
#include "coordinators/groups/group_coordinator.h"
#include "coordinators/runtime/shard_table.h"
#include "coordinators/share/persister.h"
