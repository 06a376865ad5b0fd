// kafka-broker-api-versions
#include "tools/commands/broker_api_versions.h"

#include <algorithm>
#include <map>

#include "client/admin/cluster.h"
#include "protocol/api_list.h"
#include "tools/admin/client.h"
#include "tools/commands/commands.h"
#include "tools/framework/print.h"

namespace barnabas::tools {
namespace {

using protocol::ApiInfo;
using protocol::ApiVersionsResponse;

Syntax versions_syntax() {
  return connecting("Prints the requests that each broker supports, with their versions.", {});
}

// "Fetch(1): 4 to 18 [usable: 18]"
std::string text_of(const ApiVersionsResponse::ApiVersion& range) {
  const ApiInfo* api = protocol::find_api(range.api_key);
  const bool known = api != nullptr && api->kafka_max_version >= api->kafka_min_version;
  std::string text = concat(known ? api->name : "UNKNOWN", "(", range.api_key, "): ", range.min_version);
  if (range.max_version != range.min_version) text += concat(" to ", range.max_version);
  if (!known) return text;
  if (api->kafka_max_version < range.min_version) return text + " [unusable: node too new]";
  if (range.max_version < api->kafka_min_version) return text + " [unusable: node too old]";
  return concat(text, " [usable: ", std::min(api->kafka_max_version, range.max_version), "]");
}

std::string text_of(const ApiVersionsResponse& response) {
  std::map<std::int16_t, std::string> lines;
  for (const auto& range : response.api_keys) lines.emplace(range.api_key, text_of(range));
  for (const ApiInfo& api : protocol::kApis) {
    const auto key = static_cast<std::int16_t>(api.key);
    if (api.on_broker) lines.emplace(key, concat(api.name, "(", key, "): UNSUPPORTED"));
  }
  std::string text;
  for (const auto& [key, line] : lines) text += concat(text.empty() ? "" : ",\n\t", line);
  return concat("(\n\t", text, "\n)");
}

std::vector<client::Node> find_brokers(AdminClient& admin, const AdminSettings& settings) {
  try {
    return admin.nodes().nodes;
  } catch (const Failure&) {
    std::vector<std::string> servers;
    for (const client::Address& server : settings.bootstrap_servers)
      servers.push_back(concat(server, " (id: -1 rack: null isFenced: false)"));
    throw runtime_exception("Request METADATA failed on brokers [", joined(servers, ", "), "]");
  }
}

}  // namespace

void print_api_versions(AdminClient& admin, const std::vector<client::Node>& nodes) {
  for (const client::Node& broker : nodes) {
    print(concat(broker.address, " (id: ", broker.id, " rack: ", broker.rack.value_or("null"),
                 " isFenced: false) -> "));
    try {
      const auto response = admin.call(client::describe_versions(node(broker.id)));
      throw_if_error(response.error_code);
      print_line(text_of(response));
    } catch (const Failure& failure) {
      print_line("ERROR: ", failure.to_string());
    }
  }
}

int run_broker_api_versions(Arguments arguments) {
  const Options options(versions_syntax(), arguments);
  require_servers(options);
  AdminSettings settings = admin_settings(options);
  settings.retries = false;  // the only tool that does not wait for a broker
  settings.request_timeout =
      std::min<std::chrono::milliseconds>(settings.request_timeout, std::chrono::seconds(5));
  AdminClient admin(settings);
  print_api_versions(admin, find_brokers(admin, settings));
  return 0;
}

}  // namespace barnabas::tools
