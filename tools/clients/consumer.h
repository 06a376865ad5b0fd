// Lets a tool read with client::Consumer, and wait.
#pragma once

#include <chrono>
#include <utility>

#include "client/consumer/consumer.h"
#include "tools/admin/client.h"
#include "tools/admin/offsets.h"
#include "tools/clients/answer_queue.h"

namespace barnabas::tools {

using client::kByAge;
using client::Positions;
using client::ReceivedRecord;

struct ConsumerSettings : client::ConsumerOptions {
  AdminSettings connection;
  bool creates_topics = true;     // allow.auto.create.topics
  bool excludes_internal = true;  // exclude.internal.topics
};

// Single-threaded.
class Consumer {
 public:
  using Time = std::chrono::steady_clock::time_point;

  explicit Consumer(ConsumerSettings settings);

  const ConsumerSettings& settings() const { return settings_; }
  const client::Measurements& measurements() const { return consumer_.measurements(); }
  void assign(Positions positions, const client::CommittedOffsets& committed = {}) {
    consumer_.assign(std::move(positions), committed);
  }
  // The offsets with their leader epochs.
  client::CommittedOffsets to_commit(const Positions& positions) const;
  const Positions& positions() const { return consumer_.positions(); }

  // Passes on records that have arrived, or that arrive until `deadline`. Returns their number. Throws
  // Failure for errors that do not pass.
  std::size_t poll(Time deadline, client::SeeRecord see);

 private:
  const ConsumerSettings settings_;
  AnswerQueue<bool> wakes_;
  AdminClient cluster_;
  AdminClient fetching_;
  client::Consumer consumer_;
};

}  // namespace barnabas::tools
