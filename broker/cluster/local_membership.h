// The membership of a broker whose process is the controller, too. It needs no heartbeats.
#pragma once

#include <atomic>
#include <cstdint>

#include "broker/cluster/membership.h"
#include "common/mutex.h"
#include "controller/controller.h"

namespace barnabas::broker {

class LocalMembership final : public Membership {
 public:
  // The controller must outlive it.
  LocalMembership(controller::Controller& controller, std::int32_t broker_id)
      : controller_(controller), broker_id_(broker_id) {}

  Result<void, std::string> join(const controller::BrokerDescription& broker) override;
  Result<void, std::string> serve() override;
  void leave() override;
  controller::HealthVerdict exchange_vitals(controller::Vitals vitals) override;
  std::int64_t epoch() const override { return epoch_; }
  void directories_changed(std::vector<Uuid> online) override;
  void report(controller::ReplicaReport replicas) override {
    controller_.report_replicas(broker_id_, std::move(replicas));
  }

 private:
  controller::Controller& controller_;
  const std::int32_t broker_id_;
  std::atomic<std::int64_t> epoch_{-1};
  std::atomic<bool> awaits_verdict_ = false;
  Mutex mutex_;
  controller::HealthVerdict verdict_ GUARDED_BY(mutex_);
};

}  // namespace barnabas::broker
