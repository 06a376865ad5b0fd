#include "node/restore/history_view.h"

#include <algorithm>

#include "coordinators/internal_topics.h"
#include "node/restore/backup_state.h"

namespace barnabas::node {
namespace {

HistoryView::Topic topic_in_history(const storage::Point& point, const std::string& name,
                                    const broker::BackedUpTopic& defined) {
  HistoryView::Topic topic{name, defined.partitions};
  std::int32_t complete = 0;
  for (auto log = point.logs.lower_bound({defined.id, 0});
       log != point.logs.end() && log->first.first == defined.id; ++log) {
    topic.offsets += log->second.end() - log->second.start;
    topic.bytes += log->second.bytes();
    complete += log->second.reached == 0 && !point.late.contains(log->first) ? 1 : 0;
  }
  topic.is_complete = complete == defined.partitions;
  return topic;
}

}  // namespace

storage::StoreResult<HistoryView> view_history(storage::ObjectStore& store, const Uuid& cluster,
                                               std::optional<std::int64_t> at_ms) try {
  const auto listing =
      restored_value(storage::list_backup(store, storage::backup_root(cluster), storage::kPointsFolder));
  HistoryView view;
  for (const storage::PointName& name : listing.points)
    view.points.push_back({name.clock_ms(), name.term.line, name.topics, name.bytes});
  BackupState state = read_state(store, cluster, listing, std::nullopt);
  view.retention_ms = state.point.history_ms;
  for (const auto& [id, topic] : state.point.deleted)
    if (const storage::PointName* last = listing.at(topic.deleted_ms - 1))
      view.deleted.push_back({topic.name, last->clock_ms()});
  std::ranges::sort(view.deleted, {}, &HistoryView::DeletedTopic::last_ms);
  if (at_ms) state = read_state_by_clock(store, cluster, listing, at_ms);
  if (state.name) view.shown_ms = state.name->clock_ms();
  for (const auto& [name, topic] : state.definitions.topics)
    if (!is_internal_topic(name)) view.topics.push_back(topic_in_history(state.point, name, topic));
  return view;
} catch (const RestoreFailure& failure) {
  return storage::unavailable(failure.what());
}

}  // namespace barnabas::node
