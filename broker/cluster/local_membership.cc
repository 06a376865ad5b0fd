#include "broker/cluster/local_membership.h"

#include <algorithm>
#include <chrono>
#include <future>
#include <thread>
#include <utility>

#include "common/logging.h"

namespace barnabas::broker {
namespace {

const Logger local_membership_logger("kafka.server.BrokerServer");
constexpr std::chrono::milliseconds kLocalRegistrationPause(50);
constexpr std::chrono::seconds kLongestFarewell(1);
constexpr std::chrono::milliseconds kFarewellPause(5);

// Blocks until the controller calls back.
template <class Reply, class Ask>
Reply wait_for(Ask&& ask) {
  std::promise<Reply> promise;
  auto future = promise.get_future();
  ask([&promise](Reply reply) { promise.set_value(std::move(reply)); });
  return future.get();
}

bool have_active_brokers_caught_up(controller::Controller& controller) {
  const auto quorum = wait_for<controller::QuorumDescription>(
      [&](auto done) { controller.describe_quorum(std::move(done)); });
  const auto image = controller.image();
  return std::ranges::all_of(image->brokers(), [&quorum](const auto& broker) {
    const auto has_all = [&](const controller::ReplicaProgress& observer) {
      return observer.key.id == broker.first && observer.log_end_offset >= quorum.high_watermark;
    };
    return !broker.second->active() || std::ranges::any_of(quorum.observers, has_all);
  });
}

}  // namespace

Result<void, std::string> LocalMembership::join(const controller::BrokerDescription& broker) {
  for (;; std::this_thread::sleep_for(kLocalRegistrationPause)) {
    const auto epoch = wait_for<controller::ApiResult<std::int64_t>>(
        [&](auto done) { controller_.register_broker(broker, std::move(done)); });
    if (epoch) {
      epoch_ = *epoch;
      return {};
    }
    // At a new address, this refusal lasts for at most half a session.
    if (epoch.error().code != protocol::ErrorCode::kDuplicateBrokerRegistration)
      return unexpected(epoch.error().message);
  }
}

Result<void, std::string> LocalMembership::serve() {
  const auto unfenced = wait_for<controller::ApiError>(
      [&](auto done) { controller_.unfence_broker(broker_id_, epoch_, std::move(done)); });
  if (!unfenced.ok()) return unexpected(unfenced.message);
  return {};
}

void LocalMembership::leave() {
  if (epoch_ < 0) return;
  wait_for<controller::ApiError>(
      [&](auto done) { controller_.begin_controlled_shutdown(broker_id_, epoch_, std::move(done)); });
  if (controller_.image()->brokers().size() <= 1) return;
  // Otherwise the other brokers would describe this one as unfenced for as long as the controller is down.
  const auto fenced = wait_for<controller::ApiError>(
      [&](auto done) { controller_.fence_broker(broker_id_, epoch_, std::move(done)); });
  // They learn of that, and of their new partitions, only while this node's listener is open.
  const auto deadline = std::chrono::steady_clock::now() + kLongestFarewell;
  while (fenced.ok() && !have_active_brokers_caught_up(controller_) &&
         std::chrono::steady_clock::now() < deadline)
    std::this_thread::sleep_for(kFarewellPause);
}

controller::HealthVerdict LocalMembership::exchange_vitals(controller::Vitals vitals) {
  if (!awaits_verdict_.exchange(true))
    controller_.report_vitals(broker_id_, std::move(vitals),
                              [this](const controller::ApiResult<controller::HealthVerdict>& verdict) {
                                const MutexLock answered(mutex_);
                                verdict_ = verdict.value_or(controller::HealthVerdict());
                                awaits_verdict_ = false;
                              });
  const MutexLock lock(mutex_);
  return verdict_;
}

void LocalMembership::directories_changed(std::vector<Uuid> online) {
  if (epoch_ < 0) return;
  controller_.change_directories(
      broker_id_, epoch_, std::move(online), [](const controller::ApiError& error) {
        if (!error.ok())
          local_membership_logger.error("Failed to report a failed log directory to the controller: ",
                                        error.message);
      });
}

}  // namespace barnabas::broker
