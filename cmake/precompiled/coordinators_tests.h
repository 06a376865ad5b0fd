// Headers that most tests of coordinators/ include.
#pragma once
#include "cmake/precompiled/tests.h"
#include "coordinators/groups/group_shard.h"
#include "coordinators/tests/support/core_harness.h"
