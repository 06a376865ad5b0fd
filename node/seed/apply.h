// Gives a cluster the contents of a seed.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <thread>

#include "client/sender.h"
#include "common/result.h"
#include "node/seed/seed.h"

namespace barnabas::client {
class RegistryClient;
}

namespace barnabas::node {

// Safe to repeat, also on several nodes at once: creates missing topics and partitions and sets the given
// configurations, writes records only to topics that have never had any, and offsets only where a group has
// none.
//
// A partition without a leader, or a registry that does not answer, may need this node to serve clients
// first. So what needs them does not block the start, but follows on a thread of this object.
class Seeding {
 public:
  // With `expects_brokers`, it waits for more brokers if a topic needs them. Schemas need `registry`, which
  // outlives the object.
  Seeding(Seed seed, std::shared_ptr<client::Sender> cluster, bool expects_brokers,
          client::RegistryClient* registry = nullptr);

  // Call it once. Blocks until all that can be applied now is committed. The error names what cannot be
  // applied.
  Result<void, std::string> start();
  // Whether start() has left a part to the thread.
  bool has_postponed() const { return has_started_; }

 private:
  using Step = services::Outcome<void>;
  using Attempt = std::function<Step(services::Requester&)>;

  bool may_pass(const services::ClusterError& error) const;
  Step repeat(const Attempt& attempt);
  std::optional<TopicPartition> offline_partition(const std::vector<std::string>& topics);
  services::Outcome<bool> apply_or_wait(const std::vector<std::string>& topics, const Attempt& attempt);
  Result<void, std::string> apply_schemas();
  Result<void, std::string> create_missing_topics();
  Result<void, std::string> apply_rest();
  void await_rest(const std::stop_token& stop);

  Seed rest_;
  const std::shared_ptr<client::Sender> cluster_;
  const bool expects_brokers_;
  client::RegistryClient* const registry_;
  std::string summary_;       // of the whole seed, for the log
  std::string obstacle_;      // why `rest_` is not applied yet
  bool has_started_ = false;  // from then on, await_rest() does all the repeating
  std::jthread waiter_;       // takes over the members above; last, so that it ends first
};

}  // namespace barnabas::node
