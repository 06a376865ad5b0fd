#include "apps/foreign_cluster.h"

#include "client/registry/registry_client.h"
#include "services/admin/api.h"
#include "services/admin/service.h"

namespace barnabas::apps {
namespace {

tools::AdminSettings foreign_settings(tools::AdminSettings settings, std::string client_id) {
  if (settings.client_id == tools::AdminSettings().client_id) settings.client_id = std::move(client_id);
  // Shorter than the time that a route has, so that its response has the reason.
  settings.request_timeout = std::chrono::seconds(5);
  settings.cluster.connect_timeout = std::chrono::seconds(2);
  return settings;
}

client::RegistryTransport registry_of(const tools::Options& options) {
  if (std::ranges::count(options.order(), "schema-registry") == 0)
    return nullptr;  // not all commands have it
  auto transport = client::registry_transport(options.value("schema-registry"));
  if (!transport) options.refuse(transport.error());
  return std::move(*transport);
}

}  // namespace

ForeignCluster::ForeignCluster(const tools::Options& options, std::string client_id,
                               std::chrono::milliseconds history_interval)
    : ForeignCluster(tools::admin_settings(options), std::move(client_id), history_interval,
                     registry_of(options), {}) {}

ForeignCluster::ForeignCluster(const tools::AdminSettings& settings, std::string client_id,
                               std::chrono::milliseconds history_interval, client::RegistryTransport registry,
                               std::string name)
    : client_(foreign_settings(settings, std::move(client_id))),
      service_(std::make_shared<services::Service>(services::ServiceParts{
          .sender = std::shared_ptr<client::Sender>(&client_.sender(), [](client::Sender*) {}),
          .workers = &workers_,
          .name = std::move(name),
          .history_interval = history_interval,
          .schemas = registry ? std::make_shared<client::RegistryClient>(
                                    services::Workers::stepping_aside(std::move(registry)))
                              : nullptr,
          .logins = services::login_of(settings.cluster.security.get(), "The requests of this console")})),
      router_(services::make_api(*service_)) {}

ForeignCluster::~ForeignCluster() {
  client_.stop();
  workers_.stop();
}

}  // namespace barnabas::apps
