#include "tools/admin/foreign_cluster.h"

#include <nlohmann/json.hpp>
#include <thread>

#include "client/registry/registry_client.h"
#include "common/encoding/json.h"
#include "services/admin/api.h"
#include "services/admin/service.h"

namespace barnabas::tools {
namespace {

AdminSettings foreign_settings(AdminSettings settings, std::string client_id) {
  if (settings.client_id == AdminSettings().client_id) settings.client_id = std::move(client_id);
  // Shorter than the time that a route has, so that its response has the reason.
  settings.request_timeout = std::chrono::seconds(5);
  settings.cluster.connect_timeout = std::chrono::seconds(2);
  return settings;
}

}  // namespace

ForeignCluster::ForeignCluster(const OwnConnection& connection, std::string client_id,
                               std::chrono::milliseconds history_interval)
    : ForeignCluster(connection.admin(), std::move(client_id), history_interval,
                     connection.named_registry() ? connection.registry_transport() : nullptr, {}) {}

ForeignCluster::ForeignCluster(const AdminSettings& settings, std::string client_id,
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

http::Response ForeignCluster::get_patiently(const std::string& target) const {
  const auto end = std::chrono::steady_clock::now() + std::chrono::seconds(30);
  for (;; std::this_thread::sleep_for(std::chrono::milliseconds(250))) {
    http::Response response = router_.ask({.method = "GET", .path = target});
    if (response.status != 503 || std::chrono::steady_clock::now() >= end) return response;
  }
}

std::string reason_of(const http::Response& response) {
  const json::Value error = json::parse_or_null(response.body);
  const std::string* message = json::text_member(error, "message");
  return message != nullptr ? *message : response.body;
}

std::optional<std::string> header_of(const http::Response& response, std::string_view name) {
  for (const auto& [own, value] : response.headers)
    if (own == name) return value;
  return std::nullopt;
}

}  // namespace barnabas::tools
