// The membership of a broker whose controller is another process.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "broker/cluster/controller_client.h"
#include "broker/cluster/membership.h"
#include "common/mutex.h"
#include "common/scheduler.h"
#include "protocol/messages/broker_heartbeat_response.h"
#include "protocol/messages/broker_registration_request.h"
#include "protocol/messages/broker_registration_response.h"

namespace barnabas::broker {

// Sends heartbeats from the registration on: one every two seconds, and more while it waits for the
// controller.
class RemoteMembership final : public Membership {
 public:
  struct Settings {
    std::int32_t broker_id = -1;
    std::string cluster_id;
    Uuid incarnation_id;                               // of this process
    std::chrono::milliseconds interval{2'000};         // broker.heartbeat.interval.ms
    std::chrono::milliseconds session_timeout{9'000};  // broker.session.timeout.ms
    std::chrono::milliseconds join_timeout{60'000};    // initial.broker.registration.timeout.ms
  };
  struct Environment {
    ControllerClient& controller;  // with a connection of its own
    Scheduler& scheduler;
    std::function<std::int64_t()> published;  // the offset of the last metadata record that applies here
    std::function<bool(std::int64_t offset, std::chrono::milliseconds timeout)> await;  // publication
  };
  // The references must outlive the last callback.
  RemoteMembership(Environment environment, Settings settings)
      : environment_(std::move(environment)), settings_(std::move(settings)) {}

  Result<void, std::string> join(const controller::BrokerDescription& broker) override;
  Result<void, std::string> serve() override;
  void leave() override;
  std::int64_t epoch() const override { return epoch_; }
  void directories_changed(std::vector<Uuid> online) override;
  void report(controller::ReplicaReport replicas) override;
  void brokers_changed() override;
  controller::HealthVerdict exchange_vitals(controller::Vitals vitals) override;
  void cordon(const std::vector<Uuid>& directories) override;
  void after_cordon(Task done) override { after_cordon(std::move(done), settings_.interval); }

 private:
  using Registered = Result<protocol::BrokerRegistrationResponse, client::Error>;
  using Heard = Result<protocol::BrokerHeartbeatResponse, client::Error>;

  void register_broker(std::function<void(Registered)> done);
  void register_again();
  void beat();
  void beat_after(std::chrono::milliseconds delay);
  void heard(const Heard& response, const std::vector<Uuid>& cordoned);
  void after_cordon(Task done, std::chrono::milliseconds left);
  bool needs_fence() const REQUIRES(mutex_);
  std::chrono::milliseconds pause() REQUIRES(mutex_);

  const Environment environment_;
  const Settings settings_;
  std::atomic<std::int64_t> epoch_{-1};
  Mutex mutex_;
  Condition changed_;
  protocol::BrokerRegistrationRequest registration_ GUARDED_BY(mutex_);
  std::vector<Uuid> directories_ GUARDED_BY(mutex_);  // all that were online at the start
  std::vector<Uuid> offline_ GUARDED_BY(mutex_);
  std::vector<Uuid> cordoned_ GUARDED_BY(mutex_);
  std::vector<Uuid> heard_cordoned_ GUARDED_BY(mutex_);  // in the last heartbeat that was answered
  // From a change of the cordons on, until a controller from before Kafka 4.3 has no field for them.
  bool sends_cordons_ GUARDED_BY(mutex_) = false;
  controller::ReplicaReport replicas_ GUARDED_BY(mutex_);
  bool controller_knows_full_ GUARDED_BY(mutex_) = true;  // according to its last answer
  controller::Vitals vitals_ GUARDED_BY(mutex_);
  controller::HealthVerdict verdict_ GUARDED_BY(mutex_);
  bool wants_fence_ GUARDED_BY(mutex_) = true;
  bool wants_stop_ GUARDED_BY(mutex_) = false;
  bool is_fenced_ GUARDED_BY(mutex_) = true;
  bool may_stop_ GUARDED_BY(mutex_) = false;
  bool stopped_ GUARDED_BY(mutex_) = false;
  TimerId timer_ GUARDED_BY(mutex_) = 0;
  bool beating_ GUARDED_BY(mutex_) = false;      // a heartbeat is under way
  std::int64_t answers_ GUARDED_BY(mutex_) = 0;  // to heartbeats
  bool has_news_ GUARDED_BY(mutex_) = false;     // since the last heartbeat
};

}  // namespace barnabas::broker
