// Headers that most files of node/ include.
#pragma once
#include "cmake/precompiled/standard.h"
#include "node/node.h"
