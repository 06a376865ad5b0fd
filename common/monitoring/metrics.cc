#include "common/monitoring/metrics.h"

#include <algorithm>
#include <bit>
#include <charconv>
#include <cmath>

#include "common/assert.h"
#include "common/encoding/hex.h"
#include "common/encoding/text_encoding.h"
#include "common/monitoring/histogram.h"
#include "common/monitoring/metric_aliases.h"
#include "common/strings/text.h"

namespace barnabas {
namespace {

constexpr std::int64_t kWindowMs = 60'000;
constexpr int kSteps = 8;  // buckets for each power of two
constexpr std::initializer_list<double> kShownQuantiles = {0.5, 0.75, 0.95, 0.98, 0.99, 0.999};

// Prometheus refuses a whole scrape with invalid UTF-8, and needs different labels for different series. So
// an invalid byte becomes U+FFFD and two hexadecimal digits, as do control characters and U+FFFD's own bytes.
void append_escaped(std::string& out, std::string_view text, bool quotes) {
  constexpr std::string_view kReplacement = "\xEF\xBF\xBD";
  std::size_t valid_until = 0, marked_until = 0;
  for (std::size_t at = 0; at < text.size(); ++at) {
    const char letter = text[at];
    const auto byte = static_cast<std::uint8_t>(letter);
    if (byte >= 0x80 && at >= valid_until) valid_until = at + utf8_prefix(text.substr(at));
    if (byte >= 0x80 && text.substr(at).starts_with(kReplacement)) marked_until = at + kReplacement.size();
    if (letter == '\\' || letter == '\n' || (quotes && letter == '"')) {
      out += '\\';
      out += letter == '\n' ? 'n' : letter;
    } else if (byte < 0x20 || (byte >= 0x80 && (at >= valid_until || at < marked_until))) {
      out.append(kReplacement).append(to_hex(byte));
    } else {
      out += letter;
    }
  }
}

// name="value",name="value"
void append_labels(std::string& out, const MetricLabels& labels) {
  bool first = true;
  for (const auto& [name, value] : labels) {
    if (!std::exchange(first, false)) out += ',';
    out += name;
    out += "=\"";
    append_escaped(out, value, true);
    out += '"';
  }
}

std::string render(const MetricLabels& labels) {
  std::string text;
  append_labels(text, labels);
  return text;
}

void append_value(std::string& out, double value) {
  if (std::isnan(value)) {
    out += "NaN";
  } else if (std::isinf(value)) {
    out += value > 0 ? "+Inf" : "-Inf";
  } else if (std::abs(value) < 9e15 && value == std::trunc(value)) {
    out += std::to_string(static_cast<std::int64_t>(value));
  } else {
    char digits[40];
    out.append(digits, std::to_chars(digits, digits + sizeof digits, value).ptr);
  }
}

// Appends directly to the text without a temporary string, because a scrape has many samples.
void append_sample(std::string& out, std::string_view name, const MetricLabels& labels, double value) {
  out += name;
  if (!labels.empty()) {
    out += '{';
    append_labels(out, labels);
    out += '}';
  }
  out += ' ';
  append_value(out, value);
  out += '\n';
}

bool is_beyond_level(const MetricLabels& labels, MetricsLevel level) {
  return level == MetricsLevel::kTopics &&
         std::ranges::any_of(labels, [](const auto& label) { return label.first == "partition"; });
}

std::string_view type_name(MetricType type) {
  switch (type) {
    case MetricType::kCounter:
      return "counter";
    case MetricType::kGauge:
      return "gauge";
    case MetricType::kSummary:
      return "summary";
    case MetricType::kHistogram:
      return "histogram";
  }
  return "untyped";
}

}  // namespace

Summary::~Summary() {
  delete windows_.load();
}

std::size_t Summary::bucket_of(std::int64_t value) {
  if (value < kSteps) return value < 0 ? 0 : static_cast<std::size_t>(value);
  const auto bits = static_cast<std::uint64_t>(value);
  const int octave = std::bit_width(bits) - 4;  // values 8..15 are octave 0
  const auto step = static_cast<std::size_t>(bits >> octave) - kSteps;
  return std::min(kBuckets - 1, kSteps + static_cast<std::size_t>(octave) * kSteps + step);
}

double Summary::middle_of(std::size_t bucket) {
  if (bucket < 2 * kSteps) return static_cast<double>(bucket);
  const auto octave = static_cast<int>(bucket / kSteps) - 1;
  const auto step = static_cast<double>(bucket % kSteps);
  return std::ldexp(kSteps + step + 0.5, octave) - 0.5;
}

Summary::Windows& Summary::windows() {
  if (Windows* ready = windows_.load(std::memory_order_acquire)) return *ready;
  auto fresh = std::make_unique<Windows>();
  Windows* none = nullptr;
  if (windows_.compare_exchange_strong(none, fresh.get(), std::memory_order_acq_rel)) return *fresh.release();
  return *none;
}

void Summary::record(std::int64_t value) {
  count_.fetch_add(1, std::memory_order_relaxed);
  auto& window = windows().counts[current_.load(std::memory_order_relaxed)];
  window[bucket_of(value)].fetch_add(1, std::memory_order_relaxed);
}

std::vector<double> Summary::quantiles(std::initializer_list<double> shares) const {
  std::vector<double> values(shares.size(), 0);
  const Windows* windows = windows_.load(std::memory_order_acquire);
  if (!windows) return values;
  std::array<std::uint64_t, kBuckets> counts;
  std::uint64_t total = 0;
  for (std::size_t bucket = 0; bucket < kBuckets; ++bucket) {
    counts[bucket] = std::uint64_t{windows->counts[0][bucket].load(std::memory_order_relaxed)} +
                     windows->counts[1][bucket].load(std::memory_order_relaxed);
    total += counts[bucket];
  }
  if (total == 0) return values;
  std::size_t index = 0;
  for (const double share : shares) {
    const auto rank =
        std::max<std::uint64_t>(1, static_cast<std::uint64_t>(std::ceil(share * static_cast<double>(total))));
    std::uint64_t seen = 0;
    std::size_t bucket = 0;
    while (bucket + 1 < kBuckets && (seen += counts[bucket]) < rank) ++bucket;
    values[index++] = middle_of(bucket) * scale_;
  }
  return values;
}

double Summary::mean() const {
  const Windows* windows = windows_.load(std::memory_order_acquire);
  if (!windows) return 0;
  double sum = 0, total = 0;
  for (const auto& counts : windows->counts) {
    for (std::size_t bucket = 0; bucket < kBuckets; ++bucket) {
      const double count = counts[bucket].load(std::memory_order_relaxed);
      sum += count * middle_of(bucket);
      total += count;
    }
  }
  return total == 0 ? 0 : sum / total * scale_;
}

void Summary::rotate(std::int64_t now_ms) const {
  std::int64_t began = began_ms_.load();
  if (began < 0) {
    began_ms_.compare_exchange_strong(began, now_ms);
    return;
  }
  if (now_ms - began < kWindowMs || !began_ms_.compare_exchange_strong(began, now_ms)) return;
  Windows* windows = windows_.load(std::memory_order_acquire);
  if (!windows) return;
  // Clear and reuse the older window. Values recorded at the same time may be counted in either window or
  // lost.
  const std::uint8_t next = current_.load() ^ 1;
  for (auto& bucket : windows->counts[next]) bucket.store(0, std::memory_order_relaxed);
  current_.store(next);
}

MetricsWriter::Family& MetricsWriter::family(std::string_view name, std::string_view help, MetricType type) {
  const auto found = families_.find(name);
  if (found != families_.end()) return found->second;
  return families_.emplace(std::string(name), Family{type, std::string(help), {}}).first->second;
}

void MetricsWriter::sample(std::string_view name, std::string_view help, MetricType type,
                           std::string_view labels, double value) {
  std::string& out = family(name, help, type).samples.tail();
  out += name;
  if (!labels.empty()) {
    out += '{';
    out += labels;
    out += '}';
  }
  out += ' ';
  append_value(out, value);
  out += '\n';
}

void MetricsWriter::counter(std::string_view name, std::string_view help, const MetricLabels& labels,
                            double value) {
  if (is_beyond_level(labels, level_)) return;
  append_sample(family(name, help, MetricType::kCounter).samples.tail(), name, labels, value);
}

void MetricsWriter::gauge(std::string_view name, std::string_view help, const MetricLabels& labels,
                          double value) {
  if (is_beyond_level(labels, level_)) return;
  append_sample(family(name, help, MetricType::kGauge).samples.tail(), name, labels, value);
}

void MetricsWriter::summary(std::string_view name, std::string_view help, const MetricLabels& labels,
                            const Summary& value) {
  summary_of(name, help, render(labels), value);
}

void MetricsWriter::histogram(std::string_view name, std::string_view help, const MetricLabels& labels,
                              const LatencyHistogram& value) {
  const std::string rendered = render(labels);
  const std::string before = rendered.empty() ? "" : rendered + ",";
  const std::string after = rendered.empty() ? " " : concat("{", rendered, "} ");
  std::string& out = family(name, help, MetricType::kHistogram).samples.tail();
  std::int64_t count = 0;
  for (std::size_t bucket = 0; bucket <= LatencyHistogram::kBounds.size(); ++bucket) {
    const bool is_last = bucket == LatencyHistogram::kBounds.size();
    count += value.count(bucket);
    out += concat(name, "_bucket{", before, "le=\"",
                  is_last ? "+Inf" : LatencyHistogram::kBounds[bucket].seconds, "\"} ", count, "\n");
  }
  out += concat(name, "_sum", after);
  append_value(out, static_cast<double>(value.sum_us()) / 1e6);
  out += concat("\n", name, "_count", after, count, "\n");
}

void MetricsWriter::average_and_max(std::string_view name, std::string_view help, const MetricLabels& labels,
                                    const Summary& value) {
  if (now_ms_ >= 0) value.rotate(now_ms_);
  gauge(concat(name, "_avg"), concat(help, " Average of the last one to two minutes."), labels, value.mean());
  gauge(concat(name, "_max"), concat(help, " Maximum of the last one to two minutes."), labels,
        value.quantile(1));
}

void MetricsWriter::zeros(std::string_view name, std::string_view help, const MetricLabels& labels,
                          std::int64_t count) {
  summary_of(name, help, render(labels), std::vector<double>(kShownQuantiles.size()), count);
}

void MetricsWriter::summary_of(std::string_view name, std::string_view help, const std::string& labels,
                               const Summary& value) {
  if (now_ms_ >= 0) value.rotate(now_ms_);
  summary_of(name, help, labels, value.quantiles(kShownQuantiles), value.count());
}

void MetricsWriter::summary_of(std::string_view name, std::string_view help, const std::string& labels,
                               const std::vector<double>& quantiles, std::int64_t count) {
  const std::string before = labels.empty() ? "" : labels + ",";
  std::size_t index = 0;
  for (const double share : kShownQuantiles) {
    sample(name, help, MetricType::kSummary, concat(before, "quantile=\"", share, "\""), quantiles[index++]);
  }
  std::string& out = family(name, help, MetricType::kSummary).samples.tail();
  out += concat(name, "_count", labels.empty() ? "" : concat("{", labels, "}"), " ", count, "\n");
}

std::string MetricsWriter::text() const {
  return MetricsWriter(*this).take().text();
}

PackedText MetricsWriter::take() {
  PackedText all;
  for (auto& [name, family] : families_) {
    std::string& out = all.tail();
    out += concat("# HELP ", name, " ");
    append_escaped(out, family.help, false);
    out += concat("\n# TYPE ", name, " ", type_name(family.type), "\n");
    all.append(std::move(family.samples));
  }
  families_.clear();
  return all;
}

MetricsRegistration::~MetricsRegistration() {
  if (registry_) registry_->remove_collector(id_);
}

MetricsRegistry::MetricsRegistry(const Clock& clock)
    : clock_(clock), aliases_(std::make_unique<MetricAliases>(clock.monotonic_ns())) {}

MetricsRegistry::~MetricsRegistry() = default;

void MetricsRegistry::set_aliases(std::span<const MetricAlias> aliases) {
  const MutexLock lock(scraping_);
  aliases_->set(aliases);
}

MetricsRegistry::Family& MetricsRegistry::family(std::string_view name, std::string_view help,
                                                 MetricType type) {
  auto found = families_.find(name);
  if (found == families_.end()) {
    found = families_.emplace(std::string(name), Family{type, std::string(help), {}}).first;
  }
  ASSERT(found->second.type == type);
  return found->second;
}

std::shared_ptr<Counter> MetricsRegistry::counter(std::string_view name, std::string_view help,
                                                  const MetricLabels& labels) {
  const MutexLock lock(mutex_);
  auto& metric = family(name, help, MetricType::kCounter).metrics[render(labels)];
  if (!metric) metric = std::make_shared<Counter>();
  return std::static_pointer_cast<Counter>(metric);
}

std::shared_ptr<Gauge> MetricsRegistry::gauge(std::string_view name, std::string_view help,
                                              const MetricLabels& labels) {
  const MutexLock lock(mutex_);
  auto& metric = family(name, help, MetricType::kGauge).metrics[render(labels)];
  if (!metric) metric = std::make_shared<Gauge>();
  return std::static_pointer_cast<Gauge>(metric);
}

std::shared_ptr<Summary> MetricsRegistry::summary(std::string_view name, std::string_view help,
                                                  const MetricLabels& labels, double scale) {
  const MutexLock lock(mutex_);
  auto& metric = family(name, help, MetricType::kSummary).metrics[render(labels)];
  if (!metric) metric = std::make_shared<Summary>(scale);
  return std::static_pointer_cast<Summary>(metric);
}

bool MetricsRegistry::remove(std::string_view name, const MetricLabels& labels) {
  const MutexLock lock(mutex_);
  const auto found = families_.find(name);
  return found != families_.end() && found->second.metrics.erase(render(labels)) > 0;
}

MetricsRegistration MetricsRegistry::collect(std::function<void(MetricsWriter&)> collector) {
  const MutexLock lock(scraping_);
  collectors_.emplace_back(next_id_, std::move(collector));
  return MetricsRegistration(this, next_id_++);
}

void MetricsRegistry::remove_collector(std::uint64_t id) {
  const MutexLock lock(scraping_);
  collectors_.remove_if([id](const auto& entry) { return entry.first == id; });
}

PackedText MetricsRegistry::scrape(MetricsLevel level) {
  const MutexLock alone(scraping_);
  MetricsWriter writer(clock_.monotonic_ms(), level);
  ReleasableLock lock(mutex_);
  for (const auto& [name, family] : families_) {
    for (const auto& [labels, metric] : family.metrics) {
      switch (family.type) {
        case MetricType::kCounter:
          writer.sample(name, family.help, family.type, labels,
                        static_cast<double>(static_cast<const Counter*>(metric.get())->value()));
          break;
        case MetricType::kGauge:
          writer.sample(name, family.help, family.type, labels,
                        static_cast<const Gauge*>(metric.get())->value());
          break;
        case MetricType::kSummary:
          writer.summary_of(name, family.help, labels, *static_cast<const Summary*>(metric.get()));
          break;
        case MetricType::kHistogram:  // only written by collectors
          break;
      }
    }
  }
  lock.unlock();
  for (const auto& [id, collector] : collectors_) collector(writer);
  aliases_->write(writer, clock_.monotonic_ns());
  return writer.take();
}

}  // namespace barnabas
