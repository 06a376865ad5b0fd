// Headers that most tests of storage/ include.
#pragma once
#include "cmake/precompiled/tests.h"
#include "storage/tests/support.h"
