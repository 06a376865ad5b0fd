#include "services/rest_proxy/consumer_requests.h"

#include <re2/re2.h>

#include <algorithm>
#include <cmath>

#include "common/resources/large_work.h"
#include "common/resources/memory_shares.h"
#include "common/strings/letter_case.h"
#include "common/strings/text.h"
#include "services/admin/cluster/errors.h"
#include "services/admin/time_text.h"

namespace barnabas::services::rest_proxy {
namespace {

using security::Operation;
using security::ResourceType;

constexpr std::size_t kMaxListed = 10'000;  // topics or partitions in a body
constexpr std::size_t kMaxTopicBytes = 249, kMaxPatternBytes = 1'000;
constexpr std::int64_t kMaxPollMs = 30'000;
constexpr std::size_t kMaxConvertedBytes = 32 << 20;

void refuse(ConsumerCall& call, std::unexpected<Response> why) {
  call.responder.send(std::move(why.error()));
}

std::unexpected<Response> refusal_of(const client::Error& error) {
  using protocol::ErrorCode;
  const ClusterError known = ClusterError(error);
  if (error.code == ErrorCode::kRebalanceInProgress) return refusal(Code::kRetriable, known.message);
  if (known.kind == ClusterError::Kind::kBadRequest) return refusal(Code::kWrongState, known.message);
  return refusal(known);
}

// A callback of the instance that sends the error, or continues with the call.
template <class Then>
Instance::Next<void> and_then(ConsumerCall call, Then then) {
  return [own = std::move(call), next = std::move(then)](const Result<void, client::Error>& done) mutable {
    if (!done) return refuse(own, refusal_of(done.error()));
    next(std::move(own));
  };
}

void send_nothing(ConsumerCall call) {
  call.responder.send({.status = 204});
}

Checked<void> check_topic(const ConsumerCall& call, const std::string& topic, Operation operation) {
  if (topic.empty() || topic.size() > kMaxTopicBytes)
    return invalid(concat("The name of a topic has 1 to ", kMaxTopicBytes, " bytes."));
  return call.rights.require({operation, ResourceType::kTopic}, topic);
}

Checked<const Json*> list_in(const ConsumerCall& call, std::string_view name) {
  const Json* list = JsonFields(call.body).array(name);
  if (list == nullptr || list->size() > kMaxListed)
    return invalid(concat("'", name, "' must be a list of at most ", kMaxListed, " items."));
  return list;
}

// In ms since 1970. Java's Instant reads a number as seconds.
std::optional<std::int64_t> time_in(JsonFields& fields) {
  const std::string text = fields.scalar("timestamp").value_or("");
  const auto seconds = parse_number<double>(text);
  const auto ms = !seconds                    ? parse_time(text)
                  : std::abs(*seconds) < 1e15 ? std::optional<std::int64_t>(std::llround(*seconds * 1000))
                                              : std::nullopt;
  if (!ms || *ms < 0) fields.fail("'timestamp' must be a time since 1970, such as 2024-01-31T12:30:00Z.");
  return ms;
}

// The list "offsets"; "timestamps", whose items get their time as the offset; or "partitions".
Checked<client::CommittedOffsets> partitions_in(const ConsumerCall& call, std::string_view name,
                                                Operation operation = Operation::kRead) {
  const auto list = list_in(call, name);
  if (!list) return unexpected(list.error());
  client::CommittedOffsets found;
  for (const Json& item : **list) {
    if (auto known = check_fields(item, name == "timestamps" ? "topic, partition, timestamp, metadata"
                                                             : "topic, partition, offset, metadata");
        !known)
      return unexpected(std::move(known.error()));
    JsonFields fields(item);
    const std::string topic = fields.required_text("topic");
    const auto number = number_in(fields, "partition", 0, INT32_MAX);
    const auto offset = name == "offsets"      ? number_in(fields, "offset", -1, INT64_MAX - 1)
                        : name == "timestamps" ? time_in(fields)
                                               : 0;
    std::string metadata = fields.text("metadata").value_or("");
    if (!number || !offset) fields.fail(concat("An item lacks '", number ? "offset" : "partition", "'."));
    if (!fields.error().empty()) return invalid(fields.error());
    if (auto allowed = check_topic(call, topic, operation); !allowed)
      return unexpected(std::move(allowed.error()));
    found[{topic, static_cast<std::int32_t>(*number)}] = {.offset = *offset, .metadata = std::move(metadata)};
  }
  return found;
}

Checked<client::Subscription> subscription_in(const ConsumerCall& call) {
  JsonFields fields(call.body);
  client::Subscription subscription;
  if (const auto pattern = fields.text("topic_pattern"); pattern && !pattern->empty()) {
    if (const Json* topics = fields.array("topics"); topics != nullptr && !topics->empty())
      return refusal(Code::kWrongState, "A subscription has either 'topics' or 'topic_pattern'.");
    if (pattern->size() > kMaxPatternBytes)
      return invalid(concat("'topic_pattern' has at most ", kMaxPatternBytes, " bytes."));
    const auto regex = std::make_shared<const RE2>(*pattern, RE2::Quiet);
    if (!regex->ok()) return invalid(concat("'topic_pattern' is invalid: ", regex->error()));
    subscription.matches = [regex, rights = call.rights](const std::string& topic) {
      return RE2::FullMatch(topic, *regex) &&
             rights.allows(Operation::kRead, ResourceType::kTopic, topic, security::Audit::kNone);
    };
    return subscription;
  }
  const auto topics = list_in(call, "topics");
  if (!topics) return unexpected(topics.error());
  for (const Json& item : **topics) {
    const std::string topic = item.is_string() ? item.get<std::string>() : "";
    if (auto allowed = check_topic(call, topic, Operation::kRead); !allowed)
      return unexpected(std::move(allowed.error()));
    subscription.topics.insert(topic);
  }
  return subscription;
}

void unsubscribe(ConsumerCall call) {
  Instance& instance = call.instance;
  instance.unsubscribe([own = std::move(call)]() mutable { send_nothing(std::move(own)); });
}

void subscribe(ConsumerCall call) {
  Instance& instance = call.instance;
  auto subscription = subscription_in(call);
  if (!subscription) return call.responder.send(std::move(subscription.error()));
  if (!instance.is_subscribed() && !instance.positions().empty())
    return refuse(call, refusal(Code::kWrongState,
                                "The consumer has assigned partitions. Delete its subscription first."));
  if (subscription->topics.empty() && !subscription->matches) return unsubscribe(std::move(call));
  std::string pattern = JsonFields(call.body).text("topic_pattern").value_or("");
  instance.subscribe(std::move(*subscription), std::move(pattern), and_then(std::move(call), send_nothing));
}

void get_subscription(ConsumerCall call) {
  call.responder.send(answer_with(*call.request, {{"topics", call.instance.topics()}}));
}

void assign(ConsumerCall call) {
  Instance& instance = call.instance;
  const auto listed = partitions_in(call, "partitions");
  if (!listed) return call.responder.send(listed.error());
  if (instance.is_subscribed())
    return refuse(call, refusal(Code::kWrongState, "The consumer has a subscription. Delete it first."));
  std::vector<TopicPartition> partitions;
  for (const auto& [partition, unused] : *listed) partitions.push_back(partition);
  instance.assign(std::move(partitions), and_then(std::move(call), send_nothing));
}

// Continues when no rebalance is under way.
template <Serve kServe>
void settled(ConsumerCall call) {
  Instance& instance = call.instance;
  instance.when_settled(and_then(std::move(call), kServe));
}

void get_assignments(ConsumerCall call) {
  Json list = Json::array();
  for (const auto& [partition, offset] : call.instance.positions())
    list.push_back({{"topic", partition.topic}, {"partition", partition.partition}});
  call.responder.send(answer_with(*call.request, {{"partitions", std::move(list)}}));
}

void commit(ConsumerCall call) {
  Instance& instance = call.instance;
  std::optional<client::CommittedOffsets> offsets;
  if (const Json* given = JsonFields(call.body).any("offsets"); given != nullptr && !given->is_null()) {
    auto listed = partitions_in(call, "offsets");
    if (!listed) return call.responder.send(std::move(listed.error()));
    for (auto& [partition, one] : *listed) ++one.offset;  // the body names the last record that was handled
    offsets = std::move(*listed);
  }
  instance.commit(std::move(offsets), and_then(std::move(call), [](ConsumerCall done) {
                    done.responder.send(answer_with(*done.request, Json::array()));
                  }));
}

// Without a body: of the consumer's partitions.
void get_committed(ConsumerCall call) {
  Instance& instance = call.instance;
  Checked<client::CommittedOffsets> wanted;
  if (!call.body.empty()) wanted = partitions_in(call, "partitions", Operation::kDescribe);
  if (!wanted) return call.responder.send(std::move(wanted.error()));
  if (call.body.empty())
    for (const auto& [partition, offset] : instance.positions()) (*wanted)[partition];
  instance.committed([own = std::move(call), asked = std::move(*wanted)](
                         const Result<client::CommittedOffsets, client::Error>& stored) mutable {
    if (!stored) return refuse(own, refusal_of(stored.error()));
    Json list = Json::array();
    for (const auto& [partition, one] : *stored)
      if (asked.contains(partition))
        list.push_back({{"topic", partition.topic},
                        {"partition", partition.partition},
                        {"offset", one.offset},
                        {"metadata", one.metadata}});
    own.responder.send(answer_with(*own.request, {{"offsets", std::move(list)}}));
  });
}

// The items of a list, which must be partitions of the consumer.
Checked<client::Positions> positions_in(const ConsumerCall& call, std::string_view name) {
  const auto listed = partitions_in(call, name);
  if (!listed) return unexpected(listed.error());
  client::Positions wanted;
  for (const auto& [partition, one] : *listed) {
    if (one.offset < 0) return invalid("An offset must not be negative.");
    if (!call.instance.positions().contains(partition))
      return refusal(Code::kWrongState, concat("The consumer does not have partition ", partition, "."));
    wanted[partition] = one.offset;
  }
  return wanted;
}

void seek(ConsumerCall call) {
  Instance& instance = call.instance;
  const JsonFields fields(call.body);
  const bool has_times = fields.any("timestamps") != nullptr;
  const auto offsets =
      has_times && fields.any("offsets") == nullptr ? client::Positions() : positions_in(call, "offsets");
  auto times = has_times ? positions_in(call, "timestamps") : client::Positions();
  if (!offsets || !times) return call.responder.send(offsets ? times.error() : offsets.error());
  instance.seek(*offsets, [&instance, rest = std::move(*times), own = std::move(call)]() mutable {
    instance.seek_by_time(std::move(rest), and_then(std::move(own), send_nothing));
  });
}

// `kEnd` is kEarliest or kLatest.
template <std::int64_t kEnd>
void seek_to(ConsumerCall call) {
  Instance& instance = call.instance;
  auto wanted = positions_in(call, "partitions");
  if (!wanted) return call.responder.send(std::move(wanted.error()));
  if (wanted->empty()) wanted = instance.positions();  // all, as in Kafka's consumer
  for (auto& [partition, offset] : *wanted) offset = kEnd;
  instance.seek(*wanted, [own = std::move(call)]() mutable { send_nothing(std::move(own)); });
}

// Makes the answer to a poll, on a thread that may block.
struct Conversion {
  const Parts& parts;
  Format format;
  UserRights rights;

  Checked<std::string> text_of(CallerSchemas& schemas, const ConsumedRecord& record) const {
    std::string text = concat(R"({"topic":)", to_text(record.partition.topic));
    for (const auto& [name, part] : {std::pair("key", &record.key), std::pair("value", &record.value)}) {
      const auto json = !part->bytes ? Checked<std::string>("null")
                                     : decode(schemas, format, *part->bytes, part->schema_header,
                                              concat(record.partition.topic, "-", name));
      if (!json)
        return unexpected(in_context(concat("The ", name, " at offset ", record.offset, " of ",
                                            record.partition, " cannot be read; POST positions skips it. "),
                                     json.error()));
      text += concat(",\"", name, "\":", *json);
    }
    return text +=
           concat(R"(,"partition":)", record.partition.partition, R"(,"offset":)", record.offset, "}");
  }

  // Ends before the first record that cannot be sent, and fails only if that is the first of all.
  Response answer(const Instance::Records& records, client::Positions& unsent) const {
    Response response{.body = "[", .content_type = media_type_of(format)};
    CallerSchemas schemas(parts.service, rights);
    std::size_t sent = 0;
    const std::size_t most_bytes = std::min(kMaxConvertedBytes, Conversions::most_bytes());
    for (; sent < records.size() && response.body.size() < most_bytes && !schemas.conversions.is_spent();
         ++sent) {
      LargeWork::note(response.body.size());
      const std::string& topic = records[sent].partition.topic;
      Checked<void> allowed;
      if (sent == 0 || topic != records[sent - 1].partition.topic)
        allowed = rights.require(kReadTopic, topic);
      const auto text = allowed ? text_of(schemas, records[sent]) : unexpected(allowed.error());
      if (!text && sent == 0) response = text.error();
      if (!text) break;
      response.body += concat(sent == 0 ? "" : ",", *text);
    }
    if (response.status == 200) response.body += ']';
    for (; sent < records.size(); ++sent) unsent.emplace(records[sent].partition, records[sent].offset);
    return response;
  }
};

void send_records(ConsumerCall call, Instance::Records records) {
  const Consumer& consumer = call.consumer;
  consumer.parts.service.run(
      kRouteTimeout, [conversion = Conversion{consumer.parts, consumer.format, call.rights},
                      post = consumer.post, weak = call.instance.weak_from_this(), all = std::move(records),
                      responder = std::move(call.responder)](const auto&) mutable {
        client::Positions unsent;
        Response response = conversion.answer(all, unsent);
        post([weak, back = std::move(unsent)] {
          if (const auto instance = weak.lock()) instance->delivered(back);
        });
        responder.send(std::move(response));
      });
}

void poll(ConsumerCall call) {
  const Request& request = *call.request;
  Instance& instance = call.instance;
  const std::string own_type = media_type_of(call.consumer.format);
  if (format_in(request.accept) && !lower_case(request.accept).contains(own_type))
    return refuse(call, refusal(Code::kWrongFormat, concat("This consumer returns ", own_type, ".")));
  // A negative value stands for the default.
  const auto number = [&](std::string_view name, std::int64_t usual, std::int64_t most) {
    const std::string text = request.query_value(name).value_or("");
    auto given = text.empty() ? -1 : parse_number<std::int64_t>(text);
    if (given) given = std::min(*given < 0 ? usual : *given, most);
    return given;
  };
  const auto timeout_ms = number("timeout", call.consumer.poll_timeout.count(), kMaxPollMs);
  const auto bytes = number("max_bytes", shares::kOneRestConsumer.bytes(), shares::kOneRestConsumer.bytes());
  if (!timeout_ms || !bytes)
    return call.responder.send(error_response(400, "'timeout' and 'max_bytes' must be numbers."));
  if (instance.is_idle() && !instance.has_failed())
    return refuse(call,
                  refusal(Code::kWrongState, "The consumer has neither a subscription nor partitions."));
  const Instance::Time deadline = call.arrived + std::chrono::milliseconds(*timeout_ms);
  instance.poll(
      deadline, static_cast<std::size_t>(*bytes),
      [own = std::move(call)](Result<Instance::Records, client::Error> records) mutable {
        if (!records)
          return own.responder.send(own.request->lapse().value_or(refusal_of(records.error()).error()));
        send_records(std::move(own), std::move(*records));
      });
}

const ConsumerRoute kConsumerRoutes[] = {
    {"POST", "/consumers/{group}/instances/{name}/subscription", kReadGroup, subscribe,
     "topics, topic_pattern"},
    {"GET", "/consumers/{group}/instances/{name}/subscription", kReadGroup, get_subscription},
    {"DELETE", "/consumers/{group}/instances/{name}/subscription", kReadGroup, unsubscribe},
    {"POST", "/consumers/{group}/instances/{name}/assignments", kReadGroup, assign, "partitions"},
    {"GET", "/consumers/{group}/instances/{name}/assignments", kReadGroup, settled<get_assignments>},
    {"GET", "/consumers/{group}/instances/{name}/records", kReadGroup, poll},
    {"POST", "/consumers/{group}/instances/{name}/offsets", kReadGroup, settled<commit>, "offsets"},
    {"GET", "/consumers/{group}/instances/{name}/offsets", kReadGroup, get_committed, "partitions"},
    {"POST", "/consumers/{group}/instances/{name}/positions", kReadGroup, settled<seek>,
     "offsets, timestamps"},
    {"POST", "/consumers/{group}/instances/{name}/positions/beginning", kReadGroup,
     settled<seek_to<client::kEarliest>>, "partitions"},
    {"POST", "/consumers/{group}/instances/{name}/positions/end", kReadGroup,
     settled<seek_to<client::kLatest>>, "partitions"},
};

}  // namespace

std::span<const ConsumerRoute> consumer_routes() {
  return kConsumerRoutes;
}

void serve_consumer(const ConsumerRoute& route, Consumer& consumer, const RequestPtr& request,
                    Instance::Time arrived, Responder responder) {
  const UserRights rights(consumer.parts, *request);
  if (auto allowed = rights.require(route.right, route.right.resource(*request)); !allowed)
    return responder.send(std::move(allowed.error()));
  auto body = body_of(*request, route.traits);
  if (!body) return responder.send(std::move(body.error()));
  route.run({consumer, *consumer.instance, request, arrived, rights, std::move(*body), std::move(responder)});
}

}  // namespace barnabas::services::rest_proxy
