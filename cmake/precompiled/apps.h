// Headers that most files of apps/ include.
#pragma once
#include "apps/server.h"
#include "cmake/precompiled/standard.h"
