// Sends the leaders' proposals of in-sync replicas to the controller.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <vector>

#include "broker/partition/partition.h"
#include "common/monitoring/metrics.h"
#include "common/mutex.h"
#include "common/scheduler.h"
#include "controller/metadata_writer.h"

namespace barnabas::broker {

// One request is under way at any time; proposals that arrive meanwhile follow together. A proposal whose
// fate is unknown is sent again until the controller answers, because its new members may be in sync already.
// Thread-safe. Held by its callbacks, too.
class InSyncProposals : public std::enable_shared_from_this<InSyncProposals> {
 public:
  struct Environment {
    controller::MetadataWriter& controller;
    Scheduler& scheduler;
    std::int32_t broker_id;
    std::function<std::int64_t()> broker_epoch;
  };
  // The references in `environment` must outlive the last callback.
  explicit InSyncProposals(Environment environment) : environment_(std::move(environment)) {}

  void add(std::shared_ptr<Partition> partition, controller::AlterPartition wanted);
  void stop();

  // Replicas that have left and joined since the start.
  std::int64_t shrinks() const { return shrinks_.value(); }
  std::int64_t expansions() const { return expansions_.value(); }

 private:
  struct Proposal {
    std::shared_ptr<Partition> partition;
    controller::AlterPartition wanted;
    std::size_t members_before = 0;
  };
  using Proposals = std::vector<Proposal>;

  static void keep_newest(Proposals& proposals);
  void send();
  void answered(const Proposals& sent,
                const controller::ApiResult<std::vector<controller::AlteredPartition>>& reply);
  void count(const Proposal& proposal);

  const Environment environment_;
  Mutex mutex_;
  Proposals waiting_ GUARDED_BY(mutex_);
  bool sending_ GUARDED_BY(mutex_) = false;
  bool stopped_ GUARDED_BY(mutex_) = false;
  Counter shrinks_;
  Counter expansions_;
};

}  // namespace barnabas::broker
