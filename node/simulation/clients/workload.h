// The applications of a round. Each has a thread and a client of its own.
#pragma once

#include <memory>

#include "node/simulation/clients/client.h"

namespace barnabas::node::simulation {

struct Scene {
  const Plan& plan;
  History& history;
};

class Workload {
 public:
  explicit Workload(Scene scene) : plan_(scene.plan), history_(scene.history), client_(scene.plan) {}
  virtual ~Workload() = default;

  // Runs before the first fault.
  virtual void prepare() {}
  // Is repeated during the whole round. After the last fault, it must return without a Setback again.
  virtual void step() = 0;
  // After the last step, this is repeated until it throws no Setback. Workloads finish one after the other.
  virtual void finish() {}
  Client& client() { return client_; }

 protected:
  // Call this after a request to a coordinator. It sometimes throws, so that the request is repeated.
  void maybe_lose_answer() {
    if (dice_.one_in(8)) throw Setback{"the answer is lost", ErrorCode::kCoordinatorNotAvailable};
  }
  // Call this between two writes.
  void maybe_rest_until_expiry() {
    if (plan_.producer_time && dice_.one_in(30)) scheduler().sleep(*plan_.producer_time + dice_.up_to(1s));
  }

  const Plan& plan_;
  History& history_;
  Client client_;
  Dice& dice_ = scheduler().dice();
};

std::unique_ptr<Workload> idempotent_producer(Scene scene, const char* topic);
// Protocol 2 is that of KIP-890.
std::unique_ptr<Workload> transactional_producer(Scene scene, int protocol);
std::unique_ptr<Workload> pipeline(Scene scene, int protocol);
std::unique_ptr<Workload> hasty_producer(Scene scene, const char* topic);
std::unique_ptr<Workload> random_reader(Scene scene);
std::unique_ptr<Workload> session_reader(Scene scene);
std::unique_ptr<Workload> committer(Scene scene);
std::unique_ptr<Workload> classic_member(Scene scene);
std::unique_ptr<Workload> consumer_group(Scene scene);
std::unique_ptr<Workload> streams_group(Scene scene);
std::unique_ptr<Workload> share_consumer(Scene scene);
std::unique_ptr<Workload> cluster_operator(Scene scene);

}  // namespace barnabas::node::simulation
