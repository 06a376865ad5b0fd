#include "broker/telemetry/pushed_metrics.h"

#include <algorithm>
#include <vector>

#include "broker/telemetry/otlp.h"
#include "common/encoding/text_encoding.h"
#include "common/strings/text.h"

namespace barnabas::broker {
namespace {

constexpr std::string_view kKafkaPrefix = "org.apache.kafka.";
constexpr std::int64_t kExpiryIntervalMs = 1000;

bool is_letter(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
}

std::string identifier(std::string_view text) {
  std::string out(text);
  std::ranges::replace_if(out, [](char c) { return !is_letter(c) && (c < '0' || c > '9'); }, '_');
  return out;
}

// Prometheus rejects a whole scrape with invalid UTF-8. MetricsWriter escapes quotes and backslashes.
std::string label_value(std::string_view text) {
  std::string out(text.substr(0, utf8_prefix(text)));
  std::ranges::replace_if(out, [](unsigned char c) { return c < ' '; }, ' ');
  return out;
}

bool is_within_limits(const PushedMetrics::Source& source, const OtlpPoint& point) {
  std::size_t bytes = source.client_id.size() + point.name.size();
  for (const auto& [key, value, number] : point.attributes) bytes += key.size() + value.size();
  return bytes <= PushedMetrics::kMaxSeriesBytes && point.attributes.size() <= OtlpPoint::kMaxAttributes;
}

// Sorted, and without empty values, which Prometheus treats as missing: equal series have equal labels.
MetricLabels pushed_labels(const PushedMetrics::Source& source, const OtlpPoint& point) {
  std::map<std::string, std::string> labels{{"client_id", label_value(source.client_id)},
                                            {"client_instance_id", source.instance_id}};
  for (const auto& [key, value, number] : point.attributes)
    if (!key.empty() && is_letter(key.front()))
      labels.emplace(identifier(key), number ? concat(*number) : label_value(value));
  std::erase_if(labels, [](const auto& label) { return label.second.empty(); });
  return {labels.begin(), labels.end()};
}

}  // namespace

bool PushedMetrics::take(const Source& source, ByteView otlp) {
  Series series;
  std::size_t kept = 0;
  std::int64_t dropped = 0;
  const bool is_valid = decode_otlp(otlp, [&](const OtlpPoint& point) {
    std::string_view name = point.name;
    if (std::ranges::none_of(source.prefixes,
                             [name](const auto& prefix) { return name.starts_with(prefix); }))
      return;
    if (kept == kMaxSeriesOfClient || !is_within_limits(source, point)) {
      ++dropped;
      return;
    }
    ++kept;
    if (name.starts_with(kKafkaPrefix)) name.remove_prefix(kKafkaPrefix.size());
    series[{concat("kafka_client_", identifier(name)), pushed_labels(source, point)}] = {
        point.value, point.is_monotonic, point.is_delta};
  });
  if (!is_valid) return false;
  dropped_.add(dropped);
  store(source, std::move(series));
  return true;
}

void PushedMetrics::store(const Source& source, Series series) {
  const MutexLock lock(mutex_);
  expire();
  if (const auto earlier = clients_.extract(source.instance_id)) {
    const Series& before = *earlier.mapped().series;
    series_count_ -= before.size();
    for (auto& [key, value] : series)
      if (const auto found = before.find(key); value.is_delta && found != before.end())
        value.number += found->second.number;
  }
  while (series_count_ + series.size() > series_max_) {
    series.erase(std::prev(series.end()));
    dropped_.add();
  }
  if (series.empty()) return;
  series_count_ += series.size();
  clients_[source.instance_id] = {std::make_shared<const Series>(std::move(series)),
                                  clock_.monotonic_ms() + source.keep_ms};
}

void PushedMetrics::expire() {
  const std::int64_t now_ms = clock_.monotonic_ms();
  if (now_ms < expire_at_ms_) return;
  expire_at_ms_ = now_ms + kExpiryIntervalMs;
  series_count_ = 0;
  std::erase_if(clients_, [now_ms](const auto& client) { return client.second.until_ms <= now_ms; });
  for (const auto& [id, client] : clients_) series_count_ += client.series->size();
}

void PushedMetrics::write(MetricsWriter& writer) {
  std::vector<std::shared_ptr<const Series>> all;
  {
    const MutexLock lock(mutex_);
    expire();
    for (const auto& [id, client] : clients_) all.push_back(client.series);
  }
  for (const auto& series : all) {
    for (const auto& [key, value] : *series) {
      const auto add = value.is_counter ? &MetricsWriter::counter : &MetricsWriter::gauge;
      (writer.*add)(key.first, "Pushed by clients.", key.second, value.number);
    }
  }
  writer.counter("kafka_server_client_metrics_dropped_series_total",
                 "Series that clients have pushed beyond a limit.", {},
                 static_cast<double>(dropped_.value()));
}

}  // namespace barnabas::broker
