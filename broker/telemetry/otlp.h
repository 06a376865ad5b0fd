// Decodes the metrics that clients push: OpenTelemetry's message MetricsData, in Protocol Buffers.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "common/bytes.h"
#include "common/function_ref.h"

namespace barnabas::broker {

// One value of a gauge or a sum, the two types of KIP-714. The texts are views into the input, and may hold
// any bytes.
struct OtlpPoint {
  struct Attribute {
    std::string_view key;
    std::string_view text;
    std::optional<std::int64_t> number;  // instead of a text
  };
  // The decoder keeps at most one more, so that an excess can be seen.
  static constexpr std::size_t kMaxAttributes = 16;

  std::string_view name;
  std::vector<Attribute> attributes;  // those with a text or an integer: of the resource, then of the point
  double value = 0;
  bool is_monotonic = false;
  bool is_delta = false;  // the value is the change since the previous push
};

// Calls `take` with each point, and skips other types of metrics. Takes linear time and constant memory.
// Returns false if the input is malformed; `take` may have been called by then.
bool decode_otlp(ByteView metrics_data, FunctionRef<void(const OtlpPoint&)> take);

}  // namespace barnabas::broker
