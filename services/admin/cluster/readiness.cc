#include "services/admin/cluster/readiness.h"

#include "common/strings/text.h"
#include "services/admin/cluster/errors.h"
#include "services/admin/cluster/groups.h"
#include "services/admin/cluster/offsets.h"
#include "services/admin/cluster/topics.h"

namespace barnabas::services::cluster {
namespace {

// Empty if nothing is missing.
std::string missing_of_topic(Requester& requester, const std::string& name) {
  const auto found = find_topics(requester, {name});
  if (!found) return concat("Topic ", name, ": ", found.error().message);
  if (found->empty()) return concat("Topic ", name, " does not exist.");
  if (const auto offline = first_offline(*found)) return concat("Partition ", *offline, " has no leader.");
  const auto served =
      OffsetSearch(requester, leaders_of(*found), OffsetSearch::kEarliest, Isolation::kUncommitted).get();
  // A leader that refuses this node still serves its clients.
  if (served || served.error().kind == ClusterError::Kind::kUnauthorized) return {};
  return concat("Topic ", name, " is not served yet: ", served.error().message);
}

}  // namespace

Readiness readiness_of(Requester& requester, const std::vector<std::string>& topics,
                       const std::vector<std::string>& groups) {
  for (const std::string& topic : topics)
    if (std::string reason = missing_of_topic(requester, topic); !reason.empty())
      return {false, std::move(reason)};
  for (const std::string& group : groups) {
    const auto loaded = check_coordinator(requester, group);
    if (loaded) continue;
    if (is(loaded.error(), protocol::ErrorCode::kCoordinatorLoadInProgress))
      return {false, concat("The coordinator of group ", group, " is loading.")};
    return {false, concat("Group ", group, " has no coordinator.")};
  }
  return {true, {}};
}

}  // namespace barnabas::services::cluster
