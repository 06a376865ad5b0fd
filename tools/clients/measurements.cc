#include "tools/clients/measurements.h"

#include <algorithm>

#include "tools/framework/print.h"

namespace barnabas::tools {

void print_measurements(const client::Measurements& measured, std::string_view group,
                        std::string_view client_id) {
  const double seconds =
      std::chrono::duration<double>(std::chrono::steady_clock::now() - measured.began).count();
  std::map<std::string, double> values;
  std::size_t width = 0;
  const auto add = [&](std::string_view name, std::string_view end, double value) {
    const std::string full = concat(group, ":", name, end, ":{client-id=", client_id, "}");
    width = std::max(width, width_of(full));
    values[full] = value;
  };
  for (const auto& [name, total] : measured.totals) {
    add(name, "-total", static_cast<double>(total));
    add(name, "-rate", static_cast<double>(total) / seconds);
  }
  for (const auto& [name, samples] : measured.samples) {
    add(name, "-avg", samples.sum / samples.count);
    add(name, "-max", samples.largest);
  }
  print_line("\n", padded("Metric Name", width), "   Value");
  for (const auto& [name, value] : values) print_line(padded(name, width), " : ", decimal(value, 3));
}

}  // namespace barnabas::tools
