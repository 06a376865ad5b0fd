// Headers that most files of broker/ include.
#pragma once
#include "api/reply.h"
#include "broker/access.h"
#include "broker/configs/config_layers.h"
#include "broker/metadata_cache.h"
#include "broker/partition/partition_manager.h"
#include "cmake/precompiled/standard.h"
#include "common/logging.h"
#include "controller/commands.h"
#include "coordinators/groups/group_coordinator.h"
#include "coordinators/runtime/coordinator_log.h"
#include "coordinators/share/persister.h"
#include "protocol/wire/reader.h"
