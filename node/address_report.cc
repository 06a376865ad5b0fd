#include "node/address_report.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <nlohmann/json.hpp>

#include "common/encoding/json.h"
#include "common/host_port.h"
#include "common/strings/joined.h"

namespace barnabas::node {
namespace {

constexpr std::string_view kStandardError = "stderr";
constexpr std::string_view kReportStart = R"({"bootstrap_servers":)";

// An address that clients on this machine can use.
std::string usable(const std::string& host, std::uint16_t port) {
  const bool is_any = host.empty() || host == "0.0.0.0" || host == "::";
  return client::Address{is_any ? "127.0.0.1" : host, port}.to_string();
}

json::Value url_or_null(const std::vector<std::string>& urls) {
  if (urls.empty()) return nullptr;
  const std::size_t start = urls.front().find("://") + 3;
  const auto address = parse_host_port(urls.front().substr(start)).value_or(HostPort());
  return urls.front().substr(0, start) + usable(address.host, address.port);
}

std::string report_of(const std::vector<const Server*>& servers) {
  std::vector<std::string> bootstrap;
  json::Value nodes = json::Value::array();
  for (const Server* server : servers) {
    const broker::ListenerSettings& all = server->node().parts().listeners;
    json::Value listeners = json::Value::object();
    for (const auto* kind : {&all.advertised, &all.advertised_controller})
      for (const broker::ListenerEndpoint& one : *kind) listeners[one.name] = usable(one.host, one.port);
    if (!all.advertised.empty()) bootstrap.push_back(listeners.front());
    nodes.push_back({{"node_id", server->node().node_id()},
                     {"listeners", std::move(listeners)},
                     {"http", url_or_null(server->http().admin_addresses())}});
  }
  const Server& first = *servers.front();
  json::Value report{{"bootstrap_servers", joined(bootstrap)},
                     {"http", url_or_null(first.http().admin_addresses())}};
  if (first.has_test_controls()) report["token"] = first.http().token();
  if (const auto urls = first.http().registry_addresses(); !urls.empty())
    report["schema_registry"] = url_or_null(urls);
  if (const auto urls = first.http().rest_proxy_addresses(); !urls.empty())
    report["rest_proxy"] = url_or_null(urls);
  report["cluster_id"] = first.cluster_id();
  report["nodes"] = std::move(nodes);
  return json::print(report) + "\n";
}

}  // namespace

AddressReport::AddressReport(const broker::ConfigTexts& texts) {
  if (const auto found = texts.find("barnabas.addresses.file"); found != texts.end())
    path_ = trim(found->second);
  remove();
}

// Leaves any other file, which a wrong setting may name.
void AddressReport::remove() const {
  std::error_code ignored;
  if (path_ == kStandardError || !std::filesystem::is_regular_file(path_, ignored)) return;
  std::string start(kReportStart.size(), ' ');
  std::ifstream(path_).read(start.data(), std::ssize(start));
  if (start == kReportStart) std::filesystem::remove(path_, ignored);
}

Result<void, std::string> AddressReport::publish(const std::vector<const Server*>& servers) const {
  if (path_.empty()) return {};
  const std::string line = report_of(servers);
  if (path_ == kStandardError) {
    std::fputs(line.c_str(), stderr);
    return {};
  }
  // The file appears with its whole content, only its owner can read it, and it replaces no other.
  std::string temporary = concat(path_, ".", std::string(6, 'X'));
  const int fd = ::mkostemp(temporary.data(), O_CLOEXEC);
  bool is_written = fd >= 0 && ::write(fd, line.data(), line.size()) == std::ssize(line);
  if (fd >= 0) ::close(fd);
  // Some shared folders have no links. The kernel reports an existing file before it finds that out.
  if (is_written && ::link(temporary.c_str(), path_.c_str()) != 0)
    is_written = (errno == EPERM || errno == EOPNOTSUPP) && ::rename(temporary.c_str(), path_.c_str()) == 0;
  const std::string reason = std::strerror(errno);
  if (fd >= 0) ::unlink(temporary.c_str());
  if (!is_written) return unexpected(concat("barnabas.addresses.file: cannot write ", path_, ": ", reason));
  return {};
}

}  // namespace barnabas::node
