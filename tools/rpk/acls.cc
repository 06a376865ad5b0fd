// rpk security acl
#include "client/admin/acls.h"

#include <nlohmann/json.hpp>
#include <set>
#include <span>

#include "common/strings/letter_case.h"
#include "protocol/acl_names.h"
#include "tools/admin/misspellings.h"
#include "tools/framework/print.h"
#include "tools/rpk/call.h"

namespace barnabas::tools::rpk {
namespace {

using client::AclFilter;
using AclFilters = std::vector<AclFilter>;

// Letter case, dashes and underscores do not matter.
std::int8_t acl_code_of(std::span<const std::string_view> names, const std::string& given) {
  const auto letters = [](std::string_view name) {
    std::string text = upper_case(name);
    std::erase_if(text, [](char one) { return one == '_' || one == '-'; });
    return text;
  };
  const auto found = std::ranges::find(names, letters(given), letters);
  if (found == names.end()) refuse(concat("\"", given, "\" is none of ", joined(names.subspan(1), ", ")));
  return static_cast<std::int8_t>(found - names.begin());
}

// A copy of each filter for each item; the same filters without items.
AclFilters multiplied(const AclFilters& filters, const std::vector<std::string>& items,
                      FunctionRef<void(AclFilter&, const std::string&)> set) {
  AclFilters all;
  for (const AclFilter& filter : filters)
    for (const std::string& item : items) set(all.emplace_back(filter), item);
  return items.empty() ? filters : all;
}

// All combinations of the flags. A missing flag matches everything.
AclFilters acl_filters(const Call& call, std::string_view usual_pattern) {
  AclFilters resources, all;
  for (const char* flag : {"topic", "group", "transactional-id"})
    for (const std::string& name : call.items(flag))
      resources.push_back({acl_code_of(protocol::kAclResourceTypes, flag), name});
  if (call.is_on("cluster"))
    resources.push_back({acl_code_of(protocol::kAclResourceTypes, "cluster"), "kafka-cluster"});
  if (resources.empty()) resources.emplace_back();
  for (AclFilter& one : resources)
    one.pattern_type =
        acl_code_of(protocol::kAclPatternTypes, call.value("resource-pattern-type", usual_pattern));
  resources = multiplied(resources, call.items("operation"), [](AclFilter& one, const std::string& name) {
    one.operation = acl_code_of(protocol::kAclOperations, name);
  });
  for (const std::string permission : {"allow", "deny"}) {
    const auto principals = call.items(permission + "-principal"), hosts = call.items(permission + "-host");
    if (principals.empty() && hosts.empty()) continue;
    const AclFilters named = multiplied(resources, principals, [](AclFilter& one, const std::string& name) {
      if (name.starts_with("RedpandaRole:") || name.starts_with("Group:"))
        refuse("only users can have ACLs here");
      one.principal = name.starts_with("User:") ? name : "User:" + name;
    });
    for (const AclFilter& filter :
         multiplied(named, hosts, [](AclFilter& one, const std::string& host) { one.host = host; }))
      all.emplace_back(filter).permission_type = acl_code_of(protocol::kAclPermissions, permission);
  }
  return all.empty() ? resources : all;
}

template <class List>
std::vector<Row> acl_table(const List& acls) {
  const auto name = [](std::span<const std::string_view> names, std::int8_t code) {
    return std::string(protocol::acl_name(names, code));
  };
  std::vector<Row> rows{{"PRINCIPAL", "HOST", "RESOURCE-TYPE", "RESOURCE-NAME", "RESOURCE-PATTERN-TYPE",
                         "OPERATION", "PERMISSION"}};
  for (const client::AclEntry& one : acls)
    rows.push_back({one.principal, one.host, name(protocol::kAclResourceTypes, one.resource_type),
                    one.resource_name, name(protocol::kAclPatternTypes, one.pattern_type),
                    name(protocol::kAclOperations, one.operation),
                    name(protocol::kAclPermissions, one.permission_type)});
  return rows;
}

}  // namespace

int acl_create(const Call& call) {
  std::vector<client::AclEntry> acls;
  for (const AclFilter& one : acl_filters(call, "literal")) {
    if (!one.resource_name || !one.principal || one.operation == protocol::acl_code::kAny)
      refuse("an ACL needs a principal, a resource and an operation");
    acls.push_back({one.resource_type, *one.resource_name, one.pattern_type, *one.principal,
                    one.host.value_or("*"), one.operation, one.permission_type});
  }
  const auto created = AdminClient(call.admin()).attempt(client::create_acls(acls));
  if (!created && created.error().code == protocol::ErrorCode::kSecurityDisabled)
    refuse("ACLs need enable_sasl or kafka_enable_authorization at the broker's start");
  value_of(created);
  warn_of_misspellings(acls);
  print_columns(acl_table(acls));
  return 0;
}

int acl_list(const Call& call) {
  AdminClient admin(call.admin());
  std::set<client::AclEntry> found;
  for (const AclFilter& filter : acl_filters(call, "any"))
    for (const client::AclEntry& one : admin.call(client::describe_acls(filter))) found.insert(one);
  if (call.wants_json())
    print_line(json::print({{"matches", objects_of(acl_table(found))}}));
  else
    print_columns(acl_table(found));
  return 0;
}

int acl_delete(const Call& call) {
  if (call.is_on("dry")) return acl_list(call);
  if (!call.is_on("no-confirm")) refuse("--dry lists the matching ACLs, and --no-confirm deletes them");
  const auto rows = acl_table(AdminClient(call.admin()).call(client::delete_acls(acl_filters(call, "any"))));
  if (call.wants_json()) {
    json::Value deleted = objects_of(rows);
    for (json::Value& one : deleted) one["message"] = "";
    print_line(json::print({{"deletions", deleted}}));
  } else {
    print_columns(rows);
  }
  return 0;
}

}  // namespace barnabas::tools::rpk
