// Headers that most files of tools/ include.
#pragma once
#include "cmake/precompiled/standard.h"
#include "tools/admin/topics.h"
#include "tools/commands/commands.h"
#include "tools/framework/print.h"
