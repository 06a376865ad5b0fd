// rpk cluster
#include <algorithm>
#include <thread>

#include "client/admin/cluster.h"
#include "client/admin/health.h"
#include "tools/admin/topics.h"
#include "tools/framework/print.h"
#include "tools/rpk/call.h"
#include "tools/rpk/properties.h"

namespace barnabas::tools::rpk {
namespace {

// Prints the overview, and returns whether the cluster is healthy.
bool print_health(AdminClient& admin) {
  const auto cluster = admin.call(client::describe_cluster({.with_fenced = true}));
  const auto [all, down, leaderless, behind, reasons] = client::health_of(cluster, list_topics(admin, true));
  const auto list = [](const auto& items) { return concat("[", joined(items, " "), "]"); };
  print("CLUSTER HEALTH OVERVIEW\n=======================\n");
  print_columns({{"Healthy:", concat(reasons.empty())},
                 {"Unhealthy reasons:", list(reasons)},
                 {"Controller ID:", concat(cluster.controller_id)},
                 {"All nodes:", list(all)},
                 {"Nodes down:", list(down)},
                 {concat("Leaderless partitions (", leaderless.size(), "):"), list(leaderless)},
                 {concat("Under-replicated partitions (", behind.size(), "):"), list(behind)}});
  std::fflush(stdout);
  return reasons.empty();
}

// As a broker has it now.
ConfigEntry find_setting(AdminClient& admin, std::string_view setting) {
  const std::string id = concat(admin.nodes().nodes.at(0).id);
  const auto all = describe_configs(admin, ConfigType::kBroker, {id}, false).at(id);
  const auto found = std::ranges::find(all, setting, &ConfigEntry::name);
  return found == all.end() ? ConfigEntry() : *found;
}

}  // namespace

int cluster_info(const Call& call) {
  AdminClient admin(call.admin());
  const client::ClusterNodes& cluster = admin.nodes();
  print("CLUSTER\n=======\n" + cluster.cluster_id + "\n\nBROKERS\n=======\n");
  std::vector<Row> rows{{"ID", "HOST", "PORT"}};
  for (const client::Node& one : cluster.nodes)
    rows.push_back({concat(one.id, one.id == cluster.controller_id ? "*" : ""), one.address.host,
                    concat(one.address.port)});
  print_columns(rows);
  if (list_topics(admin, false).empty()) return 0;
  print("\nTOPICS\n======\n");
  return topic_list(call);
}

int cluster_health(const Call& call) {
  constexpr int kUnhealthy = 10;
  AdminClient admin(call.admin());
  const bool waits = call.is_on("exit-when-healthy"), watches = call.is_on("watch");
  for (;; std::this_thread::sleep_for(std::chrono::seconds(1))) {
    const bool is_healthy = print_health(admin);
    if (waits ? is_healthy : !watches) return is_healthy ? 0 : kUnhealthy;
  }
}

int set_property(const Call& call) {
  const std::string& first = call.arguments().front();
  const auto equals = first.find('=');
  if (call.arguments().size() != (equals == std::string::npos ? 2 : 1))
    refuse("give one property and its value");
  const std::string property = first.substr(0, equals);
  const std::string value = equals == std::string::npos ? call.arguments()[1] : first.substr(equals + 1);
  if (restricts_access(property, value))
    refuse(concat(property, " restricts access, and has no effect here"));
  const std::string setting(setting_of_property(property));
  if (setting.empty()) {
    print_error_line(property, " has no effect here");
    return 0;
  }
  AdminClient admin(call.admin());
  const ConfigEntry before = find_setting(admin, setting);
  // Kafka cannot change some settings while it runs, but stacks often set them to what they are.
  if (before.value != value) {
    try {
      alter_configs(admin, ConfigType::kBroker, "", {.set = {{setting, value}}, .removed = {}});
    } catch (const Failure& failure) {
      if (!failure.message().starts_with("Cannot update these configs dynamically")) throw;
      refuse(concat(property, " can be set only at the start: redpanda start --set ", property, "=", value));
    }
  }
  print_line("Successfully updated configuration.");
  return 0;
}

int get_property(const Call& call) {
  const std::string& property = call.arguments().front();
  const std::string_view setting = setting_of_property(property);
  if (setting.empty()) refuse(concat("property '", property, "' not found"));
  AdminClient admin(call.admin());
  std::optional<std::string> value = find_setting(admin, setting).value;
  // These two have their defaults in hours.
  if (!value && (setting == "log.retention.ms" || setting == "log.roll.ms")) {
    const auto hours = find_setting(admin, concat(setting.substr(0, setting.size() - 2), "hours")).value;
    value = concat(
        std::max<std::int64_t>(parse_number<std::int64_t>(hours.value_or("")).value_or(-1) * 3'600'000, -1));
  }
  print_line(value.value_or("null"));
  return 0;
}

}  // namespace barnabas::tools::rpk
