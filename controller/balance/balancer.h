// Takes changes of nodes and replicas, and carries them out.
#pragma once

#include <functional>

#include "controller/balance/background_plans.h"
#include "controller/balance/mover.h"
#include "controller/driver/voter_changes.h"
#include "controller/managers/assignment.h"
#include "controller/managers/brokers.h"

namespace barnabas::controller::balance {

// Lives for one leadership of its controller, and is used on that controller's thread. It appends its records
// itself. Only tick() also commits them.
class Balancer {
 public:
  // The references must outlive the balancer.
  struct Environment {
    const ControllerConfig& config;
    const Clock& clock;
    const MetadataReplica& replica;
    QuorumDriver& quorum;
    VoterChanges& voters;
    const BrokerManager& brokers;
    std::function<ApiError(MetadataRecords)> append;
    IsCordoned is_cordoned;
    // Why a broker is set aside; empty if it is not.
    std::function<std::string(std::int32_t broker)> set_aside_for = {};
  };
  explicit Balancer(Environment environment) : environment_(std::move(environment)) {}

  // Before change() and status(), call the first, and wait until the second is false.
  void ask_for_sizes();
  bool awaits_sizes();
  // Then wait until this is false, so that change() does not block.
  bool awaits_plan(const ChangeCommand& command);
  ApiResult<ChangeReply> change(const ChangeCommand& command);
  ClusterStatus status();

  void take_report(std::int32_t broker, const ReplicaReport& report);
  // Call it after the first registration of a broker.
  void broker_added();
  // Returns the monotonic time at which it needs the next call, if it needs one. Automatic changes also rely
  // on the calls that the sessions of brokers cause.
  std::optional<std::int64_t> tick();

 private:
  struct Obstacle {
    std::int64_t since_ms = 0;
    std::string shown;  // empty at first, since most obstacles pass
  };

  std::int64_t now_ms() const { return environment_.clock.monotonic_ms(); }
  Situation situation();
  bool is_running(const ReplicaProgress& node) const;
  // Begins a survey if the last one is older. False while one is open.
  bool has_sizes(std::int64_t age_ms);
  // The same, but the sizes are also newer than the end of the last move, and than any usable broker.
  bool has_sizes_for_plan(std::int64_t age_ms);
  void begin_survey();
  ApiResult<ChangeReply> begin(const ChangeCommand& command);
  ApiResult<ChangeReply> cancel(bool is_dry_run);
  ApiResult<ChangeReply> set_throttle(const ChangeCommand& command);
  void begin_automatic(Situation now);
  // Returns whether work remains.
  bool work();
  // Ends the intent if it has reached its goal. Otherwise returns its obstacle, which may be empty.
  std::string try_to_end(const Intent& intent);
  void end(const Situation& now, const Intent& intent);
  void note_obstacle(const Intent& intent, const std::string& text);

  const Environment environment_;
  Survey survey_;
  BackgroundPlans plans_;
  Mover mover_;
  std::map<std::string, Obstacle> obstacles_;  // by the key of the intent
  std::string tried_;                          // the situation of the last automatic plan
  NodeIds surveyed_;  // the brokers that were usable when a plan last asked for sizes
  bool is_busy_ = false;
  bool is_growth_due_ = false;  // The records of broker_added() were refused.
  // These times are monotonic.
  std::map<std::int32_t, std::int64_t> down_since_ms_;
  std::map<std::int32_t, FullDirectories> full_;  // by broker
  std::int64_t next_tick_ms_ = 0;
  std::int64_t next_automatic_ms_ = 0;
  std::int64_t next_relief_ms_ = 0;
};

}  // namespace barnabas::controller::balance
