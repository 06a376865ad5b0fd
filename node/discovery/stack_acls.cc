#include "node/discovery/stack_acls.h"

#include <algorithm>
#include <memory>
#include <nlohmann/json.hpp>
#include <tuple>
#include <utility>

#include "common/crc32c.h"
#include "common/file_reader.h"
#include "common/json.h"
#include "common/logging.h"
#include "common/text.h"
#include "storage/posix_file_system.h"

namespace barnabas::node {
namespace {

const Logger acls_logger("apps.StackAcls");

constexpr std::chrono::seconds kAfterRefusal{10};
// Begins the data of a root below which a broker has written its copy back. The checksum and the time of that
// copy follow.
constexpr std::string_view kRestoredMark = "restored by Barnabas ";

Result<AclRoots, client::zookeeper::Error> read_roots(const client::zookeeper::Nodes& nodes) {
  AclRoots roots;
  for (const std::string& path : client::zookeeper::acl_roots()) {
    auto root = nodes.get(path);
    if (client::zookeeper::has_failed(root)) return unexpected(root.error());
    if (root) roots[path] = std::move(*root);
  }
  return roots;
}

std::string_view mark_of(const AclRoots::value_type& root) {
  return root.second.data;
}

std::string mark_without_time(const client::zookeeper::AclNodes& copy) {
  const std::string text = json::print(copy);
  return concat(kRestoredMark, crc32c(as_bytes(text)), ' ');
}

// Whether the mark is that of the same copy, or of a newer one.
bool mark_covers(std::string_view mark, const client::zookeeper::AclNodes& copy, std::int64_t copied_ms) {
  if (!mark.starts_with(kRestoredMark)) return false;
  return mark.starts_with(mark_without_time(copy)) ||
         parse_number<std::int64_t>(mark.substr(mark.rfind(' ') + 1)).value_or(0) > copied_ms;
}

std::int64_t modified_ms_of(const std::string& file) {
  return storage::posix_file_system()->info(file).value_or(storage::FileInfo()).modified_ms;
}

std::map<std::string, std::int64_t> times_of(const AclRoots& roots) {
  std::map<std::string, std::int64_t> times;
  for (const auto& [path, root] : roots) times[path] = root.created_ms;
  return times;
}

// The rules of `wanted` that `rules` lacks. All have the same resource.
std::vector<security::AclRule> missing_rules(std::vector<security::AclRule> wanted,
                                             const std::vector<security::AclRule>& rules) {
  const auto key = [](const security::AclRule& rule) {
    return std::tie(rule.principal, rule.host, rule.operation, rule.allows);
  };
  std::erase_if(wanted, [&](const auto& rule) { return std::ranges::count(rules, key(rule), key) > 0; });
  return wanted;
}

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
  // A mark counts only if it was there before the ACLs were read. A loss counts also during that read.
  const auto before = is_from_file_ ? read_roots(nodes) : AclRoots();
  if (!before) return after_failure(before.error());
  auto found = client::zookeeper::read_acl_nodes(nodes);
  if (!found) return after_failure(found.error());
  const auto roots = read_roots(nodes);
  if (!roots) return after_failure(roots.error());
  if (is_from_file_ && !std::ranges::equal(*before, *roots, {}, mark_of, mark_of)) return std::nullopt;
  auto created_ms = times_of(*roots);
  if (must_restore(*roots)) {
    apply(*found);
    is_mixed_ = true;
    const auto restored = restore(nodes, *found);
    const bool is_refused = !restored && restored.error().kind == client::zookeeper::Error::Kind::kRefused;
    return is_refused ? std::optional<std::chrono::milliseconds>(kAfterRefusal) : std::nullopt;
  }
  is_from_file_ = false;
  if (!is_known_ || std::exchange(is_mixed_, false) || *found != nodes_ || created_ms != created_ms_) {
    nodes_ = std::move(*found);
    created_ms_ = std::move(created_ms);
    apply();
    is_saved_ = false;
    acls_logger.info("ZooKeeper has ACLs for ", nodes_.size(), " resources");
  }
  if (!is_saved_) save();
  return RepeatedRead::pause_after(2 * nodes_.size());
}

std::optional<std::chrono::milliseconds> StackAcls::after_failure(const client::zookeeper::Error& error) {
  using enum client::zookeeper::Error::Kind;
  if (error.kind != kRefused && error.kind != kMalformed) return std::nullopt;
  warn(concat("The ACLs in ZooKeeper cannot be read, so the last ones still apply: ", error.message));
  return kAfterRefusal;
}

bool StackAcls::must_restore(const AclRoots& roots) const {
  return std::ranges::any_of(client::zookeeper::acl_roots(), [&](const std::string& path) {
    const auto root = roots.find(path);
    // Another broker was first. This one has been down, so its copy may have ACLs that were removed since.
    if (is_from_file_ && root != roots.end() && mark_covers(mark_of(*root), nodes_, copied_ms_)) return false;
    if (const auto known = created_ms_.find(path); known != created_ms_.end())
      return root == roots.end() || root->second.created_ms != known->second;
    const auto is_below = [&path](const auto& node) { return node.first.starts_with(path + "/"); };
    return is_from_file_ && std::ranges::any_of(nodes_, is_below) &&
           (root == roots.end() || root->second.created_ms > copied_ms_);
  });
}

// A resource without its ACLs may be open to everybody. So the copy is added to what ZooKeeper has now.
Result<void, client::zookeeper::Error> StackAcls::restore(const client::zookeeper::Nodes& nodes,
                                                          const client::zookeeper::AclNodes& found) {
  using client::zookeeper::acls_of;
  if (!nodes_.empty())
    warn("ZooKeeper has lost its ACLs. They still apply, and this broker writes its copy back");
  for (const auto& node : nodes_) {
    auto missing = acls_of({node}).rules;
    if (const auto there = found.find(node.first); there != found.end())
      missing = missing_rules(std::move(missing), acls_of({*there}).rules);
    if (missing.empty()) continue;
    const auto add = [&missing](std::vector<security::AclRule>& rules) {
      std::ranges::move(missing_rules(missing, rules), std::back_inserter(rules));
    };
    if (auto done = client::zookeeper::change_acls(nodes, missing.front(), add); !done) return done;
  }
  const std::string mark = concat(mark_without_time(nodes_), modified_ms_of(file()));
  for (const std::string& path : client::zookeeper::acl_roots()) {
    const auto marked = client::zookeeper::put_node(nodes, path, mark);
    if (!marked && marked.error().kind != client::zookeeper::Error::Kind::kRefused) return marked;
  }
  const auto roots = read_roots(nodes);
  if (!roots) return unexpected(roots.error());
  created_ms_ = times_of(*roots);
  is_from_file_ = is_saved_ = false;
  return {};
}

void StackAcls::apply(const client::zookeeper::AclNodes& more) {
  auto acls = client::zookeeper::acls_of(nodes_);
  std::ranges::move(client::zookeeper::acls_of(more).rules, std::back_inserter(acls.rules));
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
  if (!is_saved_) return;
  nodes_ = json.get<client::zookeeper::AclNodes>();
  for (const std::string& path : client::zookeeper::acl_roots())
    if (const auto root = nodes_.extract(path))
      created_ms_[path] = parse_number<std::int64_t>(root.mapped()).value_or(0);
  copied_ms_ = modified_ms_of(file());
  is_from_file_ = true;
  apply();
}

void StackAcls::save() {
  if (!path_exists(concat(directory_, "/meta.properties"))) return;  // the server has not formatted it yet
  client::zookeeper::AclNodes entries = nodes_;
  for (const auto& [root, created_ms] : created_ms_) entries[root] = concat(created_ms);
  const std::string text = json::print(entries);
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
