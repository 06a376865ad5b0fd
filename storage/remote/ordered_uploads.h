// Runs uploads side by side, and lets them finish in their order.
#pragma once

#include <cstddef>
#include <functional>

#include "common/function_ref.h"
#include "common/scheduler.h"

namespace barnabas::storage {

// Waits for the earlier uploads. False if one of them has failed.
using UploadTurn = FunctionRef<bool()>;
// May run the task on another thread at any later time, or never.
using OfferTask = std::function<void(Task)>;

// Calls `upload` for number 0 on this thread, and for the following ones below `count` on threads that take
// an offer meanwhile. So it never waits for a free thread. Returns the number of uploads before the first one
// that has failed or not begun.
std::size_t upload_in_order(std::size_t count, const OfferTask& offer,
                            FunctionRef<bool(std::size_t, UploadTurn)> upload);

}  // namespace barnabas::storage
