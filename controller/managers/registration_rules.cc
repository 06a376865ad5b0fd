#include "controller/managers/registration_rules.h"

#include <algorithm>
#include <set>

#include "common/strings/text.h"
#include "controller/node_notes.h"

namespace barnabas::controller {
namespace {

using protocol::ErrorCode;

constexpr std::uint8_t kReservedDirectories = 100;

ApiError check_features(const MetadataImage& image, const BrokerDescription& broker) {
  for (const auto& [name, level] : image.features()) {
    if (level == 0) continue;
    const auto range = broker.features.find(name);
    if (range != broker.features.end() && range->second.contains(level)) continue;
    const VersionRange supported = range == broker.features.end() ? VersionRange() : range->second;
    return {ErrorCode::kUnsupportedVersion,
            concat("The broker is refused, because the cluster uses level ", level, " of ", name,
                   ". The broker supports only levels between ", supported.min, " and ", supported.max,
                   ", inclusive.")};
  }
  return {};
}

ApiError check_directories(const MetadataImage& image, const BrokerDescription& broker) {
  const std::set<Uuid> directories(broker.directories.begin(), broker.directories.end());
  if (directories.size() != broker.directories.size())
    return {ErrorCode::kInvalidRegistration, "Two log directories of the broker have the same id"};
  if (!directories.empty() && *directories.begin() < Uuid::reserved(kReservedDirectories))
    return {ErrorCode::kInvalidRegistration, "A log directory of the broker has a reserved id"};
  for (const auto& [id, other] : image.brokers()) {
    if (id == broker.id) continue;
    for (const Uuid& directory : other->directories) {
      if (!directories.contains(directory)) continue;
      return {ErrorCode::kInvalidRegistration,
              concat("Broker ", id, " already owns the directory ", directory, ". If broker ", broker.id,
                     " has a copy of it, remove the copy from its log.dirs")};
    }
  }
  return {};
}

}  // namespace

ApiError check_registration(const MetadataImage& image, const BrokerDescription& broker, bool is_alive) {
  const auto is_removed = [&](const Uuid& identity) { return was_removed(image, broker.id, identity); };
  if (is_removed(broker.incarnation_id) || std::ranges::any_of(broker.directories, is_removed))
    return {ErrorCode::kInvalidRegistration, removed_node_text(broker.id)};
  const BrokerRegistration* known = image.broker(broker.id);
  if (known != nullptr && is_alive && known->incarnation_id != broker.incarnation_id) {
    return {ErrorCode::kDuplicateBrokerRegistration,
            concat("This node id belongs to a broker whose session is still active. After a restart, the "
                   "registration succeeds when the old session ends.")};
  }
  if (broker.endpoints.empty()) return {ErrorCode::kInvalidRegistration, "No listeners specified in request"};
  if (ApiError error = check_features(image, broker); !error.ok()) return error;
  return check_directories(image, broker);
}

}  // namespace barnabas::controller
