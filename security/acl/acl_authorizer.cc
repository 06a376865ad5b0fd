#include "security/acl/acl_authorizer.h"

#include "common/logging.h"
#include "common/strings/text.h"

namespace barnabas::security {
namespace {

const Logger authorizer_logger("kafka.authorizer.logger");

// By code.
constexpr std::string_view kOperationNames[] = {"UNKNOWN",
                                                "ANY",
                                                "ALL",
                                                "READ",
                                                "WRITE",
                                                "CREATE",
                                                "DELETE",
                                                "ALTER",
                                                "DESCRIBE",
                                                "CLUSTER_ACTION",
                                                "DESCRIBE_CONFIGS",
                                                "ALTER_CONFIGS",
                                                "IDEMPOTENT_WRITE",
                                                "CREATE_TOKENS",
                                                "DESCRIBE_TOKENS",
                                                "TWO_PHASE_COMMIT"};

struct TypeNames {
  std::string_view code;
  std::string_view text;
};
constexpr TypeNames kTypeNames[] = {{"UNKNOWN", "Unknown"},
                                    {"ANY", "Any"},
                                    {"TOPIC", "Topic"},
                                    {"GROUP", "Group"},
                                    {"CLUSTER", "Cluster"},
                                    {"TRANSACTIONAL_ID", "TransactionalId"},
                                    {"DELEGATION_TOKEN", "DelegationToken"},
                                    {"USER", "User"}};

std::string_view name_of(Operation operation) {
  const auto code = static_cast<std::size_t>(operation);
  return code < std::size(kOperationNames) ? kOperationNames[code] : kOperationNames[0];
}

const TypeNames& names_of(ResourceType type) {
  const auto code = static_cast<std::size_t>(type);
  return code < std::size(kTypeNames) ? kTypeNames[code] : kTypeNames[0];
}

std::string text_of(const AclRule& rule) {
  return concat("MatchingAcl(acl=StandardAcl[resourceType=", names_of(rule.type).code,
                ", resourceName=", rule.name, ", patternType=", rule.is_prefix ? "PREFIXED" : "LITERAL",
                ", principal=", rule.principal, ", host=", rule.host, ", operation=", name_of(rule.operation),
                ", permissionType=", rule.allows ? "ALLOW" : "DENY", "])");
}

LogLevel level_of(bool allowed, Audit audit) {
  if (allowed) return audit == Audit::kNone ? LogLevel::kTrace : LogLevel::kDebug;
  return audit == Audit::kAll ? LogLevel::kInfo : LogLevel::kTrace;
}

// What decides, beside the rules.
struct Verdict {
  bool allowed = false;
  std::string_view reason;
};

// A rule that denies wins, whichever table has it.
AclMatch combined(const AclMatch& first, const AclMatch& second) {
  const bool second_decides = first.rule == nullptr || (second.rule != nullptr && !second.rule->allows);
  return {second_decides ? second.rule : first.rule, first.has_rules || second.has_rules};
}

}  // namespace

Result<std::set<std::string, std::less<>>, std::string> read_super_users(std::string_view text) {
  std::set<std::string, std::less<>> users;
  for (const std::string& part : split(text, ';')) {
    const std::string_view user = trim(part);
    if (user.empty()) continue;
    if (!user.contains(':'))
      return unexpected(concat("expected a string in format principalType:principalName but got ", user));
    users.emplace(user);
  }
  return users;
}

bool AclAuthorizer::is_super_user(std::string_view principal) const {
  if (settings_.super_users.contains(principal)) return true;
  const auto more = more_super_users_.load();
  return more != nullptr && more->contains(principal);
}

bool AclAuthorizer::allows(const Subject& subject, Operation operation, ResourceType type,
                           std::string_view name, Audit audit) const {
  auto table = table_.load();
  if (table == nullptr && operation == Operation::kClusterAction) table = meanwhile_.load();
  const auto other = other_ != nullptr ? other_->load() : nullptr;
  AclMatch match;
  Verdict verdict{settings_.allows_without_rules,
                  settings_.allows_without_rules ? "DefaultAllow" : "DefaultDeny"};
  if (is_super_user(subject.principal)) {
    verdict = {true, "SuperUser"};
  } else if (table == nullptr) {
    verdict = {false, "DefaultDeny, until the ACLs are loaded; nodes of the cluster belong in super.users"};
  } else {
    match = table->match(subject, operation, type, name);
    if (other != nullptr) match = combined(match, other->match(subject, operation, type, name));
    if (match.rule != nullptr)
      verdict.allowed = match.rule->allows;
    else if (match.has_rules)
      verdict = {false, "DefaultDeny"};
  }
  const LogLevel level = level_of(verdict.allowed, audit);
  if (authorizer_logger.writes(level)) {
    write_log(level, "kafka.authorizer.logger",
              concat("Principal = ", subject.principal, " is ", verdict.allowed ? "Allowed" : "Denied",
                     " operation = ", name_of(operation), " from host = ", subject.host,
                     " on resource = ", names_of(type).text, ":LITERAL:", name,
                     " for request = ", subject.request, " with resourceRefCount = 1 based on rule ",
                     match.rule != nullptr ? text_of(*match.rule) : std::string(verdict.reason)));
  }
  return verdict.allowed;
}

std::uint64_t AclAuthorizer::version() const {
  const auto serial_of = [](const std::shared_ptr<const AclTable>& table) {
    return table ? table->serial() : 0;
  };
  return std::uint64_t{serial_of(table_.load())} << 32U | (other_ != nullptr ? serial_of(other_->load()) : 0);
}

bool AclAuthorizer::allows_any(const Subject& subject, Operation operation, ResourceType type) const {
  // A name that hardly any rule has: decides for super users, and by the rules for all names.
  if (allows(subject, operation, type, "hardcode", Audit::kAllowed)) return true;
  const auto table = table_.load();
  if (table == nullptr) return false;
  const auto other = other_ != nullptr ? other_->load() : nullptr;
  return table->allows_any(subject, operation, type) ||
         (other != nullptr && other->allows_any(subject, operation, type));
}

}  // namespace barnabas::security
