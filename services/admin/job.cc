#include "services/admin/job.h"

#include "services/admin/cluster/cluster.h"
#include "services/admin/time_text.h"

namespace barnabas::services {
namespace {

ErrorCode refusal_for(ResourceType type) {
  if (type == ResourceType::kTopic) return ErrorCode::kTopicAuthorizationFailed;
  if (type == ResourceType::kGroup) return ErrorCode::kGroupAuthorizationFailed;
  if (type == ResourceType::kTransactionalId) return ErrorCode::kTransactionalIdAuthorizationFailed;
  return ErrorCode::kClusterAuthorizationFailed;
}

}  // namespace

ClusterError Job::error() const {
  return error_.value_or(ClusterError{ClusterError::Kind::kBadRequest, body.error()});
}

Json Job::fail(ClusterError error) {
  if (!failed()) error_ = std::move(error);
  return {};
}

void Job::require_controller() {
  if (std::string outage = service.node ? service.node->quorum_outage() : ""; !outage.empty())
    fail({ClusterError::Kind::kRetriable, std::move(outage)});
}

void Job::fail_in(const TopicPartition& partition, ClusterError error) {
  error.message = concat("Partition ", partition, ": ", error.message);
  fail(std::move(error));
}

Json Job::answer(Response response) {
  return answer_later(
      [own = std::move(response)](Responder responder) mutable { responder.send(std::move(own)); });
}

Json Job::answer_later(std::move_only_function<void(Responder)> send) {
  answer_ = std::move(send);
  return {};
}

void Job::require(const Right& right, std::string_view name) {
  if (!failed() && !rights.allows(right, name)) fail(cluster::cluster_error(refusal_for(right.type)));
}

void Job::await(const std::function<bool(Job&)>& shows, std::chrono::milliseconds timeout) {
  if (failed()) return;
  cluster::await_change(requester, timeout, [&](Requester& at) -> Outcome<bool> {
    Job look(*this, at);
    const bool is_shown = shows(look);
    if (look.failed()) return unexpected(look.error());
    return is_shown;
  });
}

std::int32_t Job::number(std::string_view name) {
  const std::int32_t parsed = parse_number<std::int32_t>(request.parameter(name)).value_or(-1);
  if (parsed < 0) not_found("HTTP 404 Not Found");
  return parsed;
}

std::int64_t Job::required_integer(std::string_view name, std::int64_t min, std::int64_t max) {
  const auto value = body.integer(name, min, max);
  if (!value) body.fail(concat("'", name, "' is missing."));
  return value.value_or(min);
}

Json known_number(std::int64_t number) {
  return number < 0 ? Json() : Json(number);
}

Json known_time(std::int64_t ms_since_1970) {
  return ms_since_1970 < 0 ? Json() : Json(format_time(ms_since_1970));
}

}  // namespace barnabas::services
