// Headers that most tests of controller/ include.
#pragma once
#include "cmake/precompiled/tests.h"
#include "controller/tests/harness.h"
#include "controller/tests/support.h"
