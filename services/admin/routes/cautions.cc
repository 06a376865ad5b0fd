#include "services/admin/routes/cautions.h"

#include <array>

#include "client/admin/acls.h"

namespace barnabas::services {
namespace {

// Those that a change must not cut off.
std::vector<OwnLogin> guarded_logins(const Job& job) {
  if (!job.flag(kCautious.name)) return {};
  std::vector<OwnLogin> all = job.service.logins;
  if (!job.request.user.empty()) all.push_back({job.request.user, "You"});
  return all;
}

// Brokers and the console work with rights on the cluster.
std::vector<OwnLogin> logins_bound_by(const Job& job, const protocol::AclEntry& acl) {
  if (acl.resource_type != protocol::acl_code::kCluster) return {};
  std::vector<OwnLogin> all = guarded_logins(job);
  std::erase_if(all, [&job](const OwnLogin& one) { return job.service.super_users.contains(one.principal); });
  return all;
}

bool is_about(const protocol::AclEntry& acl, const OwnLogin& login) {
  return acl.principal == login.principal || acl.principal == "User:*";
}

void caution(Job& job, const OwnLogin& login, std::string_view consequence) {
  job.fail(
      {ClusterError::Kind::kRisky, concat(login.holder, " log in as ", login.principal, ". ", consequence)});
}

}  // namespace

void caution_about_user(Job& job, const std::string& user) {
  for (const OwnLogin& login : guarded_logins(job))
    if (login.principal == concat("User:", user))
      caution(job, login,
              "Open connections go on, but each new one fails while it uses the old password. Settings that "
              "have this password must change, too.");
}

void caution_about_new_acl(Job& job, const protocol::AclEntry& acl) {
  for (const OwnLogin& login : logins_bound_by(job, acl)) {
    if (acl.permission_type == protocol::acl_code::kDeny && is_about(acl, login))
      return caution(job, login, "This ACL takes a right on the cluster from that user.");
    if (job.ask(client::describe_acls({.resource_type = protocol::acl_code::kCluster})).empty())
      return caution(job, login,
                     "After the first ACL on the cluster, only super users keep the rights there that no ACL "
                     "gives them.");
  }
}

void caution_about_deleted_acls(Job& job, const protocol::AclFilter& filter) {
  if (!job.flag(kCautious.name)) return;
  for (const protocol::AclEntry& acl : job.ask(client::describe_acls(filter)))
    for (const OwnLogin& login : logins_bound_by(job, acl))
      if (acl.permission_type == protocol::acl_code::kAllow && is_about(acl, login))
        return caution(job, login, "This ACL gives that user a right on the cluster.");
}

void caution_about_setting(Job& job, std::string_view name) {
  const auto is_in_name = [name](std::string_view part) { return name.contains(part); };
  if (job.flag(kCautious.name) &&
      std::ranges::any_of(std::array{"listener", "ssl.", "sasl.", "principal.builder", "max.connection"},
                          is_in_name))
    job.fail(
        {ClusterError::Kind::kRisky,
         concat("A wrong value of ", name, " can cut off clients, the other brokers and this console.")});
}

}  // namespace barnabas::services
