// The routes that show the history of the backup, and restore a topic from it.
#include <set>

#include "services/admin/row.h"
#include "services/admin/time_text.h"
#include "services/backup/restores.h"

namespace barnabas::services {
namespace {

constexpr std::int64_t kDefaultPoints = 100, kMaxPoints = 10'000;

void require_backup(Job& job) {
  if (job.service.backup) return;
  job.fail({ClusterError::Kind::kUnsupported,
            concat(job.service.node ? "This node has no object store."
                                    : "Only the HTTP endpoint of a Barnabas broker reaches the backup.",
                   " To turn the backup on, set remote.log.storage.system.enable=true, barnabas.remote.url "
                   "and barnabas.backup.interval.ms in all brokers.")});
}

std::optional<std::int64_t> backup_time(Job& job, const std::optional<std::string>& text) {
  if (!text) return std::nullopt;
  const auto time_ms = parse_time(*text);
  if (!time_ms || *time_ms < 0)
    job.refuse(
        "'at' must be a time with its zone, such as 2026-01-31T12:00:00Z, or milliseconds since 1970.");
  return time_ms;
}

// `limit` points at even distances from the first to the last, and the shown one with its neighbors.
Json thinned_points(const BackupHistory& history, std::int64_t limit) {
  const std::int64_t count = std::ssize(history.points);
  std::set<std::int64_t> places;
  for (std::int64_t step = 0; step < limit; ++step) places.insert(step * (count - 1) / (limit - 1));
  if (history.shown_ms) {
    const std::int64_t shown =
        std::ranges::find(history.points, *history.shown_ms, &BackupHistory::Point::time_ms) -
        history.points.begin();
    places.insert({shown - 1, shown, shown + 1});
  }
  Json points = Json::array();
  for (const std::int64_t place : places) {
    if (place < 0 || place >= count) continue;
    const BackupHistory::Point& point = history.points[static_cast<std::size_t>(place)];
    points.push_back(
        {{"time", format_time(point.time_ms)}, {"topics_count", point.topics}, {"size_bytes", point.bytes}});
  }
  return points;
}

Json get_backup(Job& job) {
  require_backup(job);
  const auto at_ms = backup_time(job, job.request.query_value("at"));
  const auto limit_text = job.request.query_value("limit");
  const std::int64_t limit =
      limit_text ? parse_number<std::int64_t>(*limit_text).value_or(0) : kDefaultPoints;
  if (limit < 2 || limit > kMaxPoints)
    job.refuse(concat("'limit' must be an integer from 2 to ", kMaxPoints, "."));
  if (job.failed()) return {};
  Workers::step_aside();
  const auto history = job.service.backup->history(at_ms);
  if (!history)
    return job.fail({ClusterError::Kind::kRetriable, concat("The backup cannot be read: ", history.error())});
  Json deleted = Json::array(), topics = Json::array();
  for (const BackupHistory::DeletedTopic& topic : history->deleted)
    if (job.sees(ResourceType::kTopic, topic.name))
      deleted.push_back({{"topic_name", topic.name}, {"last_time", format_time(topic.last_ms)}});
  for (const BackupHistory::Topic& topic : history->topics)
    if (job.sees(ResourceType::kTopic, topic.name))
      topics.push_back({{"topic_name", topic.name},
                        {"partitions_count", topic.partitions},
                        {"offsets_count", topic.offsets},
                        {"size_bytes", topic.bytes},
                        {"is_complete", topic.is_complete}});
  return {{"retention_ms", history->points.empty() ? Json() : Json(history->retention_ms)},
          {"points_count", history->points.size()},
          {"points", thinned_points(*history, limit)},
          {"deleted_topics", std::move(deleted)},
          {"time", known_time(history->shown_ms.value_or(-1))},
          {"topics", std::move(topics)}};
}

Json restore_json(const Restores::Restore& restore) {
  return {{"restore_id", concat(restore.id)},
          {"topic", restore.request.topic},
          {"as", restore.request.target},
          {"at", known_time(restore.request.at_ms.value_or(-1))},
          {"dry_run", restore.request.is_dry_run},
          {"state", !restore.ended_ms          ? "RUNNING"
                    : restore.problems.empty() ? "DONE"
                                               : "FAILED"},
          {"started_at", format_time(restore.started_ms)},
          {"ended_at", known_time(restore.ended_ms.value_or(-1))},
          {"omitted_lines_count", restore.omitted_lines},
          {"lines", restore.lines},
          {"problems", restore.problems}};
}

Json start_restore(Job& job) {
  RestoreRequest request;
  request.topic = job.body.required_text("topic");
  request.target = job.body.text("as").value_or(request.topic);
  request.at_ms = backup_time(job, job.body.scalar("at"));
  request.is_dry_run = job.is_dry_run();
  request.allows_fewer_replicas = job.body.boolean("fewer_replicas").value_or(false);
  for (const std::string& name : {request.topic, request.target})
    if (name.empty() || name.size() > 249) job.refuse("The name of a topic must have 1 to 249 characters.");
  job.require(kReadTopic, request.topic);
  job.require({Operation::kCreate, ResourceType::kTopic, true}, request.target);
  require_backup(job);
  if (job.failed()) return {};
  return restore_json(job.take(job.service.restores->start(request)));
}

// The user may read the source, or else the lines would tell too much about it.
bool sees_restore(const Job& job, const Restores::Restore& restore) {
  return job.rights.allows(Operation::kRead, ResourceType::kTopic, restore.request.topic, Audit::kAllowed) &&
         (job.sees(ResourceType::kTopic, restore.request.target) ||
          job.rights.allows(Operation::kCreate, ResourceType::kTopic, restore.request.target,
                            Audit::kAllowed) ||
          job.rights.allows(Operation::kCreate, ResourceType::kCluster, kClusterResource, Audit::kAllowed));
}

Json list_restores(Job& job) {
  require_backup(job);
  if (job.failed()) return {};
  Json data = Json::array();
  for (const Restores::Restore& restore : job.service.restores->all())
    if (sees_restore(job, restore)) data.push_back(restore_json(restore));
  return data;
}

Json get_restore(Job& job) {
  require_backup(job);
  if (job.failed()) return {};
  const auto restore =
      job.service.restores->find(parse_number<std::int64_t>(job.parameter("restore_id")).value_or(-1));
  if (!restore || !sees_restore(job, *restore))
    return job.not_found(
        "This node does not know that restore. Only the node that has started it does, until it restarts.");
  return restore_json(*restore);
}

}  // namespace

Rows backup_rows() {
  return {
      Row("GET", "/barnabas/v1/backup", "getBackup",
          "The points of the backup, its deleted topics, and the topics of one point.",
          Right{Operation::kDescribe}, get_backup, "Backup", {},
          {{"at", "string", "Shows the last point up to this time; by default the newest."},
           {"limit", "integer", "How many points, spread over the history: 100 by default, 2 to 10,000."}}),
      Row("POST", "/barnabas/v1/backup/restores", "startRestore",
          "Starts to restore a topic from the backup; dry_run only checks it.", Right{Operation::kAlter},
          start_restore, "Restore", "RestoreRequest", {}, {.status = 202}),
      Row("GET", "/barnabas/v1/backup/restores", "listRestores", "The latest restores of this node.",
          Right{Operation::kAlter}, list_restores, "Restores"),
      Row("GET", "/barnabas/v1/backup/restores/{restore_id}", "getRestore",
          "The progress and the problems of a restore.", Right{Operation::kAlter}, get_restore, "Restore")};
}

}  // namespace barnabas::services
