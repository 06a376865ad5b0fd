#include "client/admin/spelling.h"

#include <algorithm>
#include <utility>

#include "common/address_range.h"
#include "common/strings/letter_case.h"
#include "common/strings/text.h"
#include "protocol/acl_names.h"

namespace barnabas::client {
namespace {

constexpr std::string_view kUserType = "User:";

// Also without the blanks that come along when a name is copied from a page: U+00A0, U+200B and U+FEFF.
std::string_view without_blanks(std::string_view text) {
  for (std::size_t before = 0; std::exchange(before, text.size()) != text.size();) {
    text = trim(text);
    for (const std::string_view blank : {"\xc2\xa0", "\xe2\x80\x8b", "\xef\xbb\xbf"}) {
      if (text.starts_with(blank)) text.remove_prefix(blank.size());
      if (text.ends_with(blank)) text.remove_suffix(blank.size());
    }
  }
  return text;
}

std::string with_right_spelling(std::string_view noun, std::string_view given, std::string_view fault,
                                std::string_view right) {
  return concat("The ", noun, " '", given, "' ", fault, ".",
                right.empty() ? "" : concat(" Write '", right, "'."));
}

std::string blanks_in(std::string_view noun, std::string_view name) {
  const std::string_view bare = without_blanks(name);
  if (bare.empty()) return with_right_spelling(noun, name, "is blank", "");
  return bare == name ? "" : with_right_spelling(noun, name, "begins or ends with a space", bare);
}

// Other types than User may come from a plugin.
std::string misspelling_in_principal(std::string_view principal) {
  const std::size_t colon = principal.find(':');
  if (colon == std::string_view::npos) return blanks_in("principal", principal);
  const std::string_view type = without_blanks(principal.substr(0, colon));
  std::string_view name = without_blanks(principal.substr(colon + 1));
  if (name.empty()) return with_right_spelling("principal", principal, "has no name", "");
  const bool is_user = lower_case(type) == "user";
  if (is_user && name.starts_with(kUserType)) name.remove_prefix(kUserType.size());
  if (const std::string right = concat(is_user ? "User" : type, ':', name); right != principal)
    return with_right_spelling("principal", principal, "is compared letter by letter, with its spaces",
                               right);
  if (name != "*" && (name.starts_with('*') || name.ends_with('*')))
    return with_right_spelling("principal", principal, "is no pattern. Only User:* stands for several users",
                               "");
  return {};
}

// Brokers compare the address of a client, and never look up a name.
std::string misspelling_in_address(std::string_view noun, std::string_view text) {
  if (std::string fault = blanks_in(noun, text); !fault.empty()) return fault;
  if (text == "0.0.0.0" || text == "::")
    return with_right_spelling(noun, text, "is no client's address, and does not stand for all", "");
  if (parse_address_range(text.substr(0, text.find('%')))) return {};
  return with_right_spelling(noun, text, "is not an IP address",
                             lower_case(text) == "localhost" ? "127.0.0.1" : "");
}

std::string misspelling_in_resource(const protocol::AclEntry& acl) {
  const std::string& name = acl.resource_name;
  if (std::string fault = blanks_in("name", name); !fault.empty()) return fault;
  if (name == "*")
    return acl.pattern_type == protocol::acl_code::kLiteral
               ? ""
               : "The name * stands for all only with the pattern Literal.";
  if (name.ends_with('*'))
    return concat("The name '", name, "' is taken letter by letter. Write '", name.substr(0, name.size() - 1),
                  "', with the pattern Prefixed.");
  if (name.starts_with('*')) return with_right_spelling("name", name, "is taken letter by letter", "");
  const auto is_of_topic = [](char letter) {
    return std::string_view("abcdefghijklmnopqrstuvwxyz0123456789._-").contains(letter);
  };
  if (protocol::acl_name(protocol::kAclResourceTypes, acl.resource_type) == "TOPIC" &&
      !std::ranges::all_of(lower_case(name), is_of_topic))
    return with_right_spelling("name", name,
                               "fits no topic, which has only letters, digits, '.', '_' and '-'", "");
  return {};
}

// An Allow can still imply Describe.
std::string misfit_of_denial(const protocol::AclEntry& acl) {
  constexpr std::pair<std::string_view, std::string_view> kNeverAsked[] = {
      {"TOPIC", " CLUSTER_ACTION IDEMPOTENT_WRITE "},
      {"GROUP", " WRITE CREATE ALTER CLUSTER_ACTION IDEMPOTENT_WRITE "},
      {"CLUSTER", " READ WRITE "},
      {"TRANSACTIONAL_ID", " READ CREATE DELETE ALTER CLUSTER_ACTION IDEMPOTENT_WRITE "}};
  const auto type = protocol::acl_name(protocol::kAclResourceTypes, acl.resource_type);
  const auto operation = protocol::acl_name(protocol::kAclOperations, acl.operation);
  for (const auto& [own, operations] : kNeverAsked)
    if (acl.permission_type == protocol::acl_code::kDeny && own == type &&
        operations.contains(concat(' ', operation, ' ')))
      return concat("No request needs the operation ", operation, " on a resource of the type ", type, ".");
  return {};
}

}  // namespace

std::string misspelling_in_acl(const protocol::AclEntry& acl) {
  if (std::string fault = misfit_of_denial(acl); !fault.empty()) return fault;
  if (std::string fault = misspelling_in_principal(acl.principal); !fault.empty()) return fault;
  if (std::string fault = acl.host == "*" ? "" : misspelling_in_address("host", acl.host); !fault.empty())
    return fault;
  return misspelling_in_resource(acl);
}

std::string misspelling_in_quota(std::string_view type, std::string_view name) {
  if (name.starts_with('*') || name.ends_with('*') || name == "<default>")
    return concat("The name '", name, "' is taken letter by letter. The default for all has no name.");
  if (type == "ip")
    return name.contains('/')
               ? with_right_spelling("address", name, "is a range, but a quota needs one address", "")
               : misspelling_in_address("address", name);
  if (type == "user") return misspelling_in_user(name);
  return name.empty() ? "" : blanks_in("client id", name);
}

std::string misspelling_in_user(std::string_view name) {
  if (std::string fault = blanks_in("user", name); !fault.empty()) return fault;
  if (lower_case(name.substr(0, kUserType.size())) != "user:") return {};
  return with_right_spelling("user", name, "has the prefix that only ACLs need",
                             without_blanks(name.substr(kUserType.size())));
}

}  // namespace barnabas::client
