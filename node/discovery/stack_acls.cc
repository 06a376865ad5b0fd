#include "node/discovery/stack_acls.h"

#include <algorithm>
#include <memory>
#include <nlohmann/json.hpp>
#include <utility>

#include "common/file_reader.h"
#include "common/json.h"
#include "common/logging.h"
#include "common/text.h"
#include "storage/posix_file_system.h"

namespace barnabas::node {
namespace {

const Logger acls_logger("apps.StackAcls");

constexpr std::chrono::seconds kAfterRefusal{10};
constexpr std::chrono::milliseconds kUntilRestored{500};

}  // namespace

Result<void, std::string> StackAcls::follow(const client::zookeeper::Nodes& nodes,
                                            const std::string& log_directory, Patience patience) {
  directory_ = log_directory;
  const bool has_copy = path_exists(file());
  if (has_copy) load();
  reader_.start([this, &nodes] { return read(nodes); },
                is_known_ ? patience.usual : patience.if_required.value_or(patience.usual));
  if (is_known_) return {};
  if (has_copy)
    return unexpected(concat("The ACLs in ZooKeeper are not known, and ", file(),
                             " with a copy of them cannot be read. Start ZooKeeper, or delete the file"));
  if (patience.if_required)
    return unexpected(
        "The ACLs in ZooKeeper are not known, and with allow.everyone.if.no.acl.found=true their resources "
        "would be open to everybody. Start ZooKeeper and let this broker read them; or remove "
        "zookeeper.connect");
  acls_logger.warn("The ACLs in ZooKeeper are not known yet. They apply as soon as they can be read");
  return {};
}

std::optional<std::chrono::milliseconds> StackAcls::read(const client::zookeeper::Nodes& nodes) {
  using enum client::zookeeper::Error::Kind;
  auto found = client::zookeeper::read_acl_nodes(nodes);
  if (!found) {
    if (found.error().kind != kRefused && found.error().kind != kMalformed) return std::nullopt;
    warn(concat("The ACLs in ZooKeeper cannot be read, so the last ones still apply: ",
                found.error().message));
    return kAfterRefusal;
  }
  const bool had_no_folders = had_no_folders_.exchange(false);
  if ((found->empty() || is_restoring_) && !nodes_.empty()) {
    // The removal of the last ACL leaves the folders. Another broker may just have made them again.
    const auto is_missing = [&nodes](const std::string& path) { return nodes.exists(path) == false; };
    if (is_restoring_ || had_no_folders || std::ranges::all_of(client::zookeeper::acl_folders(), is_missing))
      return restore(nodes);
    if (!std::exchange(was_empty_, true)) return kUntilRestored;
  }
  was_empty_ = false;
  if (!is_known_ || *found != nodes_) {
    apply(std::move(*found));
    is_saved_ = false;
    acls_logger.info("ZooKeeper has ACLs for ", nodes_.size(), " resources");
  }
  if (!is_saved_) save();
  return RepeatedRead::pause_after(2 * nodes_.size());
}

// A resource without its ACLs may be open to everybody.
std::chrono::milliseconds StackAcls::restore(const client::zookeeper::Nodes& nodes) {
  warn("ZooKeeper has lost its ACLs. They still apply, and this broker writes its copy back");
  is_restoring_ = false;
  for (const auto& [path, data] : nodes_) {
    const auto written = nodes.exists(path) == true ? Result<void, client::zookeeper::Error>()
                                                    : client::zookeeper::put_node(nodes, path, data);
    if (written) continue;
    // If ZooKeeper refuses the write, the known ACLs apply until ZooKeeper has other ACLs.
    is_restoring_ = written.error().kind != client::zookeeper::Error::Kind::kRefused;
    had_no_folders_ = true;
    return is_restoring_ ? kUntilRestored : kAfterRefusal;
  }
  return kUntilRestored;
}

void StackAcls::apply(client::zookeeper::AclNodes nodes) {
  nodes_ = std::move(nodes);
  auto acls = client::zookeeper::acls_of(nodes_);
  if (!acls.damaged.empty())
    warn(concat("The node ", acls.damaged.front(), " in ZooKeeper has no valid ACLs. Its resource is closed ",
                "until they are removed. Nodes like this: ", acls.damaged.size()));
  rules_.store(acls.rules.empty() ? nullptr
                                  : std::make_shared<const security::AclTable>(std::move(acls.rules)));
  is_known_ = true;
}

void StackAcls::load() {
  const auto content = storage::read_file(*storage::posix_file_system(), file());
  const auto json = json::parse_or_null(content ? as_text(*content) : "");
  is_saved_ = json.is_object() && std::ranges::all_of(json, &json::Value::is_string);
  if (is_saved_) apply(json.get<client::zookeeper::AclNodes>());
}

void StackAcls::save() {
  if (!path_exists(concat(directory_, "/meta.properties"))) return;  // the server has not formatted it yet
  const std::string text = json::print(nodes_);
  const auto written = storage::replace_file(*storage::posix_file_system(), file(), as_bytes(text));
  is_saved_ = written.has_value();
  if (!written)
    warn(concat("The ACLs of ZooKeeper cannot be copied to ", file(), ": ", written.error().to_string()));
}

std::string StackAcls::file() const {
  return concat(directory_, "/barnabas.acls");
}

void StackAcls::warn(std::string text) {
  if (text != warning_) acls_logger.warn(text);
  warning_ = std::move(text);
}

}  // namespace barnabas::node
