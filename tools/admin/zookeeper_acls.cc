// The access rules in ZooKeeper.
#include <algorithm>
#include <utility>

#include "client/zookeeper/acl_nodes.h"
#include "tools/admin/acls.h"
#include "tools/admin/zookeeper_session.h"
#include "tools/framework/print.h"

namespace barnabas::tools {
namespace {

using security::AclRule;

AclEntry entry_of_rule(const AclRule& rule) {
  return {rule.principal, rule.host, static_cast<AclOperation>(rule.operation),
          rule.allows ? Permission::kAllow : Permission::kDeny};
}

AclRule rule_of_entry(const AclResource& resource, const AclEntry& entry) {
  return {static_cast<security::ResourceType>(resource.kind),
          resource.name,
          resource.pattern == PatternKind::kPrefixed,
          entry.principal,
          entry.host,
          static_cast<security::Operation>(entry.operation),
          entry.permission == Permission::kAllow};
}

bool selects(const AclResource& filter, const AclResource& resource) {
  if (filter.kind != resource.kind) return false;
  if (filter.pattern != PatternKind::kMatch)
    return filter.name == resource.name &&
           (filter.pattern == PatternKind::kAny || filter.pattern == resource.pattern);
  if (resource.pattern == PatternKind::kPrefixed) return filter.name.starts_with(resource.name);
  return resource.name == filter.name || resource.name == "*";
}

class ZooKeeperAcls final : public AclStore {
 public:
  explicit ZooKeeperAcls(std::unique_ptr<ZooKeeperSession> session) : session_(std::move(session)) {}
  ~ZooKeeperAcls() override {
    if (has_changed_) wait_for_zookeeper_readers();
  }

  Acls describe(const std::optional<AclResource>& filter) override {
    if (!known_) known_ = read();
    Acls acls;
    for (const auto& [resource, entries] : *known_)
      if (!filter || selects(*filter, resource)) acls[resource] = entries;
    return acls;
  }

  void create(const AclResource& resource, const std::vector<AclEntry>& entries) override {
    if (resource.name.empty())
      throw Failure(std::string(kIllegalArgument), "Resource name should not be empty");
    change(resource, [&](std::vector<AclRule>& rules) {
      for (const AclEntry& entry : entries)
        if (std::ranges::find(rules, entry, entry_of_rule) == rules.end())
          rules.push_back(rule_of_entry(resource, entry));
    });
  }

  void remove(const AclResource& filter, const std::set<AclEntry>& entries) override {
    const Acls matching = describe(filter);
    std::set<AclEntry> missing = entries;
    for (const auto& found : matching)
      for (const AclEntry& entry : found.second) missing.erase(entry);
    // This is no error, because scripts repeat their removals.
    if (matching.empty() || !missing.empty())
      print_error_line("Warning: ZooKeeper lacks ACLs that are to be removed from `", filter,
                       "`. If the cluster has them, remove them with --bootstrap-server.");
    for (const auto& found : matching)
      change(found.first, [&](std::vector<AclRule>& rules) {
        std::erase_if(rules, [&](const AclRule& rule) {
          return entries.empty() || entries.contains(entry_of_rule(rule));
        });
      });
  }

 private:
  Acls read() const {
    const auto nodes = client::zookeeper::read_acl_nodes(session_->nodes());
    if (!nodes) throw zookeeper_failure(nodes.error());
    Acls acls;
    for (const AclRule& rule : client::zookeeper::acls_of(*nodes).rules) {
      const PatternKind pattern = rule.is_prefix ? PatternKind::kPrefixed : PatternKind::kLiteral;
      acls[{static_cast<ResourceKind>(rule.type), rule.name, pattern}].insert(entry_of_rule(rule));
    }
    return acls;
  }

  void change(const AclResource& resource, const client::zookeeper::AclChange& edit) {
    const auto done = client::zookeeper::change_acls(session_->nodes(), rule_of_entry(resource, {}), edit);
    if (!done) throw zookeeper_failure(done.error());
    has_changed_ = true;
  }

  const std::unique_ptr<ZooKeeperSession> session_;
  std::optional<Acls> known_;  // before the first change
  bool has_changed_ = false;
};

}  // namespace

std::unique_ptr<AclStore> acls_in_zookeeper(const std::string& servers, const Properties& settings) {
  auto session = ZooKeeperSession::open(servers, settings);
  if (!session)
    throw zookeeper_failure({client::zookeeper::Error::Kind::kNotConnected,
                             concat("ZooKeeper at ", servers, " does not answer")});
  return std::make_unique<ZooKeeperAcls>(std::move(session));
}

}  // namespace barnabas::tools
