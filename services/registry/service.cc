#include "services/registry/service.h"

#include "common/resources/memory_shares.h"
#include "common/strings/letter_case.h"
#include "services/registry/store.h"

namespace barnabas::registry {
namespace {

constexpr std::chrono::seconds kTimeForChange(10);
constexpr std::chrono::seconds kTimeForCatchingUp(3);  // then a route gets what this instance has, if it may
constexpr std::chrono::seconds kMaxWait(45);           // in a pool; the server gives up after 60 s
constexpr std::size_t kMaxSmallBodyBytes = 64 << 10;
constexpr std::size_t kRequestBytes = 2048;  // about the memory of a request beside its body

// Whether a state that lacks the latest changes may answer, if it has the schema.
bool may_be_late(const Route& route, const http::Request& request) {
  if (route.traits != RouteKind::kByVersion) return route.traits == RouteKind::kById;
  return !request.parameters.contains("version") || parse_number<std::uint32_t>(request.parameter("version"));
}

// The type that the header Accept prefers.
std::string media_type_for(const std::string& accept) {
  std::string best = "application/vnd.schemaregistry.v1+json";
  double best_weight = 0;
  for (const std::string& item : split(lower_case(accept), ',')) {
    const std::string type(trim(item.substr(0, item.find(';'))));
    const std::size_t given = item.find("q=");
    const double weight =
        given == std::string::npos ? 1 : parse_number<double>(trim(item.substr(given + 2))).value_or(0);
    const bool is_ours = type == "application/json" || type == "application/vnd.schemaregistry+json" ||
                         type == "application/vnd.schemaregistry.v1+json";
    if (is_ours && weight > best_weight) std::tie(best, best_weight) = std::pair(type, weight);
  }
  return best;
}

http::Response response_for(const http::Request& request, Outcome<Reply> reply) {
  http::Response response =
      reply ? http::Response{.status = reply->body.empty() ? 204 : 200, .body = std::move(reply->body)}
            : http::error_response(reply.error().status(), static_cast<int>(reply.error().code),
                                   reply.error().message);
  response.content_type = media_type_for(request.accept);
  return response;
}

// Drops the result of a route that had to give up, since it may be wrong.
Outcome<Reply> answer_within(LargeWork::Turns& turns, const Route& route, const http::Request& request,
                             const State& state, const Options& options, std::string_view cluster_id) {
  const LargeWork large(turns);
  Outcome<Reply> reply = answer(route, request, state, options, cluster_id);
  if (!LargeWork::note(0)) return failure(Code::kInterrupted, "The registry is stopping. Try again.");
  return reply;
}

}  // namespace

struct Service::Job {
  const Route& route;
  http::RequestPtr request;
  http::Responder responder;
  std::shared_ptr<void> held;  // its part of held_bytes_
  bool is_costly;
  std::chrono::steady_clock::time_point began = std::chrono::steady_clock::now();
};

Service::Service(client::Sender& sender, Options options)
    : options_(std::move(options)), store_(std::make_unique<Store>(sender, options_)) {
  no_turns_.stop();
  const auto add = [this](std::string_view method, std::string_view path, http::Handler handler) {
    const bool is_open = path == "/" || path == "/livez" || path == "/readyz";
    router_.add({.method = method,
                 .path = path,
                 .handler = std::move(handler),
                 .audience = is_open ? http::Audience::kEverybody : http::Audience::kReaders,
                 .ignores_unknown_query = true});
  };
  for (const Route& route : all_routes()) {
    const auto handler = std::bind_front(&Service::serve, this, std::cref(route));
    add(route.method, route.path, handler);
    add(route.method, paths_.emplace_back(concat("/contexts/{context}", route.path)), handler);
  }
  add("GET", "/livez",
      [](http::RequestPtr, http::Responder responder) { responder.send({.body = R"({"alive":true})"}); });
  add("GET", "/readyz", [this](http::RequestPtr, http::Responder responder) {
    const std::string why = store_->trouble();
    const bool is_ready = why.empty() && store_->is_loaded();
    responder.send(
        {.status = is_ready ? 200 : 503, .body = json::print({{"ready", is_ready}, {"reason", why}})});
  });
}

Service::~Service() {
  stop();
}

void Service::stop() {
  store_->stop();
  turns_.stop();
  for (WorkQueue* pool : {&queries_, &waiting_, &costly_queries_, &costly_waiting_}) pool->stop();
}

bool Service::wait_until_ready(std::chrono::milliseconds time) {
  return store_->is_loaded() || store_->catch_up(std::chrono::steady_clock::now() + time) ||
         store_->is_loaded();
}

void Service::serve(const Route& route, http::RequestPtr request, http::Responder responder) {
  // Another format and tags mean parsing, which must not delay the server's thread.
  if (route.traits == RouteKind::kById && !request->query_value("format") &&
      !request->query_value("findTags")) {
    auto reply = store_->read([&](const State& state, std::string_view cluster_id) {
      return answer_within(no_turns_, route, *request, state, options_, cluster_id);
    });
    if (reply) return responder.send(response_for(*request, std::move(reply)));
  }
  // The server's own limit ends with the connection, and does not cover the callers in this process.
  const bool is_large = request->body.size() > kMaxSmallBodyBytes;
  const std::size_t bytes = request->body.size() + kRequestBytes, others = held_bytes_.fetch_add(bytes);
  std::shared_ptr<void> held(nullptr, [this, bytes](void*) { held_bytes_ -= bytes; });
  const std::int64_t most_bytes = shares::kRegistryRequests.bytes();
  if (std::cmp_greater(others, is_large ? most_bytes : 2 * most_bytes))
    return responder.send(http::error_response(503, 50003, "Too many requests are waiting. Try again."));
  enqueue({route, std::move(request), std::move(responder), std::move(held), is_large});
}

void Service::enqueue(Job job) {
  const bool waits =
      job.route.traits == RouteKind::kChange ||
      (!(may_be_late(job.route, *job.request) && store_->is_loaded()) && !store_->trouble().empty());
  WorkQueue& pool =
      job.is_costly ? (waits ? costly_waiting_ : costly_queries_) : (waits ? waiting_ : queries_);
  pool.run([this, own = std::move(job)]() mutable {
    Outcome<Reply> reply = run(own);
    if (reply || reply.error().code != Code::kInterrupted || own.is_costly)
      return own.responder.send(response_for(*own.request, std::move(reply)));
    own.is_costly = true;
    enqueue(std::move(own));
  });
}

Outcome<Reply> Service::run(const Job& job) {
  std::optional<LargeWork::Claim> claim;
  if (job.is_costly) claim.emplace(turns_, job.began);
  // The wait for other costly requests is no fault of the cluster.
  const auto now = std::chrono::steady_clock::now();
  const auto began =
      job.is_costly && now < job.began + kMaxWait && store_->trouble().empty() ? now : job.began;
  const auto decide = [&](const State& state, std::string_view cluster_id) {
    return answer_within(job.is_costly ? turns_ : no_turns_, job.route, *job.request, state, options_,
                         cluster_id);
  };
  if (job.route.traits == RouteKind::kChange) return store_->change(decide, began + kTimeForChange);
  const bool accepts_late = may_be_late(job.route, *job.request) && store_->is_loaded();
  if (accepts_late) {
    const bool is_current = store_->trouble().empty() && store_->catch_up(began + kTimeForCatchingUp);
    Outcome<Reply> reply = store_->read(decide);
    // Another instance may have written what is missing here.
    if (is_current || reply || reply.error().status() != 404) return reply;
  }
  if ((!accepts_late || store_->trouble().empty()) && store_->catch_up(began + kTimeForChange))
    return store_->read(decide);
  return failure(Code::kTimedOut, trim("The schemas may be incomplete. " + store_->trouble()));
}

client::RegistryTransport Service::transport() const {
  return [this](const std::string& method, const std::string& target,
                const std::string& body) -> Result<http::Response, std::string> {
    return router_.ask({.method = method, .path = target, .body = body});
  };
}

}  // namespace barnabas::registry
