// Compares the upstream of a virtual cluster with a target, and finds where clients continue there.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "network/io_threads.h"
#include "proxy/settings.h"
#include "proxy/switch/course.h"

namespace barnabas::proxy {

struct Survey {
  static constexpr std::size_t kListedMax = 100;

  void object(std::string sentence) {
    if (++obstacle_count <= kListedMax) obstacles.push_back(std::move(sentence));
  }

  std::vector<std::string> obstacles;  // the first reasons against a switch
  std::size_t obstacle_count = 0;
  std::vector<std::string> warnings;  // the first reasons to keep the hold for a while after it
  bool is_complete = false;           // otherwise the counts are unknown
  std::size_t partitions = 0, partitions_ready = 0;
  std::size_t groups = 0, groups_ready = 0;
  std::vector<std::string> ignored_topics;
  Translation translation;
};

enum class CommitCopy : std::uint8_t { kNever, kWithoutObstacles, kAlways };

// `running` are the settings of the VirtualCluster, which has a gate. `copy` says when the groups' commits
// are written to the target. Blocks for up to 25 s.
Survey survey_target(network::IoThreads& threads, const ClusterSettings& running, const SwitchTarget& target,
                     CommitCopy copy);

}  // namespace barnabas::proxy
