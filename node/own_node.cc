#include "node/own_node.h"

#include "broker/replication/replica_repairs.h"
#include "common/strings/text.h"
#include "coordinators/groups/group_coordinator.h"
#include "node/catch_up.h"

namespace barnabas::node {
namespace {

services::cluster::DamagedReplica::State shown_state(broker::ReplicaDamage::State state) {
  using Shown = services::cluster::DamagedReplica::State;
  using enum broker::ReplicaDamage::State;
  switch (state) {
    case kWaiting:
      return Shown::kWaiting;
    case kCopying:
      return Shown::kCopying;
    case kRepaired:
      return Shown::kRepaired;
    case kLost:
      return Shown::kLost;
  }
  return Shown::kLost;
}

class OwnNode final : public services::Node {
 public:
  OwnNode(const node::Node& node, MetricsRegistry& metrics, const dispatch::OpenConnections& connections)
      : node_(node),
        metrics_(metrics),
        connections_(connections),
        registration_(metrics.collect([this](MetricsWriter& writer) {
          writer.gauge("barnabas_node_ready", "1 while /readyz answers with 200.", {}, trouble().empty());
        })) {}

  std::int32_t id() const override { return node_.node_id(); }
  services::ClusterInfo cluster() const override {
    const auto image = node_.metadata().get();
    services::ClusterInfo info{node_.cluster_id()};
    if (image->broker(image->controller_id()) != nullptr) info.controller_id = image->controller_id();
    return info;
  }
  std::string trouble() const override {
    if (std::string known = node_.trouble(); !known.empty()) return known;
    const auto image = node_.metadata().get();
    const std::int32_t id = node_.node_id();
    // Such a broker serves its partitions without the controllers, so no probe may take it out of service.
    if (image->controller_id() >= 0 && image->broker_active(id)) return "";
    if (std::string outage = quorum_outage(); !outage.empty()) return outage;
    if (image->controller_id() < 0) return "There is no active controller.";
    const bool is_only_controller = image->controllers().contains(id) && image->broker(id) == nullptr;
    return is_only_controller ? "" : concat("Broker ", id, " is fenced.");
  }
  std::string quorum_outage() const override { return node_.parts().quorum_contact.outage(); }
  std::string backlog() const override {
    return catch_up_.obstacle([this] { return backlog_of(node_); });
  }
  std::future<std::vector<OpenConnection>> connections() const override { return connections_.list(); }
  std::vector<ClientEvent> client_events() const override {
    std::vector<ClientEvent> all;
    node_.parts().client_events.copy_to(all);
    node_.groups().copy_causes_to(all);
    return all;
  }
  std::vector<services::cluster::DamagedReplica> damaged_replicas() const override {
    std::vector<services::cluster::DamagedReplica> all;
    for (const auto& [partition, damage, state] : node_.repairs().damages()) {
      all.push_back({.partition = partition, .state = shown_state(state), .cause = damage.cause});
      if (damage.from >= damage.to) continue;
      all.back().first_offset = damage.from;
      if (damage.to != INT64_MAX) all.back().last_offset = damage.to - 1;
    }
    return all;
  }
  // The other brokers have about as many groups as this one.
  bool is_small() const override {
    constexpr std::size_t kMaxPartitions = 2000, kMaxGroups = 500, kMaxOffsets = 5000;
    const auto image = node_.metadata().get();
    const groups::GroupCounts own = node_.groups().counts();
    const std::size_t brokers = image->brokers().size();
    return image->partition_count() <= kMaxPartitions && own.groups * brokers <= kMaxGroups &&
           own.offsets * brokers <= kMaxOffsets;
  }
  void metrics(MetricsLevel level, std::move_only_function<void(PackedText)> answer) const override {
    scrapes_.run([this, level, answer = std::move(answer)]() mutable { answer(metrics_.scrape(level)); });
  }
  const security::Authorizer* authorizer() const override { return node_.authorizer(); }

 private:
  const node::Node& node_;
  mutable CatchUp catch_up_;
  MetricsRegistry& metrics_;
  const dispatch::OpenConnections& connections_;
  MetricsRegistration registration_;
  // A scrape waits briefly for other brokers, and must not queue behind requests that wait for long.
  mutable WorkQueue scrapes_{work::kScrapes};
};

}  // namespace

std::shared_ptr<const services::Node> own_node(const Node& node, MetricsRegistry& metrics,
                                               const dispatch::OpenConnections& connections) {
  return std::make_shared<OwnNode>(node, metrics, connections);
}

}  // namespace barnabas::node
