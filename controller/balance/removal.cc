#include "controller/balance/removal.h"

#include <algorithm>
#include <iterator>

#include "common/strings/joined.h"
#include "controller/managers/features_manager.h"

namespace barnabas::controller::balance {

ApiError check_vote_removal(const Situation& now, std::int32_t node) {
  constexpr auto kRefused = protocol::ErrorCode::kInvalidRequest;
  const NodeIds next = all_but(now.voters, {node});
  NodeIds last = next;
  std::erase_if(last, [&now](std::int32_t id) { return now.intends(Change::kRemove, id); });
  if (last.empty()) return {kRefused, "The last voter cannot be removed. Add another controller first."};
  for (const NodeIds& voters : {last, next})
    if (const NodeIds behind = all_but(voters, now.caught_up); 2 * behind.size() >= voters.size())
      return {kRefused,
              concat("Without node ", node,
                     ", the controllers would have no majority. First start or remove these voters: ",
                     joined(behind, ", "), ".")};
  if (now.image->kraft_version() > 0) return {};
  UpdateFeaturesCommand upgrade;
  upgrade.updates.push_back({"kraft.version", 1});
  const auto decision = FeatureManager(now.settings).update(*now.image, upgrade);
  if (decision.reply) return {};
  return {kRefused, "The voters are fixed. Upgrade all nodes to a version that can change them. " +
                        decision.reply.error().message};
}

ApiError withdraw_vote(const Situation& now, const ReplicaKey& voter, VoterChanges& voters) {
  if (ApiError error = check_vote_removal(now, voter.id); !error.ok()) return error;
  return now.image->kraft_version() == 0 ? voters.raise_kraft_version(1) : voters.remove_voter(voter);
}

void unregister_node(const Situation& now, std::int32_t node, std::vector<Uuid> directories,
                     const BrokerManager& brokers, MetadataRecords& records) {
  const MetadataImage& image = *now.image;
  std::vector<Uuid> identities = std::move(directories);
  if (const BrokerRegistration* broker = image.broker(node)) {
    identities.push_back(broker->incarnation_id);
    identities.insert(identities.end(), broker->directories.begin(), broker->directories.end());
  }
  if (const auto found = image.controllers().find(node); found != image.controllers().end())
    identities.push_back(found->second->incarnation_id);
  std::erase(identities, Uuid());
  put_note(image, kRemovedNotes, concat(node), joined(identities), records);
  // Each of these has no records if it does not apply.
  std::ranges::move(brokers.unregister(image, node).records, std::back_inserter(records));
  std::ranges::move(controller_removal(image, node, now.controller).records, std::back_inserter(records));
  // No request could delete these later, and a new node with the id would inherit them.
  const ConfigResource resource(ConfigResourceType::kBroker, concat(node));
  const auto settings = image.configs(resource);
  for (const auto& [key, value] : *settings) put_config(image, resource, key, std::nullopt, records);
}

}  // namespace barnabas::controller::balance
