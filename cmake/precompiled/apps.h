// Headers that most files of apps/ include.
#pragma once
#include "cmake/precompiled/standard.h"
#include "node/server.h"
