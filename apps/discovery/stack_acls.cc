#include "apps/discovery/stack_acls.h"

#include <algorithm>
#include <filesystem>
#include <memory>
#include <nlohmann/json.hpp>
#include <system_error>
#include <utility>

#include "common/logging.h"
#include "common/text.h"
#include "storage/posix_file_system.h"

namespace barnabas::apps {
namespace {

const Logger logger("apps.StackAcls");

bool is_present(const std::string& path) {
  std::error_code ignored;
  return std::filesystem::exists(path, ignored);
}

}  // namespace

Result<void, std::string> StackAcls::follow(const client::zookeeper::Nodes& nodes,
                                            const std::string& log_directory,
                                            std::chrono::milliseconds patience) {
  directory_ = log_directory;
  const bool is_loaded = load();
  if (reader_.start([this, &nodes] { return read(nodes); }, patience)) return {};
  if (!is_loaded)
    return unexpected(concat("ZooKeeper does not answer, and ", file(),
                             " with a copy of its ACLs cannot be read. Start ZooKeeper, or delete the file"));
  logger.warn("The ACLs in ZooKeeper are not known yet. Until they are, those of the last run apply, if any");
  return {};
}

std::optional<std::size_t> StackAcls::read(const client::zookeeper::Nodes& nodes) {
  using enum client::zookeeper::Error::Kind;
  auto found = client::zookeeper::read_acl_nodes(nodes);
  if (!found) {
    if (found.error().kind != kRefused && found.error().kind != kMalformed) return std::nullopt;
    warn(concat("The ACLs in ZooKeeper cannot be read, so the last ones still apply: ",
                found.error().message));
    return client::zookeeper::kMostAclNodes / 10;  // pauses for ten seconds
  }
  if (*found != nodes_) {
    apply(std::move(*found));
    is_saved_ = false;
    logger.info("ZooKeeper has ACLs for ", nodes_.size(), " resources");
  }
  if (!is_saved_) save();
  return 2 * nodes_.size();
}

void StackAcls::apply(client::zookeeper::AclNodes nodes) {
  nodes_ = std::move(nodes);
  auto acls = client::zookeeper::acls_of(nodes_);
  if (!acls.damaged.empty())
    warn(concat("The node ", acls.damaged.front(), " in ZooKeeper has no valid ACLs. Its resource is closed ",
                "until they are removed. Nodes like this: ", acls.damaged.size()));
  rules_.store(acls.rules.empty() ? nullptr
                                  : std::make_shared<const security::AclTable>(std::move(acls.rules)));
}

bool StackAcls::load() {
  if (!is_present(file())) return true;
  const auto content = storage::read_file(*storage::posix_file_system(), file());
  const auto json = nlohmann::json::parse(content ? as_text(*content) : "", nullptr, false);
  is_saved_ = json.is_object() && std::ranges::all_of(json, &nlohmann::json::is_string);
  if (is_saved_) apply(json.get<client::zookeeper::AclNodes>());
  return is_saved_;
}

void StackAcls::save() {
  if (!is_present(concat(directory_, "/meta.properties"))) return;  // the server has not formatted it yet
  const std::string text =
      nlohmann::json(nodes_).dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
  const auto written = storage::replace_file(*storage::posix_file_system(), file(), as_bytes(text));
  is_saved_ = written.has_value();
  if (!written)
    warn(concat("The ACLs of ZooKeeper cannot be copied to ", file(), ": ", written.error().to_string()));
}

std::string StackAcls::file() const {
  return concat(directory_, "/barnabas.acls");
}

void StackAcls::warn(std::string text) {
  if (text != warning_) logger.warn(text);
  warning_ = std::move(text);
}

}  // namespace barnabas::apps
