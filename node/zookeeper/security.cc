#include "node/zookeeper/security.h"

#include <algorithm>
#include <future>
#include <nlohmann/json.hpp>
#include <thread>
#include <utility>

#include "broker/configs/acl_settings.h"
#include "common/encoding/json.h"
#include "common/hashing/crc32c.h"
#include "common/logging.h"
#include "common/settings/file_reader.h"
#include "common/strings/text.h"
#include "controller/controller.h"
#include "controller/zookeeper_notes.h"
#include "node/log_directories.h"
#include "node/node.h"
#include "node/zookeeper/founding.h"
#include "node/zookeeper/publication.h"
#include "storage/files/posix_file_system.h"

namespace barnabas::node {
namespace {

const Logger security_logger("apps.StackSecurity");

constexpr std::chrono::milliseconds kTimeForSecurity{2'000};  // for a read of ZooKeeper, or for a commit
constexpr std::chrono::seconds kAfterTooMany{10};
constexpr std::chrono::milliseconds kBetweenAclLooks{50};
constexpr std::size_t kMaxWarnings = 100;
// The checksum and the time of the copy follow.
constexpr std::string_view kRestoredMark = "restored by Barnabas ";

bool offers_scram(const broker::ConfigTexts& texts) {
  return std::ranges::any_of(texts, [](const auto& setting) {
    return setting.first.ends_with("sasl.enabled.mechanisms") && setting.second.contains("SCRAM-");
  });
}

bool has_imported_acls(const controller::MetadataImage& image) {
  return std::ranges::all_of(client::zookeeper::acl_roots(),
                             [&image](const std::string& root) { return has_imported(image, root); });
}

std::vector<security::AclRule> denials_of_everything() {
  using enum security::ResourceType;
  std::vector<security::AclRule> rules;
  for (const auto type : {kTopic, kGroup, kCluster, kTransactionalId, kDelegationToken, kUser})
    rules.push_back({type, "*", false, "User:*", "*", security::Operation::kAll, false});
  return rules;
}

// All rules are of one resource.
void erase_rule(std::vector<security::AclRule>& rules, const security::AclRule& rule) {
  std::erase_if(rules, [&rule](const security::AclRule& other) {
    return std::tie(other.principal, other.host, other.operation, other.allows) ==
           std::tie(rule.principal, rule.host, rule.operation, rule.allows);
  });
}

// Returns 200 ms, or more if needed to stay below about 200 requests a second.
std::chrono::milliseconds pause_after(std::size_t requests) {
  return std::chrono::milliseconds(std::max<std::size_t>(200, 5 * requests));
}

}  // namespace

bool ZooKeeperSecurity::follow(const broker::ConfigTexts& texts, const client::zookeeper::Nodes* nodes,
                               std::chrono::milliseconds start_timeout) {
  nodes_ = nodes;
  start_timeout_ = start_timeout;
  acl_settings_ = broker::acl_settings(texts).value_or(std::nullopt);
  // Without an authorizer, earlier versions did not keep the copy current.
  if (std::string path = concat(log_directory_paths(texts).front(), "/barnabas.acls");
      acl_settings_ && path_exists(path)) {
    copy_ = std::move(path);
    load_copy();
  }
  if (nodes == nullptr && copy_.empty()) return false;
  const bool waits = nodes != nullptr && (acl_settings_ || offers_scram(texts));
  const auto answered = first_answer_->get_future();
  reader_.within({});
  if (waits) answered.wait_for(std::min(kTimeForSecurity, start_timeout));
  return true;
}

void ZooKeeperSecurity::read_again() {
  if (const auto pause = update()) {
    pause_ = *pause;
    first_answer_.reset();
  }
  reader_.within(pause_);
}

void ZooKeeperSecurity::attach(Node& node) {
  node.consult(pending_acls_);
  node_ = &node;
}

void ZooKeeperSecurity::guard_controller() {
  const MutexLock lock(mutex_);
  guards_ = requires_acls();
  if (applied_) apply(applied_);
}

bool ZooKeeperSecurity::requires_acls() const {
  return !copy_.empty() || (acl_settings_ && acl_settings_->allows_without_rules && !has_stand_in_);
}

Result<void, std::string> ZooKeeperSecurity::settle() {
  has_started_ = true;
  reader_.run_and_wait(kTimeForSecurity);
  const auto deadline = std::chrono::steady_clock::now() + start_timeout_;
  if (acl_settings_ && !knows_acls() && !has_stand_in_)
    security_logger.warn(
        "The ACLs in ZooKeeper are not known yet. ",
        requires_acls() ? "The start waits for them" : "They apply as soon as they can be read");
  while (requires_acls() && !knows_acls()) {
    if (std::chrono::steady_clock::now() < deadline) {
      std::this_thread::sleep_for(kBetweenAclLooks);
    } else if (!copy_.empty()) {
      return unexpected(concat("The ACLs in ZooKeeper are not known, and ", copy_,
                               " with a copy of them cannot be read. Start ZooKeeper, or delete the file"));
    } else {
      return unexpected(
          "The ACLs in ZooKeeper are not known, and with allow.everyone.if.no.acl.found=true their resources "
          "would be open to everybody. Start ZooKeeper and let this broker read them. Removing "
          "zookeeper.connect would open these resources to everybody");
    }
  }
  if (acl_settings_ && has_stand_in_ && !knows_acls())
    security_logger.warn(
        "ZooKeeper's service only answers health checks, so no ACLs of ZooKeeper apply. If it had ACLs, give "
        "the service its earlier image and data");
  // ZooKeeper may be slow, and the last read was compared with older metadata.
  const MutexLock lock(mutex_);
  if (applied_) apply(applied_);
  return {};
}

std::optional<controller::ScramCredential> ZooKeeperSecurity::find_user(
    const controller::ScramKey& key) const {
  const auto image = node_.load()->newest_metadata();
  const MutexLock lock(mutex_);
  return applied_ ? pending_user(*image, *applied_, key) : std::nullopt;
}

// The file has the data of each node by its path, and for a root the time of its creation.
void ZooKeeperSecurity::load_copy() {
  const auto json = json::parse_or_null(read_file_bytes(copy_).value_or(""));
  if (!json.is_object() || !std::ranges::all_of(json, &json::Value::is_string)) return;
  auto nodes = json.get<client::zookeeper::AclNodes>();
  SecurityRoots roots;
  std::map<std::string, std::int64_t> created_ms;
  for (const std::string& path : client::zookeeper::acl_roots()) {
    const auto root = nodes.extract(path);
    created_ms[path] = root ? parse_number<std::int64_t>(root.mapped()).value_or(0) : 0;
    roots[path] = {};
  }
  add_acls(client::zookeeper::acls_of(nodes).rules, created_ms, roots);
  copied_notes_.emplace();
  for (const auto& [path, root] : roots)
    for (const auto& [name, entry] : root.entries) copied_notes_->push_back(name);
  copy_mark_ = concat(kRestoredMark, crc32c(as_bytes(json::print(nodes))), ' ');
  copied_ms_ = storage::posix_file_system()->info(copy_).value_or(storage::FileInfo()).modified_ms;
  const MutexLock lock(mutex_);
  apply(std::make_shared<const SecurityRoots>(std::move(roots)));
}

// The controller has imported ZooKeeper or its own copy, which may lack ACLs of this one. After a failure,
// the next start tries again.
void ZooKeeperSecurity::retire_copy(const controller::MetadataImage& image) {
  if (!path_exists(copy_)) return;
  const auto is_taken = [&image](const std::string& name) {
    return !image.configs({controller::kNoteType, name})->empty();
  };
  const auto files = storage::posix_file_system();
  if (copied_notes_ && std::ranges::all_of(*copied_notes_, is_taken)) {
    (void)files->remove_file(copy_);
  } else if (files->rename(copy_, copy_ + ".old")) {
    warn(concat(copy_, " is damaged or has ACLs that the cluster has not imported. It is kept as ", copy_,
                ".old. Compare it with kafka-acls --list, and add the ACLs that you still need"));
  }
}

// True if an earlier version has written the same or a newer copy back to this root, or if the copy has no
// times and is younger than the root.
bool ZooKeeperSecurity::is_copy_outdated(const client::zookeeper::Node& root, std::int64_t created_ms) const {
  if (copy_mark_.empty()) return false;
  if (root.data.starts_with(kRestoredMark) &&
      (root.data.starts_with(copy_mark_) ||
       parse_number<std::int64_t>(root.data.substr(root.data.rfind(' ') + 1)).value_or(0) > copied_ms_))
    return true;
  return created_ms == 0 && root.created_ms != 0 && root.created_ms <= copied_ms_;
}

std::optional<std::chrono::milliseconds> ZooKeeperSecurity::update() {
  const bool has_started = has_started_;
  const auto image = metadata();
  controller::Controller* controller = has_started ? &node_.load()->controller() : nullptr;
  const bool carries = has_started && controller->is_active();
  const std::int32_t epoch = carries ? controller->image()->epoch() : -1;
  if (const MutexLock lock(mutex_); !applied_ && !carries) return pause_after(0);

  if (nodes_ != nullptr && !has_imported(*image, kUsersRoot)) apply_first_users();
  std::optional<std::chrono::milliseconds> pause;
  SecurityRoots found = read(pause);
  // A wrong zookeeper.connect must leave nothing in the metadata, and replace no password.
  const bool is_foreign = has_started && !found.empty() && may_be_foreign();
  if (is_foreign) std::erase_if(found, [&](const auto& root) { return has_imported(*image, root.first); });
  keep_lost_entries(*image, found);
  // A removal in ZooKeeper counts only after a read has found the ACL there.
  if (carries && !is_foreign && carry(epoch, found)) pause = kBetweenAclLooks;
  const auto roots = std::make_shared<const SecurityRoots>(std::move(found));

  const auto now = metadata();
  const bool is_imported = has_imported_acls(*now) && (nodes_ == nullptr || has_imported(*now, kUsersRoot));
  const bool is_complete = has_started && is_imported && security_changes(*now, *roots, *random_).empty();
  if (has_started && !copy_.empty() && has_imported_acls(*now)) retire_copy(*now);
  const MutexLock lock(mutex_);
  if (applied_ && is_complete && nodes_ != nullptr && !is_foreign)
    security_logger.info("The cluster's metadata has the users and ACLs of ZooKeeper");
  if (applied_) apply(is_complete ? nullptr : roots);
  return nodes_ != nullptr ? pause : pause_after(0);
}

// Logins must not wait for the ACLs, whose read can take longer than the start.
void ZooKeeperSecurity::apply_first_users() {
  if (const MutexLock lock(mutex_); !applied_ || applied_->contains(kUsersRoot)) return;
  SecurityRoots roots;
  if (!read_users(*nodes_, roots)) return;
  const MutexLock lock(mutex_);
  roots.insert(applied_->begin(), applied_->end());
  apply(std::make_shared<const SecurityRoots>(std::move(roots)));
}

SecurityRoots ZooKeeperSecurity::read(std::optional<std::chrono::milliseconds>& pause) {
  using enum client::zookeeper::Error::Kind;
  SecurityRoots roots;
  if (nodes_ == nullptr) return roots;
  const auto acls = read_acls(*nodes_, roots);
  const auto users = read_users(*nodes_, roots);
  const bool are_acls_refused = !acls && (acls.error().kind == kRefused || acls.error().kind == kMalformed);
  if (are_acls_refused) warn(concat("The ACLs in ZooKeeper cannot be read: ", acls.error().message));
  if (acls && !acls->empty())
    warn(concat("The node ", acls->front(), " in ZooKeeper has no valid ACLs. Its resource is closed until ",
                "they are removed. Nodes like this: ", acls->size()));
  if (!users && users.error().kind == kRefused)
    warn(concat("The users in ZooKeeper cannot be read: ", users.error().message,
                ". Give this broker the login or the certificate with which they were written"));
  std::set<std::string_view> resources;
  std::size_t requests = 0;
  for (const auto& [path, root] : roots) {
    for (const auto& [name, entry] : root.entries) {
      const auto* rule = std::get_if<security::AclRule>(&entry.content);
      requests += rule == nullptr ? 1 : resources.insert(rule->name).second ? 3 : 0;
    }
  }
  if (are_acls_refused) pause = kAfterTooMany;
  if (acls && (users || users.error().kind == kRefused)) pause = pause_after(requests);
  return roots;
}

bool ZooKeeperSecurity::may_be_foreign() {
  const auto node = nodes_->get(kFounderPath);
  if (!node)
    return client::zookeeper::has_failed(node) &&
           node.error().kind != client::zookeeper::Error::Kind::kRefused;
  const auto founder = parse_founder(node->data);
  if (!founder || founder->cluster_id == node_.load()->cluster_id()) return false;
  warn(concat("ZooKeeper belongs to cluster ", founder->cluster_id,
              ", so its users and ACLs are not imported. Check zookeeper.connect"));
  return true;
}

// Until the import, entries also count if ZooKeeper does not answer or has lost its data.
void ZooKeeperSecurity::keep_lost_entries(const controller::MetadataImage& image,
                                          SecurityRoots& roots) const {
  const MutexLock lock(mutex_);
  if (!applied_) return;
  for (const auto& [path, old] : *applied_) {
    if (has_imported(image, path)) continue;
    SecurityRoot& root = roots[path];
    for (const auto& [name, entry] : old.entries) {
      const bool is_gone =
          root.node && root.node->created_ms != 0 &&
          (root.node->created_ms == entry.created_ms || is_copy_outdated(*root.node, entry.created_ms));
      if (!is_gone) root.entries.try_emplace(name, entry);
    }
  }
}

void ZooKeeperSecurity::apply(Roots roots) {
  applied_ = std::move(roots);
  auto rules = applied_ ? pending_acls(*metadata(), *applied_) : std::vector<security::AclRule>();
  if (guards_ && requires_acls() && applied_ && !applied_->contains(client::zookeeper::acl_roots().front()) &&
      !has_imported_acls(*node_.load()->newest_metadata()))
    rules = denials_of_everything();
  pending_acls_ = rules.empty() ? nullptr : std::make_shared<const security::AclTable>(std::move(rules));
}

bool ZooKeeperSecurity::carry(std::int32_t epoch, SecurityRoots& roots) {
  controller::Controller& controller = node_.load()->controller();
  const auto image = controller.image();
  if (security_changes(*image, roots, *random_).empty()) {
    // Otherwise ZooKeeper would still list the ACL, and adding it there again would be no change. Its note is
    // removed without another read, which could already find the ACL again.
    // A running Apache Kafka still needs its ACLs.
    std::optional<bool> may_remove;
    const auto remove = [&](const security::AclRule& rule) {
      if (!may_remove) {
        const auto kafka = find_foreign_broker(*nodes_);
        may_remove = kafka && !*kafka;
      }
      return *may_remove && remove_from_zookeeper(rule);
    };
    if (nodes_ == nullptr) return false;
    mark_restored(roots);
    if (!drop_removed_acls(*image, roots, remove)) return write_back(lost_acls(*image, roots));
  }
  const auto done = std::make_shared<std::promise<void>>();
  // Another controller may have carried a newer state since this one was read. The next read repeats a
  // failure.
  controller.write(
      [epoch, roots](const controller::MetadataImage& newest) {
        return newest.epoch() == epoch ? security_changes(newest, roots, *system_random())
                                       : controller::MetadataRecords();
      },
      [done](const controller::ApiError&) { done->set_value(); });
  done->get_future().wait_for(kTimeForSecurity);
  if (nodes_ == nullptr)
    warn(concat("The ACLs in ", copy_, " are imported. To import the SCRAM users in ZooKeeper, too, start ",
                "once with zookeeper.connect"));
  // If ZooKeeper's clock is behind, the own mark looks like a backup, too.
  for (const std::string& path : restored_roots(*image, roots))
    if (marked_ms_[path] != roots.at(path).node->modified_ms) unmarked_.insert(path);
  if (nodes_ != nullptr && restored_roots(*controller.image(), roots).empty()) mark_restored(roots);
  return false;
}

// A write makes a restored root newer than all backups, whatever versions its folders have there. The
// metadata must have noted `roots`. The next read repeats a failure.
void ZooKeeperSecurity::mark_restored(const SecurityRoots& roots) {
  for (const auto& [path, root] : roots) {
    if (root.node) marked_ms_.erase(path);  // Later backups have the noted mark, too.
    if (!root.node || !unmarked_.contains(path)) continue;
    if (const auto marked = nodes_->set(path, root.node->data); !marked) {
      warn(concat("Cannot mark the restored ", path, " in ZooKeeper: ", marked.error().message));
    } else if (const auto node = nodes_->get(path)) {
      marked_ms_[path] = node->modified_ms;
      unmarked_.erase(path);
    }
  }
}

// Tools that know only ZooKeeper can then list and remove these ACLs. The next read repeats a failure.
bool ZooKeeperSecurity::write_back(const std::vector<security::AclRule>& lost) {
  if (lost.empty()) return false;
  if (const auto kafka = find_foreign_broker(*nodes_); !kafka || *kafka) return false;
  const auto deadline = std::chrono::steady_clock::now() + kTimeForSecurity;
  for (const security::AclRule& rule : lost) {
    const auto added = client::zookeeper::change_acls(*nodes_, rule, [&rule](auto& rules) {
      erase_rule(rules, rule);
      rules.push_back(rule);
    });
    if (!added) {
      warn(concat("ACLs that ZooKeeper has lost still apply, but cannot be written back: ",
                  added.error().message));
      return false;
    }
    if (std::chrono::steady_clock::now() > deadline) return true;
  }
  security_logger.info("ZooKeeper had lost ACLs of the cluster. They are written back");
  return true;
}

bool ZooKeeperSecurity::remove_from_zookeeper(const security::AclRule& rule) {
  const auto removed =
      client::zookeeper::change_acls(*nodes_, rule, [&rule](auto& rules) { erase_rule(rules, rule); });
  if (!removed && removed.error().kind == client::zookeeper::Error::Kind::kRefused)
    warn(concat("A removed ACL has no effect, but stays in ZooKeeper: ", removed.error().message));
  if (removed)
    security_logger.info("An ACL of ", rule.principal, " for ", rule.name,
                         " was removed from the cluster, and is now deleted in ZooKeeper");
  return removed.has_value();
}

// The broker's image, which its authorizer has applied already.
std::shared_ptr<const controller::MetadataImage> ZooKeeperSecurity::metadata() const {
  const Node* node = node_;
  return node != nullptr ? node->metadata().get() : std::make_shared<const controller::MetadataImage>();
}

bool ZooKeeperSecurity::knows_acls() const {
  const MutexLock lock(mutex_);
  return !applied_ || applied_->contains(client::zookeeper::acl_roots().front()) ||
         has_imported_acls(*metadata());
}

void ZooKeeperSecurity::warn(const std::string& text) {
  if (warnings_.size() < kMaxWarnings && warnings_.insert(text).second) security_logger.warn(text);
}

}  // namespace barnabas::node
