#include "services/registry/topic.h"

#include <algorithm>

#include "client/admin/configs.h"
#include "client/admin/offsets.h"
#include "client/admin/topics.h"
#include "client/producer/append.h"
#include "common/logging.h"

namespace barnabas::registry {
namespace {

using client::Error;
using client::refusal;
using protocol::ErrorCode;

const Logger topic_logger("registry.Topic");

constexpr std::chrono::seconds kWaitForBrokers(20);

// Calls `begin` with an admin client and a callback, and waits for it.
template <class T, class Begin>
Result<T, Error> awaited(const client::Requester& requester, Begin begin) {
  return requester.begin<T>([&](client::Callback<T> done) { begin(requester.admin(), std::move(done)); })
      .get();
}

// The same for a request about one partition.
template <class T, class Begin>
Result<T, Error> only_answer(const client::Requester& requester, Begin begin) {
  auto answers = awaited<client::Answers<T>>(requester, begin);
  if (!answers) return unexpected(std::move(answers.error()));
  return std::move(answers->front());
}

}  // namespace

Result<Place, Error> Topic::find() const {
  const auto found = awaited<client::FoundLeaders>(attempt(), [&](const client::Admin& admin, auto done) {
    client::find_leaders(admin, {options_.topic}, false, std::move(done));
  });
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
  const auto replicas =
      static_cast<std::int32_t>(std::min<std::int64_t>(brokers, options_.replication_factor));
  Properties configs = options_.topic_configs;
  if (find_property(configs, "cleanup.policy") == nullptr) configs.emplace_back("cleanup.policy", "compact");
  const auto created = attempt().call(client::create_topic({.name = options_.topic,
                                                            .partitions_count = 1,
                                                            .replication_factor = replicas,
                                                            .configs = std::move(configs)}));
  if (!created && created.error().code == ErrorCode::kTopicAlreadyExists) return {};
  if (!created) return unexpected(created.error());
  topic_logger.info("Created the topic ", options_.topic, " for schemas, with replication factor ", replicas);
  return {};
}

// Passes if the user may not see the settings. Also waits for a restore, which ends with skip_lost_ids().
Result<void, Error> Topic::check_policy() const {
  const std::string restore = "barnabas.remote.restore";
  const auto found =
      attempt().call(client::describe_configs({{client::ConfigType::kTopic, options_.topic}},
                                              {.keys = std::vector<std::string>{"cleanup.policy", restore}}));
  if (!found) return unexpected(found.error());
  for (const auto& [resource, configs] : *found) {
    if (!configs) continue;
    for (const auto& config : *configs) {
      if (config.name == restore)
        return refusal(ErrorCode::kLeaderNotAvailable, "barnabas storage restore has not finished it");
      if (config.name == "cleanup.policy" && config.value.value_or("compact") != "compact")
        return refusal(ErrorCode::kInvalidConfig, concat("its cleanup.policy is ", *config.value,
                                                         ", which loses schemas; set it to compact"));
    }
  }
  return {};
}

Result<Fetched, Error> Topic::fetch(const Place& place, std::int64_t offset) const {
  const auto data =
      only_answer<client::FetchedPartition>(attempt(), [&](const client::Admin& admin, auto done) {
        client::fetch_records(admin, {{{options_.topic, 0}, place.leader, {offset}}}, {}, std::move(done));
      });
  if (!data) return unexpected(data.error());
  return Fetched{data->records ? data->records->to_buffer() : Buffer(), data->high_watermark};
}

Result<client::Position, Error> Topic::position(const Place& place, std::int64_t time) const {
  return only_answer<client::Position>(attempt(), [&](const client::Admin& admin, auto done) {
    client::find_positions(admin, {{{options_.topic, 0}, place.leader, {time}}}, false, std::move(done));
  });
}

Result<client::Position, Error> Topic::validate(const Place& place, client::Position position) const {
  if (position.epoch < 0) return position;
  return only_answer<client::Position>(attempt(), [&](const client::Admin& admin, auto done) {
    client::validate_positions(admin, {{{options_.topic, 0}, place.leader, position}}, std::move(done));
  });
}

Result<void, Error> Topic::append(const Place& place, const SharedBytes& batch) const {
  const auto outcomes = awaited<client::Appended>(attempt(), [&](const client::Admin&, auto done) {
    client::append(sender_, place.leader.id, {{{options_.topic, 0}, batch}}, {.timeout = kAttemptTime},
                   std::move(done));
  });
  if (!outcomes) return unexpected(outcomes.error());
  if (!outcomes->front()) return unexpected(outcomes->front().error());
  return {};
}

}  // namespace barnabas::registry
