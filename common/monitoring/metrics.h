// Counters, gauges, summaries and histograms, and their output in Prometheus' text format.
#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <initializer_list>
#include <list>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "common/clock.h"
#include "common/monitoring/packed_text.h"
#include "common/mutex.h"

namespace barnabas {

enum class MetricType : std::uint8_t { kCounter, kGauge, kSummary, kHistogram };

// kTopics leaves out the collectors' counters and gauges that have the label "partition".
enum class MetricsLevel : std::uint8_t { kPartitions, kTopics };

// Names and values of labels, in output order.
using MetricLabels = std::vector<std::pair<std::string, std::string>>;

// A value that never decreases. Any thread, lock-free.
class Counter {
 public:
  void add(std::int64_t amount = 1) { value_.fetch_add(amount, std::memory_order_relaxed); }
  std::int64_t value() const { return value_.load(std::memory_order_relaxed); }

 private:
  std::atomic<std::int64_t> value_{0};
};

// A value that may increase and decrease. Any thread, lock-free.
class Gauge {
 public:
  void set(double value) { value_.store(value, std::memory_order_relaxed); }
  void add(double amount) { value_.fetch_add(amount, std::memory_order_relaxed); }
  double value() const { return value_.load(std::memory_order_relaxed); }

 private:
  std::atomic<double> value_{0};
};

// The distribution of non-negative integers over the last one to two minutes, with an error of up to 6 %, and
// their total count since the start. Any thread, lock-free. Allocates about 5 KB on the first value.
class Summary {
 public:
  // Quantiles are multiplied by `scale`: 0.001 if values are microseconds and the metric's unit is
  // milliseconds.
  explicit Summary(double scale = 1) : scale_(scale) {}
  ~Summary();
  Summary(const Summary&) = delete;

  void record(std::int64_t value);
  std::int64_t count() const { return count_.load(std::memory_order_relaxed); }
  // The scaled quantiles (0 to 1) of recent values; 0 without values.
  std::vector<double> quantiles(std::initializer_list<double> quantiles) const;
  double quantile(double share) const { return quantiles({share}).front(); }
  // The average of recent values, scaled; 0 without values.
  double mean() const;
  // Starts a new window if the current one is older than a minute, and drops all but the previous one. Const,
  // because readers call it.
  void rotate(std::int64_t now_ms) const;

  // Eight buckets for each power of two.
  static std::size_t bucket_of(std::int64_t value);
  static double middle_of(std::size_t bucket);
  static constexpr std::size_t kBuckets = 41 * 8;  // up to 2^43

 private:
  struct Windows {
    std::array<std::array<std::atomic<std::uint32_t>, kBuckets>, 2> counts{};
  };
  Windows& windows();

  const double scale_;
  std::atomic<std::int64_t> count_{0};
  std::atomic<Windows*> windows_{nullptr};  // allocated by the first record()
  mutable std::atomic<std::uint8_t> current_{0};
  mutable std::atomic<std::int64_t> began_ms_{-1};  // -1: no window yet
};

class LatencyHistogram;  // common/monitoring/histogram.h

// Collects the samples of one scrape. Writes metric families sorted by name. Single-threaded.
class MetricsWriter {
 public:
  // Summaries rotate their windows at `now_ms`, a time of Clock::monotonic_ms; -1: they do not rotate.
  explicit MetricsWriter(std::int64_t now_ms = -1, MetricsLevel level = MetricsLevel::kPartitions)
      : now_ms_(now_ms), level_(level) {}

  void counter(std::string_view name, std::string_view help, const MetricLabels& labels, double value);
  void gauge(std::string_view name, std::string_view help, const MetricLabels& labels, double value);
  void summary(std::string_view name, std::string_view help, const MetricLabels& labels,
               const Summary& value);
  // Writes the cumulative buckets, the sum and the count, in seconds.
  void histogram(std::string_view name, std::string_view help, const MetricLabels& labels,
                 const LatencyHistogram& value);
  // Writes the mean and maximum of recent values as `name`_avg and `name`_max, like Kafka's sensors.
  void average_and_max(std::string_view name, std::string_view help, const MetricLabels& labels,
                       const Summary& value);
  // Writes a summary of `count` values that are all 0, without a Summary.
  void zeros(std::string_view name, std::string_view help, const MetricLabels& labels, std::int64_t count);
  // Prometheus' text format, version 0.0.4.
  std::string text() const;
  // The same; leaves the writer empty.
  PackedText take();

  static constexpr std::string_view kContentType = "text/plain; version=0.0.4; charset=utf-8";

 private:
  friend class MetricsRegistry;
  friend class MetricAliases;
  struct Family {
    MetricType type;
    std::string help;
    PackedText samples;  // lines
  };
  Family& family(std::string_view name, std::string_view help, MetricType type);
  void sample(std::string_view name, std::string_view help, MetricType type, std::string_view labels,
              double value);
  void summary_of(std::string_view name, std::string_view help, const std::string& labels,
                  const std::vector<double>& quantiles, std::int64_t count);
  void summary_of(std::string_view name, std::string_view help, const std::string& labels,
                  const Summary& value);

  const std::int64_t now_ms_;
  const MetricsLevel level_;
  std::map<std::string, Family, std::less<>> families_;
};

// Another name for a family: repeats its samples, or gives their increase per second.
struct MetricAlias {
  std::string_view source;  // the family's name
  std::string_view name;    // same as `source` if only labels differ
  // If not empty, takes only samples whose labels contain this text, and replaces it with `to`.
  std::string_view from = {};
  std::string_view to = {};
  // If not 0, gives the increase per second, as a moving average over one minute, multiplied by `rate`.
  double rate = 0;
};

class MetricAliases;
class MetricsRegistry;

// Keeps a callback or collector registered during its lifetime. The registry must outlive it. The destructor
// waits for a running scrape, so do not destroy it while holding a lock that the callback takes.
class MetricsRegistration {
 public:
  MetricsRegistration() = default;
  MetricsRegistration(MetricsRegistration&& other) noexcept
      : registry_(std::exchange(other.registry_, nullptr)), id_(other.id_) {}
  MetricsRegistration& operator=(MetricsRegistration&& other) noexcept {
    std::swap(registry_, other.registry_);
    std::swap(id_, other.id_);
    return *this;
  }
  ~MetricsRegistration();

 private:
  friend class MetricsRegistry;
  MetricsRegistration(MetricsRegistry* registry, std::uint64_t id) : registry_(registry), id_(id) {}
  MetricsRegistry* registry_ = nullptr;
  std::uint64_t id_ = 0;
};

// The metrics of one broker or proxy. Any thread. Looking up a metric takes a lock, so keep the pointer. A
// removed metric stays valid for holders of its pointer but is no longer in the output.
class MetricsRegistry {
 public:
  explicit MetricsRegistry(const Clock& clock);
  ~MetricsRegistry();
  MetricsRegistry(const MetricsRegistry&) = delete;

  // Returns the metric with this name and these labels; creates it on the first call. A name keeps the type
  // and help text of its first use. Metrics with the same name may have different label names, such as a
  // total and its parts.
  std::shared_ptr<Counter> counter(std::string_view name, std::string_view help,
                                   const MetricLabels& labels = {});
  std::shared_ptr<Gauge> gauge(std::string_view name, std::string_view help, const MetricLabels& labels = {});
  std::shared_ptr<Summary> summary(std::string_view name, std::string_view help,
                                   const MetricLabels& labels = {}, double scale = 1);
  // Removes the metric from the output, for example for a deleted topic. Returns false if it does not exist.
  bool remove(std::string_view name, const MetricLabels& labels);

  // Registers a callback that writes many metrics with changing labels, such as one for each partition.
  // Nothing is kept between scrapes. Callbacks run one at a time; one that waits delays only other scrapes.
  [[nodiscard]] MetricsRegistration collect(std::function<void(MetricsWriter&)> collector);

  // Sets the aliases that a scrape adds, in this order, and replaces earlier ones. The strings in the rows
  // must outlive the registry.
  void set_aliases(std::span<const MetricAlias> aliases);

  // All metrics in Prometheus' text format.
  PackedText scrape(MetricsLevel level);
  std::string text() { return scrape(MetricsLevel::kPartitions).text(); }

 private:
  friend class MetricsRegistration;
  struct Family {
    MetricType type;
    std::string help;
    std::map<std::string, std::shared_ptr<void>> metrics;  // by rendered labels
  };
  Family& family(std::string_view name, std::string_view help, MetricType type) REQUIRES(mutex_);
  void remove_collector(std::uint64_t id);

  const Clock& clock_;
  Mutex mutex_;
  std::map<std::string, Family, std::less<>> families_ GUARDED_BY(mutex_);
  Mutex scraping_;  // taken before mutex_
  std::list<std::pair<std::uint64_t, std::function<void(MetricsWriter&)>>> collectors_ GUARDED_BY(scraping_);
  std::uint64_t next_id_ GUARDED_BY(scraping_) = 1;
  const std::unique_ptr<MetricAliases> aliases_ PT_GUARDED_BY(scraping_);
};

}  // namespace barnabas
