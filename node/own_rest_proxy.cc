#include "node/own_rest_proxy.h"

#include "broker/cluster/peers.h"
#include "common/text.h"

namespace barnabas::node {
namespace {

// The node's own client, but with connections of its own to the other brokers.
class SeparateConnections final : public client::Sender {
 public:
  explicit SeparateConnections(const Node& node)
      : own_(node.own_client()),
        own_id_(node.node_id()),
        peers_(node.parts().environment.scheduler, node.parts().environment.scheduler.shared_loop(0),
               node.metadata(),
               {node.parts().listeners.inter_broker_name, node.parts().environment.broker_security}, "rest",
               own_id_) {}

  void send(client::Target target, std::unique_ptr<client::Call> call) override {
    if (target.kind == client::Target::Kind::kNode && target.node != own_id_)
      return peers_.send(target.node, std::move(call));
    own_->send(target, std::move(call));
  }
  void after(std::chrono::milliseconds delay, client::Callback<void> done) override {
    own_->after(delay, std::move(done));
  }

 private:
  const std::shared_ptr<client::Sender> own_;
  const std::int32_t own_id_;
  broker::Peers peers_;
};

}  // namespace

OwnRestProxy::OwnRestProxy(const Node& node, admin::Backend& backend, client::RegistryClient* registry,
                           const broker::ConfigLayers& layers)
    : sender_(node.own_client()),
      proxy_({.backend = backend,
              .cluster = *sender_,
              .connect = [&node] { return std::make_shared<SeparateConnections>(node); },
              .registry = registry,
              .authorizer = node.authorizer(),
              .options = {.instance_timeout = std::chrono::milliseconds(
                              layers.integer("barnabas.rest.consumer.timeout.ms"))}}) {}

Result<void, std::string> OwnRestProxy::listen(admin::ServerOptions options,
                                               const broker::ConfigLayers& layers) {
  options.foreign_api = {layers.list("barnabas.rest.allowed.origins"), "GET,POST,PUT,PATCH,DELETE",
                         "Content-Type,Accept,Authorization"};
  options.connections_max = admin::rest::kConnectionsMax;
  auto started = admin::Server::start(options, proxy_.router());
  if (!started) return unexpected(started.error() + ". The address is from barnabas.rest.listeners");
  server_ = std::move(*started);
  for (const std::string& text : options.listeners)
    addresses_.push_back(concat(text.substr(0, text.rfind(':') + 1), server_->ports()[addresses_.size()]));
  return {};
}

void OwnRestProxy::stop() {
  if (server_) server_->stop();
  proxy_.stop();
}

}  // namespace barnabas::node
