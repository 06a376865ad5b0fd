#include "broker/metrics/topic_metrics.h"

#include "common/strings/text.h"

namespace barnabas::broker {
namespace {

struct Name {
  std::string_view name;
  std::string_view help;
};
// In the order of Counters' members.
constexpr Name kNames[] = {
    {"messagesin", "Records appended."},
    {"bytesin", "Bytes of batches appended."},
    {"bytesout", "Bytes of batches that consumers fetched."},
    {"bytesrejected", "Bytes of rejected batches."},
    {"totalproducerequests", "Partitions named in Produce requests."},
    {"totalfetchrequests", "Partitions returned to fetches with data or an error."},
    {"failedproducerequests", "Partitions of Produce requests that were rejected."},
    {"failedfetchrequests", "Partitions returned to fetches with an error."},
    {"producemessageconversions", "Records recompressed with the codec of their topic, or in an old format."},
    {"fetchmessageconversions", "Partitions returned to fetches in an old format."},
};

// In the order of ShareCounters' members.
constexpr Name kShareNames[] = {
    {"totalsharefetchrequests", "ShareFetch requests that named the topic."},
    {"failedsharefetchrequests", "ShareFetch requests that failed for a partition of the topic."},
    {"totalshareacknowledgementrequests", "Requests that acknowledged records of the topic."},
    {"failedshareacknowledgementrequests", "Requests whose acknowledgements for the topic were rejected."},
};

std::string full_name(std::string_view name) {
  return concat("kafka_server_brokertopicmetrics_", name, "_total");
}

MetricLabels labels_of(const std::string& topic) {
  return topic.empty() ? MetricLabels{} : MetricLabels{{"topic", topic}};
}

}  // namespace

TopicMetrics::TopicMetrics(MetricsRegistry& registry)
    : registry_(registry),
      all_(make("")),
      all_shares_(make_shares("")),
      replicated_bytes_(
          registry.counter(full_name("replicationbytesout"), "Bytes of batches that followers fetched.")) {}

std::shared_ptr<const TopicMetrics::Counters> TopicMetrics::make(const std::string& topic) {
  const auto counter = [&](std::size_t index) {
    return registry_.counter(full_name(kNames[index].name), kNames[index].help, labels_of(topic));
  };
  return std::make_shared<Counters>(Counters{counter(0), counter(1), counter(2), counter(3), counter(4),
                                             counter(5), counter(6), counter(7), counter(8), counter(9)});
}

std::shared_ptr<const TopicMetrics::Counters> TopicMetrics::of(std::string_view topic) {
  {
    const SpreadReadLock lock(mutex_);
    if (const auto found = topics_.find(topic); found != topics_.end()) return found->second;
  }
  // Registered under the lock: forget() could otherwise remove counters from the registry that stay in use.
  const SpreadWriteLock lock(mutex_);
  auto& counters = topics_[std::string(topic)];
  if (!counters) counters = make(std::string(topic));
  return counters;
}

std::shared_ptr<const TopicMetrics::ShareCounters> TopicMetrics::make_shares(const std::string& topic) {
  const auto counter = [&](std::size_t index) {
    return registry_.counter(full_name(kShareNames[index].name), kShareNames[index].help, labels_of(topic));
  };
  return std::make_shared<ShareCounters>(ShareCounters{counter(0), counter(1), counter(2), counter(3)});
}

std::shared_ptr<const TopicMetrics::ShareCounters> TopicMetrics::shares_of(std::string_view topic) {
  {
    const SpreadReadLock lock(mutex_);
    if (const auto found = shares_.find(topic); found != shares_.end()) return found->second;
  }
  const SpreadWriteLock lock(mutex_);
  auto& counters = shares_[std::string(topic)];
  if (!counters) counters = make_shares(std::string(topic));
  return counters;
}

void TopicMetrics::produced(std::string_view topic, const TrafficAmount& amount) {
  const auto own = of(topic);
  for (const auto* counters : {all_.get(), own.get()}) {
    counters->messages_in->add(amount.messages);
    counters->bytes_in->add(amount.bytes);
    counters->produce_requests->add(amount.partitions);
  }
}

void TopicMetrics::converted(std::string_view topic, std::int64_t messages) {
  const auto own = of(topic);
  for (const auto* counters : {all_.get(), own.get()}) counters->conversions->add(messages);
}

void TopicMetrics::produce_failed(std::string_view topic, std::int64_t bytes) {
  const auto own = of(topic);
  for (const auto* counters : {all_.get(), own.get()}) {
    counters->bytes_rejected->add(bytes);
    counters->produce_requests->add();
    counters->failed_produce_requests->add();
  }
}

void TopicMetrics::fetched(std::string_view topic, const TrafficAmount& amount) {
  const auto own = of(topic);
  for (const auto* counters : {all_.get(), own.get()}) {
    counters->bytes_out->add(amount.bytes);
    counters->fetch_requests->add(amount.partitions);
  }
}

void TopicMetrics::replicated(std::string_view topic, const TrafficAmount& amount) {
  replicated_bytes_->add(amount.bytes);
  const auto own = of(topic);
  for (const auto* counters : {all_.get(), own.get()}) counters->fetch_requests->add(amount.partitions);
}

void TopicMetrics::fetch_failed(std::string_view topic) {
  const auto own = of(topic);
  for (const auto* counters : {all_.get(), own.get()}) {
    counters->fetch_requests->add();
    counters->failed_fetch_requests->add();
  }
}

void TopicMetrics::fetch_converted(std::string_view topic) {
  const auto own = of(topic);
  for (const auto* counters : {all_.get(), own.get()}) counters->fetch_conversions->add();
}

void TopicMetrics::share_fetched(std::string_view topic, bool failed) {
  const auto own = shares_of(topic);
  for (const auto* counters : {all_shares_.get(), own.get()}) {
    counters->fetches->add();
    if (failed) counters->failed_fetches->add();
  }
}

void TopicMetrics::share_acknowledged(std::string_view topic, bool failed) {
  const auto own = shares_of(topic);
  for (const auto* counters : {all_shares_.get(), own.get()}) {
    counters->acknowledgements->add();
    if (failed) counters->failed_acknowledgements->add();
  }
}

void TopicMetrics::forget(const std::string& topic) {
  const SpreadWriteLock lock(mutex_);
  topics_.erase(topic);
  shares_.erase(topic);
  for (const auto& name : kNames) registry_.remove(full_name(name.name), labels_of(topic));
  for (const auto& name : kShareNames) registry_.remove(full_name(name.name), labels_of(topic));
}

}  // namespace barnabas::broker
