// Headers that most files of admin/ include.
#pragma once
#include "admin/routes/call.h"
#include "admin/routes/routes.h"
#include "cmake/precompiled/standard.h"
