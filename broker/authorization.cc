#include "broker/authorization.h"

#include <utility>
#include <vector>

#include "broker/configs/acl_settings.h"
#include "client/admin/acls.h"
#include "common/strings/text.h"
#include "controller/features.h"
#include "controller/zookeeper_notes.h"

namespace barnabas::broker {
namespace {

constexpr std::string_view kChangingSuperUsers = "barnabas.redpanda.superusers";

std::shared_ptr<const security::AclTable> table_of(const controller::MetadataImage& image) {
  const bool has_ranges = image.metadata_version() >= controller::kLevelAddressRanges;
  std::vector<security::AclRule> rules;
  image.acls().for_each([&](const Uuid&, const controller::AclEntry& entry) {
    rules.push_back(client::rule_of(entry));
    if (has_ranges && entry.host.contains('/')) rules.back().hosts = parse_address_range(entry.host);
  });
  return std::make_shared<const security::AclTable>(std::move(rules));
}

}  // namespace

Authorization::Authorization(const ConfigLayers& layers) {
  auto settings = acl_settings(layers.fixed());
  if (settings && *settings) authorizer_ = std::make_unique<security::AclAuthorizer>(std::move(**settings));
  if (const auto found = layers.fixed().find(kChangingSuperUsers); found != layers.fixed().end())
    first_superusers_ = found->second;
}

void Authorization::published(const controller::MetadataImage& image,
                              const controller::ImageChanges& changes) {
  const controller::ConfigResource cluster(controller::ConfigResourceType::kBroker, "");
  const bool has_changes = !changes.acls.empty() || changes.features || changes.configs.contains(cluster);
  if (authorizer_ == nullptr || (has_rules_ && !has_changes)) return;
  has_rules_ = true;
  if (first_superusers_) {
    security::Principals users;
    for (const std::string& name :
         split(image.config(cluster, kChangingSuperUsers).value_or(*first_superusers_), ','))
      if (!name.empty()) users.insert("User:" + name);
    authorizer_->use_super_users(std::move(users));
  }
  authorizer_->use(table_of(image));
}

void Authorization::use_meanwhile(const controller::MetadataImage& image) {
  if (authorizer_) authorizer_->use_meanwhile(table_of(image), controller::has_imported(image, "/kafka-acl"));
}

}  // namespace barnabas::broker
