#include "services/rest_proxy/consumers.h"

#include <future>

#include "common/logging.h"
#include "common/random.h"
#include "common/strings/letter_case.h"
#include "common/strings/text.h"

namespace barnabas::services::rest_proxy {
namespace {

const Logger consumers_logger("admin.RestProxy");

constexpr std::string_view kSettings =
    "name, id, format, auto.offset.reset, auto.commit.enable, consumer.request.timeout.ms, requestWaitMs, "
    "fetch.min.bytes, responseMinBytes";
constexpr std::size_t kMaxInstances = 1000;
constexpr std::size_t kMaxNameBytes = 255;
constexpr std::size_t kMaxTurns = 16;  // of one instance
constexpr std::chrono::seconds kUntilClosed{2}, kBetweenGuards{1};

Response no_instance() {
  return refusal(Code::kNoInstance, "The consumer instance does not exist, or has expired.").error();
}

Checked<Instance::Settings> instance_settings(const Options& options, const std::string& group,
                                              JsonFields& body) {
  const std::string reset = lower_case(body.text("auto.offset.reset").value_or(options.offset_reset));
  const auto commits = parse_flag(body.scalar("auto.commit.enable").value_or(concat(options.commits)));
  if (reset != "earliest" && reset != "latest" && reset != "none")
    return refusal(Code::kConsumerSetting, "'auto.offset.reset' must be earliest, latest or none.");
  if (!commits) return refusal(Code::kConsumerSetting, "'auto.commit.enable' must be true or false.");
  Instance::Settings settings{group, reset == "earliest" ? client::kEarliest : client::kLatest, *commits,
                              options.committed_only};
  if (reset == "none") settings.reset.reset();
  return settings;
}

}  // namespace

Consumers::Consumers(const Parts& parts)
    : parts_(parts),
      thread_(std::make_shared<WorkQueue>(work::kRestConsumers)),
      post_([thread = thread_](Task task) { thread->run(std::move(task)); }) {}

Checked<Json> Consumers::create(const Request& request) {
  const std::string& group = request.parameter("group");
  const UserRights rights(parts_, request);
  if (auto allowed = rights.require(kReadGroup, group); !allowed)
    return unexpected(std::move(allowed.error()));
  const auto body = body_of(request, kSettings);
  if (!body) return unexpected(body.error());
  JsonFields fields(*body);
  const std::string name = fields.scalar("id").value_or(
      fields.scalar("name").value_or(concat("rest-consumer-", Uuid::random(*system_random()))));
  const auto format = format_named(fields.text("format").value_or("binary"));
  const std::int64_t timeout_ms =
      number_in(fields,
                fields.any("requestWaitMs") != nullptr ? "requestWaitMs" : "consumer.request.timeout.ms", -1,
                INT32_MAX)
          .value_or(-1);
  auto settings = instance_settings(parts_.options, group, fields);
  if (!fields.error().empty()) return refusal(Code::kConsumerSetting, fields.error());
  if (!settings) return unexpected(std::move(settings.error()));
  if (!format)
    return refusal(Code::kConsumerSetting, "'format' must be binary, json, avro, jsonschema or protobuf.");
  if (auto usable = check_usable(*format, parts_); !usable) return unexpected(std::move(usable.error()));
  if (name.empty() || std::max(name.size(), group.size()) > kMaxNameBytes)
    return refusal(Code::kConsumerSetting,
                   concat("Group and name must have 1 to ", kMaxNameBytes, " bytes."));
  const Key key(group, name);
  if (entries_.contains(key)) return refusal(Code::kNameTaken, "The group has an instance of this name.");
  if (entries_.size() == kMaxInstances)
    return refusal(Code::kRetriable, concat("There are ", kMaxInstances, " consumers. Delete one first."));
  const auto entry = entries_[key] = std::make_shared<Entry>(
      Entry{{parts_, post_,
             std::make_shared<Instance>(parts_.cluster, parts_.connect(), post_, std::move(*settings)),
             *format, timeout_ms < 0 ? parts_.options.poll_timeout : std::chrono::milliseconds(timeout_ms)},
            request.user,
            std::chrono::steady_clock::now(),
            rights,
            request.lapse});
  expire_later(key, entry, parts_.options.instance_timeout);
  if (!request.user.empty()) guard_later(key, entry);
  const std::string& base =
      parts_.options.advertised_url.empty() ? request.base_url : parts_.options.advertised_url;
  return Json{
      {"instance_id", name},
      {"base_uri", concat(base, "/consumers/", percent_encode(group), "/instances/", percent_encode(name))}};
}

void Consumers::expire_later(const Key& key, const std::shared_ptr<Entry>& entry,
                             std::chrono::milliseconds time) {
  const auto check = [this, key, weak = std::weak_ptr(entry)](const Result<void, client::Error>& due) {
    const auto own = weak.lock();
    if (!due || own->is_closing) return;
    const auto now = std::chrono::steady_clock::now();
    const auto left = (own->turns.empty() ? own->used : now) + parts_.options.instance_timeout - now;
    if (left.count() > 0) return expire_later(key, own, std::chrono::ceil<std::chrono::milliseconds>(left));
    consumers_logger.info("Consumer ", percent_encode(key.second), " of group ", percent_encode(key.first),
                          " has expired without a request");
    close(key, [] {});
  };
  parts_.cluster.after(time, client::posted<void>(post_, entry, check));
}

void Consumers::guard_later(const Key& key, const std::shared_ptr<Entry>& entry) {
  const auto check = [this, key, weak = std::weak_ptr(entry)](const Result<void, client::Error>& due) {
    const auto own = weak.lock();
    if (!due) return;
    guard(key, *own);
    guard_later(key, own);
  };
  parts_.cluster.after(kBetweenGuards, client::posted<void>(post_, entry, check));
}

// A consumer reads with the rights of the service, so it must not outlast those of its user.
void Consumers::guard(const Key& key, Entry& entry) {
  using protocol::ErrorCode;
  Instance& instance = *entry.consumer.instance;
  const auto expel = [&instance](ErrorCode code, const std::string& why) {
    if (!instance.is_idle()) instance.expel(client::refusal(code, why).error());
  };
  if (entry.lapse()) {
    expel(ErrorCode::kGroupAuthorizationFailed, "The login has ended.");
    if (std::exchange(entry.is_closing, true)) return;  // polls may still wait before the deletion
    entry.turns.emplace_back([this, key] { close(key, [] {}); });
    if (entry.turns.size() == 1) entry.turns.front()();
    return;
  }
  if (!entry.rights.allows(Operation::kRead, ResourceType::kGroup, key.first, Audit::kNone))
    return expel(ErrorCode::kGroupAuthorizationFailed,
                 concat("Not authorized to access group ", key.first, "."));
  for (const std::string& topic : instance.named_topics())
    if (!entry.rights.allows(Operation::kRead, ResourceType::kTopic, topic, Audit::kNone))
      return expel(ErrorCode::kTopicAuthorizationFailed,
                   concat("Not authorized to access topic ", topic, "."));
}

// No request has its turn, or only the one that deletes the instance.
void Consumers::close(const Key& key, Task done) {
  Entry& entry = *entries_.at(key);
  entry.is_closing = true;
  entry.consumer.instance->unsubscribe([this, key, then = std::move(done)]() mutable {
    post_([this, key, last = std::move(then)]() mutable {  // not within a call of the instance
      entries_.erase(key);
      last();
    });
  });
}

// `route` is null for the deletion.
void Consumers::enqueue(const RequestPtr& request, Responder responder, const ConsumerRoute* route) {
  const Key key(request->parameter("group"), request->parameter("name"));
  const auto found = entries_.find(key);
  if (found == entries_.end() || found->second->is_closing || found->second->owner != request->user)
    return responder.send(no_instance());
  Entry& entry = *found->second;
  if (entry.turns.size() == kMaxTurns)
    return responder.send(
        refusal(Code::kRetriable, "Too many requests are waiting for this instance.").error());
  const Instance::Time arrived = std::chrono::steady_clock::now();
  entry.is_closing = route == nullptr;
  entry.rights = UserRights(parts_, *request);
  entry.lapse = request->lapse;
  entry.turns.emplace_back([this, key, request, route, arrived, weak = std::weak_ptr(found->second),
                            own = std::move(responder)]() mutable {
    if (route == nullptr)
      return close(key, [last = std::move(own)]() mutable { last.send({.status = 204}); });
    Responder ending([post = post_, weak, last = std::move(own)](Response response) mutable {
      post([weak] {
        if (const auto alive = weak.lock()) next_turn(*alive);
      });
      last.send(std::move(response));
    });
    serve_consumer(*route, weak.lock()->consumer, request, arrived, std::move(ending));
  });
  if (entry.turns.size() == 1) entry.turns.front()();
}

void Consumers::next_turn(Entry& entry) {
  entry.used = std::chrono::steady_clock::now();
  entry.turns.pop_front();
  if (!entry.turns.empty()) entry.turns.front()();
}

void Consumers::add_routes(Router& router) {
  add_route(router, "POST", "/consumers/{group}", [this](RequestPtr request, Responder responder) {
    post_([this, kept = std::move(request), own = std::move(responder)]() mutable {
      auto created = create(*kept);
      own.send(created ? answer_with(*kept, *created) : std::move(created.error()));
    });
  });
  const auto add = [&](std::string_view method, std::string_view path, const ConsumerRoute* route) {
    add_route(router, method, path, [this, route](RequestPtr request, Responder responder) {
      post_([this, route, kept = std::move(request), own = std::move(responder)]() mutable {
        enqueue(kept, std::move(own), route);
      });
    });
  };
  add("DELETE", "/consumers/{group}/instances/{name}", nullptr);
  for (const ConsumerRoute& route : consumer_routes()) add(route.method, route.path, &route);
}

// The client does not get the response to a running request, so its records are not committed.
void Consumers::stop() {
  if (std::exchange(is_stopped_, true)) return;
  auto closed = std::make_shared<std::promise<void>>();
  const std::future<void> all_closed = closed->get_future();  // ready when the last copy is gone
  post_([this, each = std::move(closed)] {
    for (const auto& [key, entry] : entries_) {
      entry->is_closing = true;
      entry->consumer.instance->abandon([each] {});
    }
  });
  all_closed.wait_for(kUntilClosed);
  thread_->stop();
  entries_.clear();
}

}  // namespace barnabas::services::rest_proxy
