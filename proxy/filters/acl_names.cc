#include "proxy/filters/acl_names.h"

namespace barnabas::proxy {
namespace {

constexpr std::int64_t kTopicAcl = 2, kGroupAcl = 3, kTransactionAcl = 5;
// kMatchPattern finds all patterns that apply to a name, such as "*".
constexpr std::int64_t kMatchPattern = 2, kLiteralPattern = 3, kPrefixedPattern = 4;
constexpr std::string_view kAnyName = "*";

// What an entry, or a filter for entries, refers to. A null name matches all.
struct AclResource {
  explicit AclResource(const Field& entry) {
    entry.for_each([this](const Field& field) {
      if (field.name().starts_with("resource_type")) type = field.number();
      if (field.name().starts_with("resource_name")) name = field;
      if (field.name().contains("pattern_type")) pattern = field;
    });
  }
  bool has_prefixed_names() const {
    return (type == kTopicAcl || type == kGroupAcl || type == kTransactionAcl) && !name.is_null();
  }

  std::int64_t type = 0;
  Field name;
  Field pattern;
};

Field changed_acls(Message& request) {
  return request.api == protocol::ApiKey::kCreateAcls   ? request["creations"]
         : request.api == protocol::ApiKey::kDeleteAcls ? request["filters"]
                                                        : Field();
}

}  // namespace

bool changes_only_named_acls(Message& request) {
  bool only = true;
  changed_acls(request).for_each([&only](const Field& entry) {
    const AclResource resource(entry);
    only &= resource.has_prefixed_names() && resource.pattern.number() != kMatchPattern;
  });
  return only;
}

void add_prefix_to_acls(Message& request, std::string_view prefix) {
  const auto add = [prefix](const Field& entry) {
    const AclResource resource(entry);
    if (resource.name.view() == kAnyName) {
      resource.name.set(prefix);
      resource.pattern.set(kPrefixedPattern);
    } else if (!resource.name.is_null()) {
      resource.name.text()->insert(0, prefix);
    }
  };
  if (request.api == protocol::ApiKey::kDescribeAcls) add(request.root());
  changed_acls(request).for_each(add);
}

void remove_prefix_from_acls(Message& response, std::string_view prefix) {
  const auto remove = [prefix](const Field& entry) {
    const AclResource resource(entry);
    if (!resource.has_prefixed_names() || !resource.name.view().starts_with(prefix)) return false;
    if (resource.pattern.number() == kPrefixedPattern && resource.name.view() == prefix) {
      resource.name.set(kAnyName);
      resource.pattern.set(kLiteralPattern);
    } else {
      resource.name.text()->erase(0, prefix.size());
    }
    return true;
  };
  if (response.api == protocol::ApiKey::kDescribeAcls) response["resources"].keep_if(remove);
  response["filter_results"].for_each([&](const Field& result) { result["matching_acls"].keep_if(remove); });
}

}  // namespace barnabas::proxy
