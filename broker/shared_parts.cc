#include "broker/shared_parts.h"

#include <set>
#include <utility>

#include "broker/configs/component_settings.h"
#include "broker/served_apis.h"

namespace barnabas::broker {
namespace {

std::set<std::string> listeners_without_host(const ListenerSettings& listeners) {
  std::set<std::string> names;
  for (const auto& endpoint : listeners.advertised)
    if (endpoint.host.empty()) names.insert(endpoint.name);
  // Other nodes check the advertised host against the certificate, which has the machine's name.
  for (const auto& endpoint : listeners.advertised_controller)
    if (endpoint.host.empty() && !endpoint.protocol.contains("SSL")) names.insert(endpoint.name);
  return names;
}

// Empty for an unknown id.
std::string topic_name(const controller::MetadataImage& image, const Uuid& id) {
  const auto topic = image.topic(id);
  return topic ? topic->name : std::string();
}

std::int16_t protocol_number(const std::string& protocol) {
  if (protocol == "SSL") return 1;
  if (protocol == "SASL_PLAINTEXT") return 2;
  return protocol == "SASL_SSL" ? 3 : 0;
}

}  // namespace

SharedParts::SharedParts(const NodeEnvironment& given, LiveConfigs& live, NodeIdentity own,
                         ListenerSettings bound)
    : environment(given),
      configs(live),
      identity(std::move(own)),
      listeners(std::move(bound)),
      addresses(identity.node_id, listeners_without_host(listeners),
                live.layers()->flag("barnabas.advertise.adaptive"),
                live.layers()->list("barnabas.advertise.localhost.to")),
      unreached(given.scheduler, std::bind_front(&SharedParts::note, this)),
      authorization(*live.layers()),
      request_log(given.clock, [this](const Uuid& id) { return topic_name(*metadata.get(), id); }),
      request_metrics(given.metrics, given.clock),
      client_quotas(given.clock, given.metrics, client_quota_windows(*live.layers())),
      client_metrics(client_metrics_limits(*live.layers()), given.clock, system_random()),
      logs(given.files, given.clock, given.random, log_manager_config(*live.layers(), given.log_files_max)) {}

controller::Endpoint SharedParts::registered(const ListenerEndpoint& endpoint) const {
  return {endpoint.name, endpoint.host.empty() ? identity.host_name : endpoint.host, endpoint.port,
          protocol_number(endpoint.protocol)};
}

void SharedParts::note(ClientEvent event) {
  event.time_ms = environment.clock.wall_ms();
  client_events.add(std::move(event));
}

void SharedParts::add_connection_apis(dispatch::ApiTable& apis, const MetadataCache& features) {
  add_login_apis(apis);
  add_api_versions(apis, features, *this);
}

}  // namespace barnabas::broker
