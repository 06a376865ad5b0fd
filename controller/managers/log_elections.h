// Elections for partitions of which no replica is known to be complete: the most recent log leads.
#pragma once

#include <map>
#include <optional>

#include "controller/managers/cluster_view.h"
#include "controller/node_commands.h"
#include "controller/record.h"

namespace barnabas::controller {

// Keeps the logs that brokers have reported, which are in no record. Used on the controller's thread. Times
// are monotonic milliseconds.
//
// A partition waits for the logs of all its replicas. After a session's time, it does without the others if
// it has those of min.insync.replicas replicas that were complete until they crashed.
class LogElections {
 public:
  explicit LogElections(const ControllerSettings& settings) : settings_(settings) {}

  // Replaces what is known of the broker, and returns the elections that are possible now.
  MetadataRecords report(const MetadataImage& image, std::int32_t broker,
                         const std::vector<LeaderlessLog>& logs, std::int64_t now_ms);
  // The best of the logs that are known, for an unclean election.
  std::optional<std::int32_t> most_recent(const MetadataImage& image, const TopicImage& topic,
                                          std::int32_t number) const;

 private:
  struct Reported {
    std::int32_t broker = -1;
    std::int64_t broker_epoch = -1;
    std::int64_t since_ms = 0;
    LeaderlessLog log;
  };
  using Logs = std::map<std::pair<Uuid, std::int32_t>, Reported>;

  // The current reports of the replicas that may lead, in their order of preference.
  std::vector<Reported> logs_of(const MetadataImage& image, const TopicImage& topic,
                                std::int32_t number) const;
  void elect(const MetadataImage& image, const TopicImage& topic, std::int32_t number, std::int64_t now_ms,
             MetadataRecords& records);

  const ControllerSettings& settings_;
  std::map<std::int32_t, Logs> by_broker_;
  std::int64_t next_warning_ms_ = 0;
};

}  // namespace barnabas::controller
