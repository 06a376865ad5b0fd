// The quota for created and deleted partitions: controller_mutation_rate (KIP-599).
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>

#include "controller/api_error.h"
#include "dispatch/quotas.h"
#include "dispatch/request_context.h"
#include "protocol/error_code.h"

namespace barnabas::broker {

// For one request, during its handler's call.
class PartitionQuota {
 public:
  // Requests before `first_strict_version` do not know THROTTLING_QUOTA_EXCEEDED. They may do everything, and
  // the client waits afterwards.
  PartitionQuota(const dispatch::RequestContext& context, std::int16_t first_strict_version)
      : context_(context), refuses_(context.api_version >= first_strict_version) {}

  // Counts partitions. False: the client must wait before it may create or delete them; respond with error().
  bool permits(std::int64_t partitions) {
    if (context_.quotas == nullptr || partitions <= 0) return true;
    const auto wait = context_.quotas->change_partitions(context_, static_cast<double>(partitions), refuses_);
    wait_ = std::max(wait_, wait);
    return !refuses_ || wait.count() == 0;
  }
  static controller::ApiError error() {
    return {protocol::ErrorCode::kThrottlingQuotaExceeded, "The throttling quota has been exceeded."};
  }
  // For the response.
  std::int32_t throttle_time_ms() const { return static_cast<std::int32_t>(wait_.count()); }

 private:
  const dispatch::RequestContext& context_;
  const bool refuses_;
  std::chrono::milliseconds wait_{0};
};

}  // namespace barnabas::broker
