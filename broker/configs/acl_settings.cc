#include "broker/configs/acl_settings.h"

#include <algorithm>
#include <utility>

#include "common/strings/letter_case.h"
#include "common/strings/text.h"

namespace barnabas::broker {
namespace {

constexpr std::string_view kAuthorizerClass = "org.apache.kafka.metadata.authorizer.StandardAuthorizer";
// Those of brokers with ZooKeeper, which decide by the same rules.
constexpr std::string_view kOlderClasses[] = {"kafka.security.authorizer.AclAuthorizer",
                                              "kafka.security.auth.SimpleAclAuthorizer"};
constexpr std::string_view kSuperUsers = "super.users";
constexpr std::string_view kAllowedWithoutAcl = "allow.everyone.if.no.acl.found";

std::string_view text_of(const ConfigTexts& fixed, std::string_view key) {
  const auto found = fixed.find(std::string(key));
  return found == fixed.end() ? std::string_view() : trim(found->second);
}

// As Java reads a flag: everything else is false.
bool is_java_true(std::string_view text) {
  return lower_case(text) == "true";
}

}  // namespace

bool is_acl_setting(std::string_view key) {
  return key == kSuperUsers || key == kAllowedWithoutAcl;
}

Result<std::optional<security::AclSettings>, std::string> acl_settings(const ConfigTexts& fixed) {
  const std::string_view authorizer = text_of(fixed, "authorizer.class.name");
  if (authorizer.empty()) return std::nullopt;
  if (authorizer != kAuthorizerClass && std::ranges::count(kOlderClasses, authorizer) == 0) {
    return unexpected(
        concat("authorizer.class.name is ", authorizer, ", but only ", kAuthorizerClass, " is known"));
  }
  auto users = security::read_super_users(text_of(fixed, kSuperUsers));
  if (!users) return unexpected(concat("super.users: ", users.error()));
  security::AclSettings settings;
  settings.super_users = std::move(*users);
  settings.allows_without_rules = is_java_true(text_of(fixed, kAllowedWithoutAcl));
  return settings;
}

}  // namespace barnabas::broker
