// Headers that most tests of apps/ include.
#pragma once
#include "apps/tests/running_server.h"
#include "cmake/precompiled/tests.h"
