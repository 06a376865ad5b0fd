// Headers that most tests of proxy/ include.
#pragma once
#include "client/tests/support.h"
#include "cmake/precompiled/tests.h"
#include "network/tests/support.h"
#include "proxy/proxy.h"
