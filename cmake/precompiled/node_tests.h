// Headers that most tests of node/ include.
#pragma once
#include <nlohmann/json.hpp>

#include "cmake/precompiled/tests.h"
#include "node/tests/running_server.h"
