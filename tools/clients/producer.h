// Writes records to a topic, as Kafka's producer does: in batches and without duplicates.
#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "common/mutex.h"
#include "common/random.h"
#include "records/batch_builder.h"
#include "tools/admin/client.h"
#include "tools/clients/measurements.h"
#include "tools/clients/transactions.h"
#include "tools/framework/failure.h"

namespace barnabas::tools {

// Names in comments are those of Kafka's producer, with its defaults.
struct ProducerSettings {
  AdminSettings connection;                               // api_timeout: delivery.timeout.ms
  std::chrono::milliseconds max_block{60'000};            // max.block.ms
  std::chrono::milliseconds linger{0};                    // linger.ms
  std::size_t batch_bytes = 16'384;                       // batch.size
  std::size_t buffer_bytes = std::size_t{32} << 20;       // buffer.memory
  std::size_t record_bytes = std::size_t{1} << 20;        // max.request.size
  std::int16_t acks = -1;                                 // acks
  records::Codec codec = records::Codec::kNone;           // compression.type
  std::int64_t retries = INT32_MAX;                       // retries
  bool idempotent = true;                                 // enable.idempotence
  std::optional<int> level;                               // compression.CODEC.level
  bool round_robin = false;                               // partitioner.class
  bool ignores_keys = false;                              // partitioner.ignore.keys
  std::optional<std::string> transactional_id;            // transactional.id
  std::chrono::milliseconds transaction_timeout{60'000};  // transaction.timeout.ms
};

struct OutgoingRecord {
  std::optional<std::string> key;
  std::optional<std::string> value;
  std::vector<std::pair<std::string, std::optional<std::string>>> headers = {};
  std::optional<std::int64_t> timestamp = {};  // milliseconds since 1970; without one, the current time
  std::int64_t tag = 0;                        // returned with the delivery
};

// The outcome of a batch.
struct Delivery {
  struct Record {
    std::chrono::steady_clock::time_point added;
    std::int64_t key_bytes = -1;  // -1: null
    std::int64_t value_bytes = -1;
    std::int64_t tag = 0;
  };
  std::int32_t partition = 0;
  std::int64_t base_offset = -1;  // -1: unknown
  std::vector<Record> records;
  std::optional<Failure> error;
};

// The methods belong to one thread; another one sends, one batch of each partition at a time. A batch that is
// too large for the topic is split. After a stop signal, batches fail if the cluster does not take them soon.
class Producer {
 public:
  using Done = std::function<void(const Delivery&)>;

  // `done` runs on the sending thread. With a transactional id, throws Failure if the coordinator refuses it.
  Producer(ProducerSettings settings, std::string topic, Done done);
  // Waits until all records are delivered or have failed.
  ~Producer();
  Producer(const Producer&) = delete;

  // Waits for the topic and for room in the buffer. Throws Failure after max_block, or if the topic cannot be
  // used.
  void add(const OutgoingRecord& record);
  // Waits until all records are delivered or have failed.
  void flush();
  // Waits as flush() and commits the records since the last commit. Only with a transactional id. Throws
  // Failure if a record was lost.
  void commit();
  // Waits as flush() and returns the metrics.
  Measurements measurements();

 private:
  using Time = std::chrono::steady_clock::time_point;
  struct Batch {
    records::BatchBuilder builder;
    Delivery delivery;
    Time created;
    std::size_t bytes = 0;  // counted in buffered_
    bool full = false;
  };
  struct Queue {
    std::int32_t leader = -1;
    std::int32_t next_sequence = 0;
    std::deque<std::unique_ptr<Batch>> batches;
  };
  // A batch that is being sent.
  struct Sending {
    std::unique_ptr<Batch> batch;
    SharedBytes bytes;
    std::int64_t attempts = 0;
    bool done = false;
  };

  void run();
  bool find_partitions();
  void refresh_leaders();
  void begin_sequences();
  std::unique_ptr<Batch> new_batch(std::int32_t partition, Time created) const;
  std::vector<Sending> take_due();
  void build(Sending& sending);
  bool join_transaction(std::vector<Sending>& batches);
  void send(std::vector<Sending>& batches);
  void send_once(std::vector<Sending>& batches);
  void finish(Sending& sending, std::int16_t code, const std::optional<std::string>& message);
  void split(Sending& sending);
  void fail(Sending& sending, const Failure& failure);
  void report(Sending& sending);
  std::size_t partition_for(std::optional<ByteView> key, std::size_t bytes) REQUIRES(mutex_);
  std::size_t available_partition(std::uint64_t number) const REQUIRES(mutex_);
  bool has_room(std::size_t partition, std::size_t bytes) REQUIRES(mutex_);
  bool room_or_failure() const REQUIRES(mutex_) { return failure_ || buffered_ < settings_.buffer_bytes; }

  const ProducerSettings settings_;
  const std::string topic_;
  const Done done_;
  const std::unique_ptr<Random> random_ = system_random();

  // Only used by the sending thread.
  AdminClient admin_;
  std::int64_t producer_id_ = -1;
  std::int16_t producer_epoch_ = -1;
  bool lost_batch_ = false;  // the sequences have a gap

  // Null without a transactional id. Used by the sending thread, and by the other one after flush().
  const std::unique_ptr<Transactions> transactions_;
  std::optional<Failure> lost_in_transaction_;
  Measurements measured_;  // used by the same threads

  Mutex mutex_;
  Condition changed_;
  std::vector<Queue> partitions_ GUARDED_BY(mutex_);   // empty: not known yet
  std::optional<Failure> failure_ GUARDED_BY(mutex_);  // of the topic
  std::size_t buffered_ GUARDED_BY(mutex_) = 0;
  std::size_t keyless_partition_ GUARDED_BY(mutex_) = 0;  // for records without a key
  std::size_t keyless_bytes_ GUARDED_BY(mutex_) = 0;      // added since that partition was chosen
  std::uint64_t turn_ GUARDED_BY(mutex_) = 0;             // with round_robin
  bool flushing_ GUARDED_BY(mutex_) = false;
  bool sending_ GUARDED_BY(mutex_) = false;
  bool closing_ GUARDED_BY(mutex_) = false;

  std::thread thread_;
};

}  // namespace barnabas::tools
