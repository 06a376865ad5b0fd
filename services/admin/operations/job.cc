#include "services/admin/operations/job.h"

#include "common/text.h"
#include "services/admin/cluster/cluster.h"
#include "services/admin/time_text.h"

namespace barnabas::admin::operations {
namespace {

const Json& body_of(const Request& request) {
  static const Json kEmpty = Json::object();
  return request.json ? request.json->values.front() : kEmpty;
}

ErrorCode refusal_for(ResourceType type) {
  if (type == ResourceType::kTopic) return ErrorCode::kTopicAuthorizationFailed;
  if (type == ResourceType::kGroup) return ErrorCode::kGroupAuthorizationFailed;
  if (type == ResourceType::kTransactionalId) return ErrorCode::kTransactionalIdAuthorizationFailed;
  return ErrorCode::kClusterAuthorizationFailed;
}

}  // namespace

Job::Job(const Request& asked, const cluster::Access& reach)
    : request(asked), access(reach), requester(reach.requester), body(body_of(asked)) {
  if (!request.user.empty() && access.authorizer() != nullptr)
    rights_.emplace(*access.authorizer(), User{request.user, request.address});
}

BackendError Job::error() const {
  return error_.value_or(BackendError{BackendError::Kind::kBadRequest, body.error()});
}

void Job::fail(BackendError error) {
  if (!failed()) error_ = std::move(error);
}

bool Job::check(std::int16_t code, const std::optional<std::string>& message) {
  if (code != 0) fail(cluster::refuse(code, message).error());
  return code == 0;
}

bool Job::check(const TopicPartition& partition, std::int16_t code,
                const std::optional<std::string>& message) {
  if (code == 0) return true;
  BackendError error = cluster::refuse(code, message).error();
  error.message = concat("Partition ", partition, ": ", error.message);
  fail(std::move(error));
  return false;
}

void Job::require(Operation operation, ResourceType type, std::string_view name) {
  if (rights_ && !failed() && !rights_->allows(operation, type, name, security::Audit::kAll))
    fail(cluster::backend_error(refusal_for(type)));
}

bool Job::sees(ResourceType type, std::string_view name) const {
  return !rights_ || rights_->allows(Operation::kDescribe, type, name, security::Audit::kAllowed);
}

std::int32_t Job::timeout_ms() const {
  return static_cast<std::int32_t>(requester.time_left().count() * 3 / 4);
}

void Job::await(const std::function<bool(Job&)>& shows) {
  if (failed()) return;
  cluster::await_change(requester, std::chrono::seconds(2), [&](Requester& at) -> Outcome<bool> {
    Job look(request, {at, access.node, access.address_of});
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

}  // namespace barnabas::admin::operations
