#include "node/zookeeper/role_settings.h"

#include <algorithm>
#include <filesystem>
#include <vector>

#include "broker/configs/listeners.h"
#include "broker/configs/map_entries.h"
#include "broker/options/all_options.h"
#include "common/settings/file_reader.h"
#include "common/settings/properties.h"
#include "common/strings/joined.h"
#include "common/strings/text.h"
#include "controller/format.h"
#include "network/socket_address.h"
#include "network/unique_socket.h"
#include "node/log_directories.h"
#include "node/zookeeper/kafka_directories.h"
#include "storage/files/posix_file_system.h"
#include "storage/recovery/stored_logs.h"

namespace barnabas::node {
namespace {

namespace fs = std::filesystem;

constexpr int kControllerPortOffset = 1'000;
constexpr int kPortsToTry = 20;

std::string in_brackets(const std::string& host) {
  return host.contains(':') ? concat("[", host, "]") : host;
}

// Whether a listener could bind the port now.
bool is_free(const std::string& host, std::uint16_t port) {
  const auto addresses = network::resolve_for_binding(host, port);
  if (!addresses || addresses->empty()) return true;  // opening the listener explains it
  const network::SocketAddress& address = addresses->front();
  const network::UniqueSocket socket(::socket(address.family(), SOCK_STREAM | SOCK_CLOEXEC, 0));
  const int on = 1;
  ::setsockopt(socket.get(), SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
  return socket.get() >= 0 && ::bind(socket.get(), address.get(), address.size) == 0;
}

// Depends only on the other settings unless another program has the port, so that the address survives a
// restart.
std::uint16_t controller_port(const broker::ListenerSettings& settings,
                              const broker::ListenerEndpoint& inter) {
  if (inter.port == 0) return 0;
  const int first = inter.port + kControllerPortOffset;
  for (int port = first; port < first + kPortsToTry && port <= UINT16_MAX; ++port) {
    const auto candidate = static_cast<std::uint16_t>(port);
    if (std::ranges::find(settings.broker, candidate, &broker::ListenerEndpoint::port) ==
            settings.broker.end() &&
        is_free(inter.host, candidate))
      return candidate;
  }
  return 0;
}

// A name that no listener of the broker has.
std::string controller_listener(const broker::ConfigTexts& texts) {
  std::string name = "CONTROLLER";
  const auto is_used = [&texts](const char* key, const std::string& start) {
    const auto found = texts.find(key);
    return found != texts.end() && found->second.contains(start);
  };
  while (is_used("listeners", name + "://") || is_used("listener.security.protocol.map", name + ":"))
    name += "_OF_STACK";
  return name;
}

void append(broker::ConfigTexts& texts, const char* key, const std::string& item) {
  const auto found = texts.find(key);
  if (found != texts.end() && !trim(found->second).empty()) found->second += "," + item;
}

Result<broker::ListenerSettings, std::string> listeners_in(const broker::ConfigTexts& texts) {
  const OptionRegistry options = broker::all_options();
  return broker::parse_listeners(
      {options, std::make_shared<const broker::ConfigTexts>(texts), nullptr, nullptr});
}

// Gives the controller listener the security of the inter-broker listener, and returns its name.
std::string define_controller_listener(broker::ConfigTexts& texts, const broker::ListenerSettings& settings) {
  constexpr const char* kMap = "listener.security.protocol.map";
  std::string name = controller_listener(texts);
  texts.try_emplace(kMap, "PLAINTEXT:PLAINTEXT,SSL:SSL,SASL_PLAINTEXT:SASL_PLAINTEXT,SASL_SSL:SASL_SSL");
  texts[kMap] = joined(broker::map_entries(texts[kMap]));
  append(texts, kMap, concat(name, ":", settings.inter_broker_protocol));
  texts["controller.listener.names"] = name;
  texts["barnabas.controller.security.listener"] = settings.inter_broker_name;
  if (const auto mechanism = texts.find("sasl.mechanism.inter.broker.protocol"); mechanism != texts.end())
    texts["sasl.mechanism.controller.protocol"] = mechanism->second;
  return name;
}

bool is_file(const fs::path& path) {
  std::error_code ignored;
  return fs::exists(path, ignored);
}

// Does nothing if the file is missing, or if the copy is equal already.
Result<void, std::string> copy_file(const std::string& directory, std::string_view from,
                                    std::string_view to) {
  const auto content = read_file_bytes(storage::join_path(directory, from));
  const std::string path = storage::join_path(directory, to);
  if (!content || read_file_bytes(path) == *content) return {};
  if (auto done = storage::replace_file(*storage::posix_file_system(), path, as_bytes(*content)); !done)
    return unexpected(done.error().to_string());
  return {};
}

bool has_partition_folder(const std::string& directory) {
  std::error_code ignored;
  for (fs::directory_iterator at(directory, ignored), end; at != end; at.increment(ignored))
    if (at->is_directory(ignored) && storage::partition_of_directory(at->path().filename().string()) &&
        !storage::is_foreign_folder(*storage::posix_file_system(), at->path()))
      return true;
  return false;
}

}  // namespace

Result<client::Address, std::string> make_founder(broker::ConfigTexts& texts, const std::string& host_name) {
  const auto settings = listeners_in(texts);
  if (!settings) return unexpected(settings.error());
  const auto named = [&settings](const broker::ListenerEndpoint& one) {
    return one.name == settings->inter_broker_name;
  };
  const broker::ListenerEndpoint& inter = *std::ranges::find_if(settings->broker, named);
  const broker::ListenerEndpoint& advertised = *std::ranges::find_if(settings->advertised, named);
  const bool is_anywhere = advertised.host.empty() || advertised.host == "0.0.0.0";
  const std::string host = is_anywhere ? host_name : advertised.host;
  if (settings->controller.empty()) {
    const std::uint16_t port = controller_port(*settings, inter);
    append(texts, "listeners",
           concat(define_controller_listener(texts, *settings), "://", in_brackets(inter.host), ":", port));
  } else if (inter.protocol == "PLAINTEXT" && settings->controller.front().protocol == "PLAINTEXT") {
    texts["barnabas.controller.security.listener"] = inter.name;
  } else {
    return client::Address{host, settings->controller.front().port};
  }
  const auto text_of = [](const std::string& name, const broker::ListenerEndpoint& at) {
    return concat(name, "://", in_brackets(at.host), ":", at.port);
  };
  std::string& told = texts["advertised.listeners"] = "";
  for (const broker::ListenerEndpoint& one : settings->advertised) told += text_of(one.name, one) + ",";
  told += text_of(texts["controller.listener.names"], advertised);
  return client::Address{host, advertised.port};
}

void make_member(broker::ConfigTexts& texts, const client::Address& controller) {
  if (const auto settings = listeners_in(texts); settings && settings->controller.empty())
    define_controller_listener(texts, *settings);
  texts["process.roles"] = "broker";
  texts.erase("barnabas.cluster.id");  // that of the founder applies
  const std::string name = texts["controller.listener.names"];
  std::string listeners;
  for (const std::string& listener : split(texts["listeners"], ','))
    if (!listener.starts_with(name + "://")) listeners += concat(listeners.empty() ? "" : ",", listener);
  texts["listeners"] = listeners;
  texts["controller.quorum.bootstrap.servers"] = concat(in_brackets(controller.host), ":", controller.port);
}

void share_control(broker::ConfigTexts& texts, const std::vector<client::Address>& others) {
  texts["barnabas.controllers.may.join"] = texts["controller.quorum.auto.join.enable"] = "true";
  if (others.empty()) return;
  texts.erase("barnabas.cluster.id");  // that of the others applies
  std::string servers;
  for (const client::Address& one : others)
    servers += concat(servers.empty() ? "" : ",", in_brackets(one.host), ":", one.port);
  texts["controller.quorum.bootstrap.servers"] = servers;
}

std::string plain_address(const broker::ConfigTexts& texts, const std::string& host_name) {
  const auto settings = listeners_in(texts);
  if (!settings) return {};
  const auto plain = std::ranges::find(settings->broker, "PLAINTEXT", &broker::ListenerEndpoint::protocol);
  if (plain == settings->broker.end()) return {};
  const bool is_anywhere = plain->host.empty() || plain->host == "0.0.0.0";
  return client::Address{is_anywhere ? host_name : plain->host, plain->port}.to_string();
}

std::vector<client::Address> advertised_addresses(const broker::ConfigTexts& texts,
                                                  const std::string& host_name) {
  std::vector<client::Address> addresses;
  if (const auto settings = listeners_in(texts))
    for (const broker::ListenerEndpoint& one : settings->advertised)
      addresses.push_back({one.host.empty() || one.host == "0.0.0.0" ? host_name : one.host, one.port});
  return addresses;
}

Result<void, std::string> copy_identities(const std::vector<std::string>& directories) {
  for (const std::string& directory : directories)
    if (auto done = copy_file(directory, "meta.properties", kIdentityCopy); !done) return done;
  return {};
}

Result<void, std::string> restore_identities(const std::vector<std::string>& directories) {
  for (const std::string& directory : directories)
    if (!is_file(fs::path(directory) / "meta.properties"))
      if (auto done = copy_file(directory, kIdentityCopy, "meta.properties"); !done) return done;
  return {};
}

HeldData held_data(const broker::ConfigTexts& texts) {
  HeldData held;
  bool is_joining = false;
  bool has_owner = false;
  const std::vector<std::string> directories = log_directory_paths(texts);
  for (const std::string& directory : directories) {
    const fs::path path(directory);
    if (is_file(path / "bootstrap.checkpoint") || is_file(path / "__cluster_metadata-0") ||
        is_file(path / controller::kImportFile))
      held.kind = HeldData::Kind::kMetadata;
    is_joining |= is_file(path / controller::kJoiningFile);
    held.is_imported |= is_file(path / kKafkaIdentityFile);
    if (held.kind == HeldData::Kind::kNothing && (held.is_imported || is_file(path / kFileOfUsedDirectory)))
      held.kind = HeldData::Kind::kRecords;
    const std::string content = read_file_bytes(path / "meta.properties").value_or("");
    has_owner |= !content.empty() || is_file(path / "barnabas.founder");
    if (content.empty()) continue;
    const Properties properties = parse_properties(content);
    const std::string* version = find_property(properties, "version");
    const bool is_old = version == nullptr || *version == "0";
    if (is_old) held.kind = HeldData::Kind::kMetadata;
    if (const std::string* id = find_property(properties, "cluster.id"); id && held.cluster_id.empty())
      held.cluster_id = *id;
    const std::string* node = find_property(properties, is_old ? "broker.id" : "node.id");
    if (node != nullptr && !held.node_id) held.node_id = parse_number<std::int32_t>(trim(*node));
    held.needs_import |= is_old && node != nullptr;
  }
  held.needs_import |= held.kind == HeldData::Kind::kRecords && !has_owner && !held.is_imported &&
                       !is_joining && std::ranges::any_of(directories, has_partition_folder);
  if (is_joining) held.kind = HeldData::Kind::kRecords;
  return held;
}

}  // namespace barnabas::node
