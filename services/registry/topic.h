// The Kafka requests for the topic of a registry.
#pragma once

#include <chrono>
#include <string>

#include "client/admin/requester.h"
#include "client/consumer/requests.h"
#include "common/bytes.h"
#include "services/registry/options.h"

namespace barnabas::registry {

// Where the topic's one partition is.
struct Place {
  client::Leader leader = {};
  std::string cluster_id = {};
};

struct Fetched {
  Buffer batches;
  std::int64_t end = 0;  // the high watermark
};

// Any thread. Each call blocks for up to kAttemptTime for each of its requests.
class Topic {
 public:
  static constexpr std::chrono::seconds kAttemptTime{5};

  // Both outlive the object.
  Topic(client::Sender& sender, const Options& options) : sender_(sender), options_(options) {}

  // Creates the topic if it is missing. A topic that would lose schemas gives kInvalidConfig. Fails while a
  // new leader's high watermark may be below acknowledged records.
  Result<Place, client::Error> find() const;
  // Does not wait for records: a fetch that waits would delay all other requests on its connection.
  Result<Fetched, client::Error> fetch(const Place& place, std::int64_t offset) const;
  // `time` is kEarliest or kLatest.
  Result<client::Position, client::Error> position(const Place& place, std::int64_t time) const;
  // As client::validate_positions().
  Result<client::Position, client::Error> validate(const Place& place, client::Position position) const;
  // With acks=all.
  Result<void, client::Error> append(const Place& place, const SharedBytes& batch) const;

 private:
  client::Requester attempt() const { return {sender_, kAttemptTime}; }
  Result<void, client::Error> create(std::size_t brokers) const;
  Result<void, client::Error> check_policy() const;

  client::Sender& sender_;
  const Options& options_;
  const std::chrono::steady_clock::time_point began_ = std::chrono::steady_clock::now();
};

}  // namespace barnabas::registry
