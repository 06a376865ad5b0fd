// Headers that most files of proxy/http/ include.
#pragma once
#include "cmake/precompiled/standard.h"
#include "proxy/proxy.h"
