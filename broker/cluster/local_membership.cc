#include "broker/cluster/local_membership.h"

#include <future>
#include <utility>

#include "common/logging.h"

namespace barnabas::broker {
namespace {

const Logger local_membership_logger("kafka.server.BrokerServer");

// Blocks until the controller calls back.
template <class Reply, class Ask>
Reply wait_for(Ask&& ask) {
  std::promise<Reply> promise;
  auto future = promise.get_future();
  ask([&promise](Reply reply) { promise.set_value(std::move(reply)); });
  return future.get();
}

}  // namespace

Result<void, std::string> LocalMembership::join(const controller::BrokerDescription& broker) {
  const auto epoch = wait_for<controller::ApiResult<std::int64_t>>(
      [&](auto done) { controller_.register_broker(broker, std::move(done)); });
  if (!epoch) return unexpected(epoch.error().message);
  epoch_ = *epoch;
  return {};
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
  // Otherwise the other brokers would describe this one as unfenced for as long as the controller is down.
  if (controller_.image()->brokers().size() > 1)
    wait_for<controller::ApiError>(
        [&](auto done) { controller_.fence_broker(broker_id_, epoch_, std::move(done)); });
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
