#include "node/restore/backup_state.h"

#include <algorithm>
#include <ranges>

#include "common/resources/side_by_side.h"
#include "coordinators/internal_topics.h"
#include "services/admin/time_text.h"
#include "storage/backup/first_format.h"
#include "storage/remote/manifest.h"

namespace barnabas::node {

BackupListings list_backups(storage::ObjectStore& store, const std::optional<std::string>& cluster) {
  BackupListings all;
  const auto add = [&all](const std::string& key) {
    const std::size_t end = key.find('/', storage::kBackups.size());
    if (end == std::string::npos) return;
    if (const auto id = Uuid::parse(key.substr(storage::kBackups.size(), end - storage::kBackups.size())))
      all[*id].add(key.substr(end + 1));
  };
  if (const auto id = Uuid::parse(cluster.value_or("")))
    restored_value(store.list(storage::backup_root(*id), add));
  if (all.empty()) restored_value(store.list(std::string(storage::kBackups), add));
  for (auto& entry : all) entry.second.sort();
  return all;
}

BackupState read_state(storage::ObjectStore& store, const Uuid& cluster,
                       const storage::BackupListing& listing, std::optional<std::int64_t> at_ms) {
  using storage::backup_codec::from_fields;
  BackupState state;
  state.cluster = cluster;
  for (const storage::PointName& name : listing.points | std::views::reverse) {
    if (name.time_ms > at_ms.value_or(INT64_MAX)) continue;
    auto point = storage::load_point(store, state.root(), name);
    if (!point && point.error().kind == storage::StoreError::Kind::kCorrupt) {
      state.problems.push_back(point.error().message + ", so an earlier point is used.");
      continue;
    }
    state.name = name;
    state.point = restored_value(std::move(point));
    state.definitions =
        restored_value(from_fields<broker::BackupDefinitions>(state.point.definitions, name.key()));
    state.definitions.written_ms = name.clock_ms();
    return state;
  }
  if (at_ms || std::ranges::none_of(listing.others, storage::is_of_first_format)) return state;
  if (const auto fields = restored_value(storage::first_format_definitions(store, state.root())))
    state.definitions = restored_value(from_fields<broker::BackupDefinitions>(*fields, state.root()));
  return state;
}

std::string BackupState::in_words() const {
  const auto is_own = [](const auto& entry) { return !is_internal_topic(entry.first); };
  return concat(cluster, ": cluster id ", definitions.cluster_id, ", ",
                std::ranges::count_if(definitions.topics, is_own), " topics, ",
                name ? "point of " : "defined at ", services::format_time(definitions.written_ms));
}

std::optional<storage::BackedUpLog> BackupState::log(storage::ObjectStore& store,
                                                     const storage::RemotePartition& partition) const {
  if (cluster.is_zero()) return std::nullopt;
  const auto found = point.logs.find({partition.topic_id, partition.name.partition});
  return restored_value(storage::best_backup_of(store, root(), partition,
                                                found == point.logs.end() ? nullptr : &found->second));
}

broker::BackedUpCommits BackupState::commits(storage::ObjectStore& store, std::string_view topic,
                                             std::vector<std::string>& lacks) const {
  constexpr std::size_t kThreads = 32;
  const auto defined = definitions.topics.find(std::string(topic));
  if (defined == definitions.topics.end()) return {};
  std::vector<storage::StoreResult<broker::BackedUpCommits>> found(
      static_cast<std::size_t>(std::clamp(defined->second.partitions, 0, storage::kMaxStoredPartitions)));
  for_each_side_by_side(found.size(), kThreads, [&](std::size_t i) {
    const storage::RemotePartition one{defined->second.id, {defined->first, static_cast<std::int32_t>(i)}};
    const auto own = point.commits.find({one.topic_id, one.name.partition});
    const auto fields =
        own != point.commits.end() ? own->second : storage::first_format_commits(store, root(), one);
    if (!fields)
      found[i] = unexpected(fields.error());
    else if (!*fields)
      found[i] = storage::corrupt(concat(one.name, " has no backup yet."));
    else
      found[i] = storage::backup_codec::from_fields<broker::BackedUpCommits>(**fields, concat(one.name));
  });
  broker::BackedUpCommits all;
  for (auto& one : found) {
    if (!one) lacks.push_back("The commits of some groups are not restored. " + one.error().message);
    if (!one) continue;
    for (auto& [group, offsets] : *one) all[group].merge(offsets);
  }
  return all;
}

}  // namespace barnabas::node
