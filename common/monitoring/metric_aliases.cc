#include "common/monitoring/metric_aliases.h"

#include <charconv>
#include <cmath>

#include "common/strings/text.h"

namespace barnabas {
namespace {

constexpr double kRateSeconds = 60;

// Calls `see` with each sample, "name{labels} value\n", without its name. The writer adds no timestamps or
// exemplars.
template <class See>
void for_each_sample(const PackedText& all, std::size_t name_size, See see) {
  for (std::size_t index = 0; index < all.piece_count(); ++index) {
    const std::string piece = all.piece(index);
    std::string_view samples = piece;
    while (!samples.empty()) {
      const std::size_t end = samples.find('\n');
      see(samples.substr(name_size, end + 1 - name_size));
      samples.remove_prefix(end + 1);
    }
  }
}

}  // namespace

double MovingRate::update(double total, std::int64_t now_ns) {
  const double seconds = static_cast<double>(now_ns - at_ns_) / 1e9;
  if (seconds < 1) return per_second_.value_or(0);
  const double recent = total > total_ ? (total - total_) / seconds : 0;
  const double weight = per_second_ ? 1 - std::exp(-seconds / kRateSeconds) : 1;
  per_second_ = per_second_.value_or(0) + weight * (recent - per_second_.value_or(0));
  total_ = total;
  at_ns_ = now_ns;
  return *per_second_;
}

void MetricAliases::write(MetricsWriter& writer, std::int64_t now_ns) {
  ++looks_;
  for (const MetricAlias& row : rows_) {
    const auto source = writer.families_.find(row.source);
    if (source == writer.families_.end()) continue;
    const MetricType type = source->second.type;
    PackedText samples;
    for_each_sample(source->second.samples, row.source.size(), [&](std::string_view sample) {
      if (row.rate != 0) return append_rate(row, type, sample, samples.tail(), now_ns);
      const std::size_t at = sample.find(row.from);
      if (at == std::string_view::npos) return;
      std::string& out = samples.tail();
      out.append(row.name).append(sample.substr(0, at)).append(row.to);
      out.append(sample.substr(at + row.from.size()));
    });
    if (samples.empty()) continue;
    if (row.rate == 0) {
      writer.family(row.name, source->second.help, type).samples.append(std::move(samples));
    } else {
      const std::string times = row.rate == 1 ? "" : concat(", times ", row.rate);
      const std::string help =
          concat("Increase of ", row.source, " per second", times, ", averaged over a minute.");
      writer.family(row.name, help, MetricType::kGauge).samples.append(std::move(samples));
    }
  }
  std::erase_if(rates_, [this](const auto& entry) { return entry.second.look != looks_; });
  looked_ns_ = now_ns;
}

void MetricAliases::append_rate(const MetricAlias& row, MetricType source_type, std::string_view sample,
                                std::string& out, std::int64_t now_ns) {
  const std::size_t space = sample.rfind(' ');
  double value = 0;
  std::from_chars(sample.data() + space + 1, sample.data() + sample.size(), value);
  const std::string key = std::string(row.name).append(sample.substr(0, space));
  auto found = rates_.find(key);
  if (found == rates_.end()) {
    // A new counter was 0 at the last write; the earlier value of any other metric is unknown.
    const bool is_counter = source_type == MetricType::kCounter;
    const MovingRate begun(is_counter ? 0 : value, is_counter ? looked_ns_ : now_ns);
    found = rates_.emplace(key, Rate{begun}).first;
  }
  found->second.look = looks_;
  char digits[40];
  const double rate = found->second.rate.update(value, now_ns) * row.rate;
  out.append(key).append(1, ' ');
  out.append(digits, std::to_chars(digits, digits + sizeof digits, rate).ptr).append(1, '\n');
}

}  // namespace barnabas
