#include "services/registry/topic.h"

#include <algorithm>
#include <future>

#include "client/admin/topics.h"
#include "client/producer/append.h"
#include "common/logging.h"
#include "protocol/messages/create_topics_request.h"
#include "protocol/messages/create_topics_response.h"
#include "protocol/messages/describe_configs_request.h"
#include "protocol/messages/describe_configs_response.h"

namespace barnabas::registry {
namespace {

using client::Error;
using client::refusal;
using client::Target;
using protocol::ErrorCode;

const Logger topic_logger("registry.Topic");

constexpr std::chrono::seconds kWaitForBrokers(20);

// Calls `begin` with a callback and waits for it. A node's own client has no timeouts.
template <class T, class Begin>
Result<T, Error> awaited(Begin begin) {
  std::promise<Result<T, Error>> promise;
  auto outcome = promise.get_future();
  begin(client::Callback<T>(
      [promise = std::move(promise)](Result<T, Error> got) mutable { promise.set_value(std::move(got)); }));
  if (outcome.wait_for(Topic::kAttemptTime + std::chrono::milliseconds(100)) != std::future_status::ready)
    return unexpected(Error{Error::Kind::kTimedOut, "no response from the cluster"});
  return outcome.get();
}

// The same for a request about one partition.
template <class T, class Begin>
Result<T, Error> only_answer(Begin begin) {
  auto answers = awaited<client::Answers<T>>(begin);
  if (!answers) return unexpected(std::move(answers.error()));
  return std::move(answers->front());
}

unexpected<Error> incomplete(std::string_view api) {
  return unexpected(Error{Error::Kind::kMalformedResponse, concat(api, " lacks the topic")});
}

}  // namespace

template <class Response, class Request>
Result<Response, Error> Topic::ask(Target target, Request request, std::int16_t max_version) const {
  return awaited<Response>([&](client::Callback<Response> done) {
    sender_.send(target, client::make_call<Response>(std::move(request),
                                                     {.timeout = kAttemptTime, .max_version = max_version},
                                                     std::move(done)));
  });
}

Result<Place, Error> Topic::find() const {
  const auto found = awaited<client::FoundLeaders>(
      [&](auto done) { client::find_leaders(admin(), {options_.topic}, false, std::move(done)); });
  if (!found) return unexpected(found.error());
  const client::TopicLeaders& topic = found->topics.at(options_.topic);
  if (topic.error == ErrorCode::kUnknownTopicOrPartition) {
    if (auto created = create(found->broker_count); !created) return unexpected(std::move(created.error()));
    return refusal(ErrorCode::kLeaderNotAvailable);
  }
  if (topic.error != ErrorCode::kNone) return refusal(topic.error);
  if (topic.partitions.size() != 1)
    return refusal(ErrorCode::kInvalidConfig,
                   concat("it has ", topic.partitions.size(), " partitions, and must have one"));
  if (topic.partitions[0].id < 0) return refusal(ErrorCode::kLeaderNotAvailable);
  if (auto checked = check_policy(); !checked) return unexpected(std::move(checked.error()));
  const Place place{topic.partitions[0], found->cluster_id};
  // A fetch does not show that the high watermark is old; this request does.
  if (auto end = position(place, client::kLatest); !end) return unexpected(std::move(end.error()));
  return place;
}

Result<void, Error> Topic::create(std::size_t brokers) const {
  const bool may_wait = std::chrono::steady_clock::now() < began_ + kWaitForBrokers;
  if (brokers == 0 || (may_wait && std::cmp_less(brokers, options_.awaited_brokers)))
    return refusal(ErrorCode::kBrokerNotAvailable,
                   concat("waiting for ", options_.awaited_brokers, " brokers"));
  protocol::CreateTopicsRequest request;
  request.timeout_ms = std::chrono::milliseconds(kAttemptTime).count();
  auto& topic = request.topics.emplace_back();
  topic.name = options_.topic;
  topic.num_partitions = 1;
  const auto replicas =
      static_cast<std::int16_t>(std::min<std::int64_t>(brokers, options_.replication_factor));
  topic.replication_factor = replicas;
  topic.configs.emplace_back().name = "cleanup.policy";
  topic.configs.back().value = "compact";
  const auto response = ask<protocol::CreateTopicsResponse>({Target::Kind::kController}, std::move(request));
  if (!response) return unexpected(response.error());
  if (response->topics.empty()) return incomplete("CreateTopics");
  const auto& result = response->topics.front();
  if (protocol::error_from_wire(result.error_code) == ErrorCode::kTopicAlreadyExists) return {};
  if (result.error_code != 0) return refusal(result.error_code, result.error_message);
  topic_logger.info("Created the topic ", options_.topic, " for schemas, with replication factor ", replicas);
  return {};
}

// Passes if the user may not see the policy.
Result<void, Error> Topic::check_policy() const {
  constexpr std::int8_t kTopicResource = 2;
  protocol::DescribeConfigsRequest request;
  auto& resource = request.resources.emplace_back();
  resource.resource_type = kTopicResource;
  resource.resource_name = options_.topic;
  resource.configuration_keys = {"cleanup.policy"};
  const auto response = ask<protocol::DescribeConfigsResponse>({}, std::move(request));
  if (!response) return unexpected(response.error());
  for (const auto& result : response->results) {
    for (const auto& config : result.configs) {
      if (config.name == "cleanup.policy" && config.value.value_or("compact") != "compact")
        return refusal(ErrorCode::kInvalidConfig, concat("its cleanup.policy is ", *config.value,
                                                         ", which loses schemas; set it to compact"));
    }
  }
  return {};
}

Result<Fetched, Error> Topic::fetch(const Place& place, std::int64_t offset) const {
  const auto data = only_answer<client::FetchedPartition>([&](auto done) {
    client::fetch_records(admin(), {{{options_.topic, 0}, place.leader, {offset}}}, {}, std::move(done));
  });
  if (!data) return unexpected(data.error());
  return Fetched{data->records ? data->records->to_buffer() : Buffer(), data->high_watermark};
}

Result<client::Position, Error> Topic::position(const Place& place, std::int64_t time) const {
  return only_answer<client::Position>([&](auto done) {
    client::find_positions(admin(), {{{options_.topic, 0}, place.leader, {time}}}, false, std::move(done));
  });
}

Result<client::Position, Error> Topic::validate(const Place& place, client::Position position) const {
  if (position.epoch < 0) return position;
  return only_answer<client::Position>([&](auto done) {
    client::validate_positions(admin(), {{{options_.topic, 0}, place.leader, position}}, std::move(done));
  });
}

Result<void, Error> Topic::append(const Place& place, const SharedBytes& batch) const {
  const auto outcomes = awaited<client::Appended>([&](client::Callback<client::Appended> done) {
    client::append(sender_, place.leader.id, {{{options_.topic, 0}, batch}}, {.timeout = kAttemptTime},
                   std::move(done));
  });
  if (!outcomes) return unexpected(outcomes.error());
  if (!outcomes->front()) return unexpected(outcomes->front().error());
  return {};
}

}  // namespace barnabas::registry
