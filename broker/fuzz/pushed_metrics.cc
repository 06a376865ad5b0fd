// Fuzzes the metrics that clients push. Whatever they contain, /metrics must stay well-formed and limited.
#include <cstddef>
#include <cstdint>
#include <set>

#include "broker/telemetry/pushed_metrics.h"
#include "common/encoding/text_encoding.h"
#include "common/strings/text.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace barnabas;  // NOLINT: one short program
  constexpr std::size_t kMaxSeries = 8;
  const ManualClock clock;
  broker::PushedMetrics pushed(kMaxSeries, clock);
  const std::string all[] = {""};
  for (const char* instance : {"a", "a", "b"}) pushed.take({instance, "fuzzer", all, 1000}, {data, size});
  MetricsWriter writer;
  pushed.write(writer);
  const std::string text = writer.text();
  if (!is_utf8(text)) __builtin_trap();
  std::set<std::string> series;
  for (const std::string& line : split(text, '\n')) {
    if (line.empty() || line.starts_with("# ") || line.starts_with("kafka_server_client_metrics_dropped"))
      continue;
    if (!line.starts_with("kafka_client_") || !series.insert(line.substr(0, line.rfind(' '))).second)
      __builtin_trap();
  }
  if (series.size() > kMaxSeries) __builtin_trap();
  return 0;
}
