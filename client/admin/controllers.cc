#include "client/admin/controllers.h"

#include <utility>

#include "client/admin/cluster.h"
#include "common/strings/text.h"

namespace barnabas::client {
namespace {

Result<ClusterNodes, Error> controllers_in(Result<protocol::DescribeClusterResponse, Error> response) {
  if (!response) return unexpected(std::move(response.error()));
  if (response->error_code != 0) return refusal(response->error_code, response->error_message);
  return nodes_in(*response);
}

}  // namespace

Controllers::Controllers(network::IoThreads& threads, std::shared_ptr<network::EventLoop> loop,
                         ClusterOptions options, bool only_first)
    : loop_(std::move(loop)),
      options_(std::move(options)),
      only_first_(only_first),
      servers_(threads, loop_, options_) {}

void Controllers::send(Target target, std::unique_ptr<Call> call) {
  if (only_first_) return servers_.send(options_.bootstrap_servers.front(), std::move(call));
  const RequestOptions options{.timeout = call->options().timeout};
  auto described = [this, target, call = std::move(call)](
                       Result<protocol::DescribeClusterResponse, Error> response) mutable {
    const auto all = controllers_in(std::move(response));
    if (all && options_.on_nodes_changed) options_.on_nodes_changed(*all);
    const bool is_named = target.kind == Target::Kind::kNode;
    if (const Node* found = all ? all->find(is_named ? target.node : all->controller_id) : nullptr)
      return servers_.send(found->address, std::move(call));
    ++bootstrap_turn_;
    if (!all) return call->fail(all.error());
    // Not kCannotConnect, so that the next attempt waits.
    call->fail({Error::Kind::kDisconnected, is_named ? concat("the cluster has no controller ", target.node)
                                                     : "the cluster has no active controller"});
  };
  const auto& known = options_.bootstrap_servers;
  servers_.send<protocol::DescribeClusterResponse>(known[bootstrap_turn_ % known.size()],
                                                   cluster_request({.of_controllers = true}), options,
                                                   std::move(described));
}

void Controllers::after(std::chrono::milliseconds delay, Callback<void> done) {
  loop_->post([loop = loop_.get(), stopped = stopped_, delay, done = std::move(done)]() mutable {
    loop->after(delay, [stopped, done = std::move(done)]() mutable {
      if (*stopped) return done(unexpected(Error{Error::Kind::kStopped, "the client is stopped"}));
      done({});
    });
  });
}

void Controllers::stop() {
  *stopped_ = true;
  servers_.stop();
}

}  // namespace barnabas::client
