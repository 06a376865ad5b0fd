#include "proxy/state_file.h"

#include <cerrno>
#include <cstdio>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <nlohmann/json.hpp>

#include "common/file_reader.h"
#include "common/json.h"
#include "common/text.h"

namespace barnabas::proxy {
namespace {

using Json = json::Value;

Address address_in(const Json& json) {
  return {json.at("host").get<std::string>(), json.at("port").get<std::uint16_t>()};
}

KnownBroker parse_broker(const Json& json) {
  return {.id = json.at("id").get<std::int32_t>(),
          .upstream = address_in(json),
          .port = json.at("proxy_port").get<std::uint16_t>()};
}

}  // namespace

Result<BrokersByCluster, std::string> read_state(const std::string& path) {
  constexpr std::size_t kMostBytes = 64 << 20;
  if (!path_exists(path)) return BrokersByCluster();
  const auto text = read_file_bytes(path, FileKind::kRegular, kMostBytes);
  if (!text) return unexpected(text.error());
  const auto parsed = json::parse(*text, {.what = "It", .refuses_duplicates = false});
  if (!parsed) return unexpected(concat(path, " is not a state file of the proxy: ", parsed.error()));
  const Json& document = *parsed;
  try {
    BrokersByCluster state;
    for (const auto& [name, brokers] : document.at("clusters").items()) {
      for (const Json& broker : brokers) state[name].brokers.push_back(parse_broker(broker));
    }
    const Json all_servers = document.value("bootstrap_servers", Json::object());  // earlier files have none
    for (const auto& [name, servers] : all_servers.items()) {
      for (const Json& server : servers) state[name].bootstrap_servers.push_back(address_in(server));
    }
    return state;
  } catch (const Json::exception& error) {
    return unexpected(concat(path, " is not a state file of the proxy: ", std::string_view(error.what())));
  }
}

std::string write_state(const std::string& path, const BrokersByCluster& state) {
  Json clusters = Json::object(), servers = Json::object();
  for (const auto& [name, remembered] : state) {
    for (const Address& server : remembered.bootstrap_servers)
      servers[name].push_back({{"host", server.host}, {"port", server.port}});
    Json& list = clusters[name] = Json::array();
    for (const KnownBroker& broker : remembered.brokers) {
      list.push_back({{"id", broker.id},
                      {"host", broker.upstream.host},
                      {"port", broker.upstream.port},
                      {"proxy_port", broker.port}});
    }
  }
  const std::string draft = path + ".new";
  std::ofstream file(draft, std::ios::binary);
  const Json document{{"clusters", std::move(clusters)}, {"bootstrap_servers", std::move(servers)}};
  file << json::print_indented(document, 2) << '\n';
  file.close();
  if (!file || std::rename(draft.c_str(), path.c_str()) != 0)
    return concat("cannot write ", path, ": ", std::string_view(std::strerror(errno)));
  return {};
}

}  // namespace barnabas::proxy
