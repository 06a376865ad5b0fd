// The route of the timeline: collects the events of all brokers, and shows the user what that user may see.
#include "common/clock.h"
#include "services/admin/cluster/sampling/observations.h"
#include "services/admin/routes/operations/selection.h"
#include "services/admin/row.h"
#include "services/timeline/sentences.h"

namespace barnabas::services::timeline {
namespace {

constexpr std::int64_t kDefaultLines = 200, kMaxLines = 10'000;

std::int64_t query_number(Job& job, std::string_view name, std::int64_t otherwise, std::int64_t most) {
  const auto text = job.request.query_value(name);
  const std::int64_t number = text ? parse_number<std::int64_t>(*text).value_or(-1) : otherwise;
  if (number < 0 || number > most)
    job.refuse(concat("'", name, "' must be an integer from 0 to ", most, "."));
  return number;
}

cluster::Observations collect(Job& job, std::int64_t since_ms) {
  if (job.service.client_steps) return {.steps = job.take(job.service.client_steps(since_ms))};
  std::set<std::int32_t> brokers;
  for (const client::Node& broker : job.ask(client::find_brokers()).nodes) brokers.insert(broker.id);
  if (job.failed()) return {};
  constexpr std::chrono::milliseconds kTimeout(3000);
  const std::int64_t within_ms = std::max<std::int64_t>(SystemClock().wall_ms() - since_ms, 1);
  auto observed =
      cluster::collect_observations(job.service, job.requester.within(kTimeout), brokers, within_ms);
  if (!observed.brokers.empty()) return observed;
  if (observed.failures.empty())
    job.fail({ClusterError::Kind::kUnsupported,
              "These brokers keep no timeline. Connect the clients through barnabas proxy --timeline true, "
              "and ask its HTTP endpoint."});
  else
    job.fail(observed.failures.begin()->second);
  return {};
}

bool may_see(const Job& job, const ClientEvent& event) {
  using enum ClientEvent::About;
  if (event.is_step() && !event.topic.empty() && !job.sees(ResourceType::kTopic, event.topic)) return false;
  const ClientEvent::About about = event.about();
  return about == kListener || job.sees(about == kGroup   ? ResourceType::kGroup
                                        : about == kTopic ? ResourceType::kTopic
                                                          : ResourceType::kTransactionalId,
                                        event.subject);
}

Json line_json(const Line& line, const Told& told, bool is_marked) {
  const auto known = [](std::string_view text) { return text.empty() ? Json() : Json(std::string(text)); };
  return {{"time_ms", line.place_ms()},
          {"first_ms", line.first_ms},
          {"last_ms", line.time_ms},
          {"count", line.count},
          {"client_id", known(line.client_id)},
          {"host", known(line.host)},
          {"group_id", known(line.group())},
          {"topic_name", known(line.topic)},
          {"kind", told.kind},
          {"is_problem", is_marked},
          {"skips_records", line.skips_records},
          {"text", told.text + line.remark}};
}

Json get_timeline(Job& job) {
  const std::int64_t since_ms = query_number(job, "since_ms", 0, INT64_MAX);
  const std::int64_t most = query_number(job, "limit", kDefaultLines, kMaxLines);
  // Earlier lines tell whether a client has other connections, or has committed.
  constexpr std::int64_t kContextMs = 24 * 3'600'000;
  cluster::Observations observed = collect(job, since_ms - kContextMs);
  const std::vector<Topic> topics = operations::visible_topics(job, cluster::Reassignments::kOmitted);
  if (job.failed()) return {};
  std::vector<ClientEvent> events = std::move(observed.steps);
  events.insert(events.end(), observed.events.begin(), observed.events.end());
  std::erase_if(events, [&](const ClientEvent& event) { return !may_see(job, event); });
  Lines lines = fold(std::move(events));
  select(lines, {job.request.query_value("client_id"), job.request.query_value("group_id"),
                 job.request.query_value("topic_name")});
  std::erase_if(lines, [since_ms](const Line& line) { return line.time_ms < since_ms; });
  const std::size_t count = lines.size();
  limit(lines, static_cast<std::size_t>(most),
        [&topics](const Line& line) { return is_problem(line, topics); });
  Json data = Json::array(), unchecked = Json::array();
  for (const Line& line : lines)
    data.push_back(line_json(line, tell(line, topics, observed.events), is_problem(line, topics)));
  for (const auto& [broker, error] : observed.failures)
    unchecked.push_back(
        {{"subject", concat("clients of broker ", broker)}, {"reason", ClusterError(error).message}});
  return {{"omitted_count", count - lines.size()},
          {"unchecked", std::move(unchecked)},
          {"data", std::move(data)}};
}

}  // namespace
}  // namespace barnabas::services::timeline

namespace barnabas::services {

Rows timeline_rows() {
  return {Row("GET", "/barnabas/v1/clusters/{cluster_id}/timeline", "getTimeline",
              "What clients have done, and what they were told.", Right{Operation::kDescribe},
              timeline::get_timeline, "Timeline", {},
              {{"client_id", "string", "Only this client."},
               {"group_id", "string", "Only this group, and its clients."},
               {"topic_name", "string", "Only this topic, and its clients."},
               {"since_ms", "integer", "Only what has happened since then, in milliseconds since 1970."},
               {"limit", "integer", "How many lines: 200 by default, at most 10,000."}})};
}

}  // namespace barnabas::services
