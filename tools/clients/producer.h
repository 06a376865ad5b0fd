// Lets a tool write to one topic with client::Producer, and wait.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "client/producer/producer.h"
#include "common/function_ref.h"
#include "common/mutex.h"
#include "tools/admin/client.h"

namespace barnabas::tools {

using client::OutgoingRecord;

struct ProducerSettings : client::ProducerOptions {
  AdminSettings connection;
  std::size_t buffer_bytes = std::size_t{32} << 20;  // buffer.memory
  std::size_t record_bytes = std::size_t{1} << 20;   // max.request.size
};

// The outcome of a record.
struct Delivery {
  Delivery(const OutgoingRecord& record, std::int64_t own_tag);

  std::chrono::steady_clock::time_point added = std::chrono::steady_clock::now();
  std::int64_t key_bytes;  // -1: null
  std::int64_t value_bytes;
  std::int64_t tag;
  client::Written written;
  const Failure* error = nullptr;
};

// For one thread. After a stop signal, records fail if the cluster does not take them soon.
class Producer {
 public:
  using Done = std::function<void(const Delivery&)>;

  // `done` runs on any thread, one call at a time. With a transactional id, throws Failure if the coordinator
  // refuses it.
  Producer(ProducerSettings settings, std::string topic, Done done);
  ~Producer() { flush(); }
  Producer(const Producer&) = delete;

  // Waits for the topic and for room in the buffer. Throws Failure after max_block, or if the topic cannot be
  // used. `tag` returns with the delivery.
  void add(const OutgoingRecord& record, std::int64_t tag = 0);
  // Waits until all records are delivered or have failed.
  void flush();
  // Waits as flush() and commits the records since the last commit. Only with a transactional id. Throws
  // Failure if a record was lost.
  void commit();
  // Waits as flush() and returns the metrics.
  client::Measurements measurements();

 private:
  using Time = std::chrono::steady_clock::time_point;

  void delivered(Delivery& delivery, std::size_t bytes,
                 const Result<client::Written, client::Error>& outcome);
  bool wait_for_less_than(std::size_t bytes, Time deadline);

  const ProducerSettings settings_;
  const std::string topic_;
  const Done done_;
  bool has_topic_ = false;

  Mutex mutex_;
  Condition changed_;
  std::size_t buffered_ GUARDED_BY(mutex_) = 0;
  std::size_t awaited_ GUARDED_BY(mutex_) = 0;  // the tool waits until less is buffered
  std::optional<Failure> lost_ GUARDED_BY(mutex_);

  AdminClient connection_;
  const std::shared_ptr<client::Producer> producer_;
};

}  // namespace barnabas::tools
