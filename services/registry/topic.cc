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
#include "protocol/messages/fetch_request.h"
#include "protocol/messages/fetch_response.h"
#include "protocol/messages/metadata_request.h"
#include "protocol/messages/metadata_response.h"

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
  protocol::MetadataRequest request;
  request.allow_auto_topic_creation = false;
  request.topics->emplace_back().name = options_.topic;
  const auto response = ask<protocol::MetadataResponse>({}, std::move(request));
  if (!response) return unexpected(response.error());
  if (response->topics.size() != 1) return incomplete("Metadata");
  const auto& topic = response->topics.front();
  if (protocol::error_from_wire(topic.error_code) == ErrorCode::kUnknownTopicOrPartition) {
    if (auto created = create(response->brokers.size()); !created)
      return unexpected(std::move(created.error()));
    return refusal(ErrorCode::kLeaderNotAvailable);
  }
  if (topic.error_code != 0) return refusal(topic.error_code);
  if (topic.partitions.size() != 1)
    return refusal(ErrorCode::kInvalidConfig,
                   concat("it has ", topic.partitions.size(), " partitions, and must have one"));
  if (topic.partitions[0].leader_id < 0) return refusal(ErrorCode::kLeaderNotAvailable);
  if (auto checked = check_policy(); !checked) return unexpected(std::move(checked.error()));
  return Place{topic.partitions[0].leader_id, topic.topic_id, response->cluster_id.value_or(""),
               topic.partitions[0].leader_epoch};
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
  constexpr std::int16_t kLastWithNames = 12;
  constexpr std::int32_t kFetchBytes = 1 << 20;
  protocol::FetchRequest request;
  request.max_wait_ms = 0;
  auto& topic = request.topics.emplace_back();
  topic.topic = options_.topic;
  topic.topic_id = place.topic_id;  // so that a new topic of the same name is noticed
  auto& partition = topic.partitions.emplace_back();
  partition.current_leader_epoch = place.leader_epoch;  // otherwise a former leader would answer, too
  partition.fetch_offset = offset;
  partition.partition_max_bytes = kFetchBytes;
  const auto response = ask<protocol::FetchResponse>({Target::Kind::kNode, place.leader}, std::move(request),
                                                     place.topic_id.is_zero() ? kLastWithNames : INT16_MAX);
  if (!response) return unexpected(response.error());
  if (response->error_code != 0) return refusal(response->error_code);
  if (response->responses.empty() || response->responses[0].partitions.empty()) return incomplete("Fetch");
  const auto& data = response->responses[0].partitions[0];
  if (data.error_code != 0) return refusal(data.error_code);
  return Fetched{data.records ? data.records->to_buffer() : Buffer(), data.high_watermark};
}

Result<std::int64_t, Error> Topic::first_offset(const Place& place) const {
  const auto offsets = awaited<client::FoundOffsets>([&](client::Callback<client::FoundOffsets> done) {
    client::list_offsets({sender_, {.total = kAttemptTime, .attempt = kAttemptTime}},
                         {{{options_.topic, 0}, place.leader}}, client::kEarliest, false, std::move(done));
  });
  return offsets ? offsets->begin()->second : unexpected(offsets.error());
}

Result<void, Error> Topic::append(const Place& place, const SharedBytes& batch) const {
  const auto outcomes = awaited<client::Appended>([&](client::Callback<client::Appended> done) {
    client::append(sender_, place.leader, {{{options_.topic, 0}, batch}}, {.timeout = kAttemptTime},
                   std::move(done));
  });
  if (!outcomes) return unexpected(outcomes.error());
  if (!outcomes->front()) return unexpected(outcomes->front().error());
  return {};
}

}  // namespace barnabas::registry
