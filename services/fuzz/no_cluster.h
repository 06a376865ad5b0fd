// A service whose requests all fail at once, in a node of the cluster "cluster-1".
#pragma once

#include "services/admin/service.h"

namespace barnabas::services {

class NoCluster final : public client::Sender, public Node {
 public:
  void send(client::Target, std::unique_ptr<client::Call>) override {}  // fails the call
  void after(std::chrono::milliseconds, client::Callback<void>) override {}

  std::int32_t id() const override { return 1; }
  ClusterInfo cluster() const override { return {"cluster-1", 1}; }
  std::string trouble() const override { return {}; }
  std::string quorum_outage() const override { return {}; }
  std::string backlog() const override { return {}; }
  std::future<std::vector<OpenConnection>> connections() const override {
    std::promise<std::vector<OpenConnection>> none;
    none.set_value({});
    return none.get_future();
  }
  std::vector<ClientEvent> client_events() const override { return {}; }
  std::vector<cluster::DamagedReplica> damaged_replicas() const override { return {}; }
  bool is_small() const override { return true; }
  void metrics(MetricsLevel, std::move_only_function<void(PackedText)> done) const override {
    done(PackedText());
  }
  const security::Authorizer* authorizer() const override { return nullptr; }
};

inline std::shared_ptr<Service> service_without_cluster(
    Workers& workers, std::shared_ptr<client::RegistryClient> schemas = nullptr) {
  const auto none = std::make_shared<NoCluster>();
  return std::make_shared<Service>(
      ServiceParts{.sender = none, .workers = &workers, .node = none, .schemas = std::move(schemas)});
}

}  // namespace barnabas::services
