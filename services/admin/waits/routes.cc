// Routes that answer when a condition holds.
#include "services/admin/routes/routes.h"

#include <algorithm>
#include <chrono>

#include "common/joined.h"
#include "services/admin/routes/call.h"
#include "services/admin/waits/conditions.h"

namespace barnabas::admin {
namespace waits {
namespace {

using std::chrono::milliseconds;
using Condition = Missing (*)(operations::Job&, Progress&);

// The longest wait ends before the endpoint's own limit.
constexpr std::int64_t kUsualWaitMs = 10'000, kLongestWaitMs = 50'000;
constexpr milliseconds kLongestPause(50);
// A look at a broker that does not respond may last so much longer than the wait.
constexpr milliseconds kShortestLook(1'000);
// Each wait keeps a connection of the endpoint.
constexpr long kWaitsMax = 64;
constexpr std::size_t kSentencesMax = 20;

// Errors that may end by themselves.
bool may_pass(const BackendError& error) {
  using Kind = BackendError::Kind;
  return error.kind == Kind::kRetriable || error.kind == Kind::kNotFound ||
         error.kind == Kind::kUnknownTopicOrPartition;
}

// One request. Has one owner at a time: a task of the backend during a look, and a timer between two looks.
struct Wait {
  RequestPtr request;
  Responder responder;
  Backend& backend;  // without the user's limits, because the job checks the rights
  Condition condition;
  milliseconds timeout;
  std::shared_ptr<const int> place;  // among those that kWaitsMax counts
  cluster::Time began = std::chrono::steady_clock::now();
  milliseconds pause{1};
  Progress progress = {};

  milliseconds waited() const {
    return std::chrono::floor<milliseconds>(std::chrono::steady_clock::now() - began);
  }
};

Response time_out(const Wait& wait, Missing missing) {
  if (const std::size_t count = missing.size(); count > kSentencesMax) {
    missing.resize(kSentencesMax);
    missing.push_back(concat("There are ", count - kSentencesMax, " more."));
  }
  return error_response(504, 50401,
                        concat("Not within ", wait.timeout.count(), " ms. ", joined(missing, " ")));
}

void look_soon(std::unique_ptr<Wait> wait);

void look(std::unique_ptr<Wait> wait, const cluster::Access& access) {
  cluster::Requester requester =
      access.requester.within(std::max(wait->timeout - wait->waited(), kShortestLook));
  operations::Job job(*wait->request, {requester, access.node, access.address_of});
  wait->progress.has_more = false;
  Missing missing = wait->condition(job, wait->progress);
  if (job.failed() && !may_pass(job.error())) return wait->responder.send(backend_error(job.error()));
  if (job.failed()) missing = {job.error().message};
  const milliseconds waited = wait->waited();
  if (missing.empty()) return wait->responder.send(json_response(200, {{"waited_ms", waited.count()}}));
  if (waited >= wait->timeout) return wait->responder.send(time_out(*wait, std::move(missing)));
  if (wait->progress.has_more) return look_soon(std::move(wait));
  wait->pause = std::min({wait->pause * 2, kLongestPause, wait->timeout - waited});
  const milliseconds pause = wait->pause;
  requester.sender().after(pause, [later = std::move(wait)](const Result<void, client::Error>& due) mutable {
    if (!due) return later->responder.send(backend_error(cluster::backend_error_of(due.error())));
    look_soon(std::move(later));
  });
}

void look_soon(std::unique_ptr<Wait> wait) {
  Backend& backend = wait->backend;
  backend.with_access([own = std::move(wait)](Result<const cluster::Access*, BackendError> access) mutable {
    if (!access) return own->responder.send(backend_error(access.error()));
    look(std::move(own), **access);
  });
}

// Begins the waits of all routes. Used on the server's thread.
class Waits {
 public:
  explicit Waits(Backend& backend) : backend_(backend) {}

  void begin(Condition condition, RequestPtr request, Responder responder) const {
    const auto given = request->query_value("timeout_ms");
    const std::int64_t ms = given ? parse_number<std::int64_t>(*given).value_or(-1) : kUsualWaitMs;
    if (ms < 0 || ms > kLongestWaitMs)
      return responder.send(
          error_response(400, concat("'timeout_ms' must be from 0 to ", kLongestWaitMs, ".")));
    if (places_.use_count() > kWaitsMax)
      return responder.send(error_response(503, 50003, concat(kWaitsMax, " other requests are waiting.")));
    look_soon(std::make_unique<Wait>(
        Wait{std::move(request), std::move(responder), backend_, condition, milliseconds(ms), places_}));
  }

 private:
  Backend& backend_;
  const std::shared_ptr<const int> places_ = std::make_shared<const int>();  // each wait has a copy
};

}  // namespace
}  // namespace waits

void add_wait_routes(Router& router, Backend& backend) {
  const auto all = std::make_shared<const waits::Waits>(backend);
  const auto add = [&](std::string_view path, std::string_view id, std::string_view summary,
                       waits::Condition condition, std::vector<QueryParameter> query) {
    query.push_back({"timeout_ms", "integer", "Then 504 says what is missing. 10,000; at most 50,000."});
    router.add({.method = "GET",
                .path = path,
                .operation_id = id,
                .summary = summary,
                .handler =
                    [all, condition](RequestPtr request, Responder responder) {
                      all->begin(condition, std::move(request), std::move(responder));
                    },
                .query = std::move(query),
                .response_schema = "Wait"});
  };
  const QueryParameter topic{"topic", "string", "The group's own topics by default.", false, true};
  add("/barnabas/v1/wait/groups/{group_id}/assigned", "waitUntilAssigned",
      "Waits until the group is stable and its members have all partitions of the topics.",
      waits::missing_assignments, {topic, {"members", "integer", "At least so many members; 1 by default."}});
  add("/barnabas/v1/wait/groups/{group_id}/caught-up", "waitUntilCaughtUp",
      "Waits until the group has committed or acknowledged all records of the topics.", waits::missing_reads,
      {topic});
  add("/barnabas/v1/wait/topics/{topic_name}/records", "waitForRecords",
      "Waits until a consumer with read_committed finds so many records in the topic.",
      waits::missing_records, {{"count", "integer", "1 by default."}});
}

}  // namespace barnabas::admin
