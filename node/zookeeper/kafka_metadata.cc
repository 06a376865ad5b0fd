#include "node/zookeeper/kafka_metadata.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <optional>
#include <stdexcept>
#include <string_view>
#include <utility>

#include "broker/configs/config_validation.h"
#include "broker/options/all_options.h"
#include "common/contains.h"
#include "common/encoding/json.h"
#include "common/hashing/xxhash.h"
#include "common/random.h"
#include "common/settings/options.h"
#include "common/strings/letter_case.h"
#include "common/strings/text.h"
#include "controller/commands.h"
#include "controller/features.h"
#include "controller/image/image_builder.h"
#include "controller/image/image_records.h"
#include "controller/managers/client_quotas.h"
#include "controller/managers/topic_name.h"
#include "network/http/urls.h"

namespace barnabas::node {
namespace {

// A star stands for each child.
constexpr std::string_view kKafkaPaths[] = {"/cluster/id",
                                            "/controller_epoch",
                                            "/migration",
                                            "/admin/reassign_partitions",
                                            "/admin/delete_topics/*",
                                            "/brokers/topics/*",
                                            "/brokers/topics/*/partitions/*/state",
                                            "/config/topics/*",
                                            "/config/brokers/*",
                                            "/config/clients/*",
                                            "/config/ips/*",
                                            "/config/users/*",
                                            "/config/users/*/clients/*",
                                            "/delegation_token/tokens/*",
                                            "/latest_producer_id_block"};
constexpr std::string_view kListenerKeys[] = {"listeners", "advertised.listeners",
                                              "listener.security.protocol.map"};
constexpr std::string_view kDefaultEntity = "<default>";
constexpr std::int64_t kMinSegment = 1 << 20;

// Adds the nodes that match `pattern` below `parent`.
Result<void, client::zookeeper::Error> read_matches(const client::zookeeper::Nodes& nodes,
                                                    const std::string& parent, std::string_view pattern,
                                                    KafkaNodes& found) {
  const std::size_t star = pattern.find("/*");
  const std::string path = concat(parent, pattern.substr(0, star));
  if (star == std::string_view::npos) {
    auto node = nodes.get(path);
    if (client::zookeeper::has_failed(node)) return unexpected(node.error());
    if (node) found[path] = std::move(*node);
    return {};
  }
  const auto names = nodes.children(path);
  if (client::zookeeper::has_failed(names)) return unexpected(names.error());
  for (const std::string& name : names.value_or(std::vector<std::string>()))
    if (auto read = read_matches(nodes, concat(path, "/", name), pattern.substr(star + 2), found); !read)
      return read;
  return {};
}

// Kafka 3.6 has split message.timestamp.difference.max.ms into two settings, which take precedence.
broker::ConfigTexts with_two_timestamp_limits(broker::ConfigTexts settings) {
  for (const char* start : {"message.timestamp.", "log.message.timestamp."})
    if (const auto old = settings.extract(concat(start, "difference.max.ms")))
      for (const char* end : {"before.max.ms", "after.max.ms"})
        settings.try_emplace(concat(start, end), old.mapped());
  return settings;
}

// Throws an exception about the node that it has read last. Used once.
class Translation {
 public:
  explicit Translation(const KafkaNodes& nodes) : nodes_(nodes) {}

  KafkaMetadata run(const broker::ConfigTexts& fixed) {
    const auto deletes = fixed.find("delete.topic.enable");
    const bool deletes_topics = deletes == fixed.end() || lower_case(trim(deletes->second)) != "false";
    // zookeeper-security-migration creates the node without data (KAFKA-19480).
    if (has("/migration") && !nodes_.at(path_).data.empty())
      refuse(
          "a migration to KRaft has begun. Complete or revert it with Apache Kafka, or delete the node if "
          "that is done");
    if (has("/admin/reassign_partitions"))
      refuse("a reassignment is not complete. Let Apache Kafka complete it, or delete the node");
    result_.cluster_id = read("/cluster/id").at("id").get<std::string>();
    if (has("/controller_epoch")) result_.controller_epoch = nodes_.at(path_).data;
    for (const std::string& topic : children("/brokers/topics")) {
      const bool is_deleted = deletes_topics && has("/admin/delete_topics/" + topic);
      add_topic(topic, is_deleted);
      if (is_deleted)
        result_.deleted_topics.insert(topic);
      else
        add_settings("/config/topics/" + topic, {controller::ConfigResourceType::kTopic, topic});
    }
    for (const std::int32_t id : brokers_) add_broker(id);
    for (const std::string& id : children("/config/brokers"))
      add_settings("/config/brokers/" + id,
                   {controller::ConfigResourceType::kBroker, id == kDefaultEntity ? "" : id});
    keep_timestamp_limits(fixed);
    add_quotas("/config/users", "user", {});
    add_quotas("/config/clients", "client-id", {});
    add_quotas("/config/ips", "ip", {});
    for (const std::string& id : children("/delegation_token/tokens")) add_token(id);
    add_producer_ids();
    result_.image = builder_.build(0, 0, 0);
    return std::move(result_);
  }
  const std::string& path() const { return path_; }

 private:
  using Brokers = std::vector<std::int32_t>;

  [[noreturn]] static void refuse(const std::string& why) { throw std::runtime_error(why); }

  bool has(std::string path) {
    path_ = std::move(path);
    return nodes_.contains(path_);
  }
  json::Value read(std::string path) {
    if (!has(std::move(path))) refuse("it is missing");
    return json::parse_or_null(nodes_.at(path_).data);
  }
  std::vector<std::string> children(const std::string& parent) const {
    const std::string start = parent + "/";
    std::vector<std::string> names;
    for (auto at = nodes_.lower_bound(start); at != nodes_.end() && at->first.starts_with(start); ++at)
      if (at->first.find('/', start.size()) == std::string::npos)
        names.push_back(at->first.substr(start.size()));
    return names;
  }
  // Kafka creates the parents of a node without data.
  broker::ConfigTexts settings_in(const std::string& path) {
    broker::ConfigTexts settings;
    if (!has(path) || nodes_.at(path).data.empty()) return settings;
    const json::Value node = read(path);
    for (const auto& [key, value] : node.at("config").items()) settings[key] = value.get<std::string>();
    return settings;
  }

  // Leaves room for the epochs that follow.
  static std::int32_t count_of(const json::Value& value) {
    const auto number = json::integer_in(value, 0, INT32_MAX - 1);
    if (!number) refuse(concat(json::print(value), " is out of range"));
    return static_cast<std::int32_t>(*number);
  }
  static Brokers brokers_in(const json::Value& topic, const char* key, std::int32_t partition) {
    Brokers brokers;
    const json::Value* all = json::member(topic, key);
    if (const json::Value* ids = all != nullptr ? json::member(*all, concat(partition)) : nullptr)
      for (const json::Value& id : *ids) brokers.push_back(count_of(id));
    return brokers;
  }
  static std::string decoded(const std::string& name) {
    auto text = http::percent_decode(name);
    if (!text) refuse(concat(name, " has an invalid escape"));
    return std::move(*text);
  }

  void add(controller::MetadataRecord record) {
    if (const auto done = builder_.apply(record); !done) refuse(done.error().message);
    result_.records.push_back(std::move(record));
  }

  void add_topic(const std::string& name, bool is_deleted) {
    const std::string path = "/brokers/topics/" + name;
    const json::Value node = read(path);
    if (const std::string why = controller::invalid_topic_name_reason(name); !why.empty()) refuse(why);
    const std::string* given = json::text_member(node, "topic_id");
    const auto id = given != nullptr ? Uuid::parse(*given) : derived_topic_id(result_.cluster_id, name);
    if (!id || id->is_zero()) refuse("its topic id is invalid");
    std::vector<controller::PartitionImage> partitions(node.at("partitions").size());
    if (partitions.empty()) refuse("it has no partitions");
    for (std::int32_t number = 0; controller::PartitionImage & partition : partitions) {
      partition.replicas = brokers_in(node, "partitions", number);
      if (partition.replicas.empty()) refuse(concat("partition ", number, " has no replicas"));
      partition.adding_replicas = brokers_in(node, "adding_replicas", number);
      partition.removing_replicas = brokers_in(node, "removing_replicas", number++);
      partition.directories.assign(partition.replicas.size(), controller::kDirectoryUnassigned);
      brokers_.insert(partition.replicas.begin(), partition.replicas.end());
    }
    if (is_deleted) return;
    protocol::TopicRecord topic;
    topic.name = name;
    topic.topic_id = *id;
    add(std::move(topic));
    for (std::int32_t number = 0; controller::PartitionImage & partition : partitions) {
      read_state(concat(path, "/partitions/", number, "/state"), partition);
      add(controller::to_record(*id, number++, partition));
    }
  }

  void read_state(const std::string& path, controller::PartitionImage& partition) {
    Brokers& complete = partition.last_known_elr;
    partition.partition_epoch = kNeverLed;
    if (has(path)) {
      const json::Value state = read(path);
      partition.leader_epoch = count_of(state.at("leader_epoch")) + 1;
      partition.partition_epoch = count_of(nodes_.at(path).version) + 1;
      const Brokers in_sync = state.at("isr").get<Brokers>();
      for (const std::int32_t id : partition.replicas)
        if (contains(in_sync, id))
          complete.insert(state.at("leader") == id ? complete.begin() : complete.end(), id);
      // See controller::awaits_first_leader().
      if (partition.replicas.size() > 1)
        partition.recovery_state = controller::LeaderRecoveryState::kRecovering;
    }
    if (complete.empty()) complete = partition.replicas;
  }

  // The controller waits for the logs only of brokers that it knows to report them.
  void add_broker(std::int32_t id) {
    controller::BrokerRegistration broker;
    broker.id = id;
    broker.epoch = 0;
    broker.features = controller::supported_features();
    broker.features[std::string(controller::kMinIsrOfBroker)] = {0, 1};
    add(controller::to_record(broker));
  }

  // An invalid value would be ignored, and the default might delete records.
  void add_settings(const std::string& path, const controller::ConfigResource& resource) {
    for (auto& [key, value] : with_two_timestamp_limits(settings_in(path))) {
      const bool is_encrypted = value.contains("encryptedPassword:");
      // Kafka opens such listeners at its start, but here they must be known before the metadata is.
      if (is_encrypted || std::ranges::count(kListenerKeys, key) > 0)
        refuse(concat(
            key, is_encrypted ? " is encrypted" : " is dynamic",
            ". Put it into the broker's settings, and delete it here with kafka-configs of Apache Kafka"));
      if (key == "remote.storage.enable" && lower_case(trim(value)) == "true")
        refuse(
            "the topic has records in tiered storage, which the import does not take over. With Apache "
            "Kafka, copy all its records to a topic without tiered storage, and then delete it");
      const Option* option = broker::config_option(options_, resource.type, key);
      if (option == nullptr) {
        result_.warnings.push_back(concat(key, " in ", path, " is left out: Kafka 4 has no such setting"));
        continue;
      }
      if ((key == "segment.bytes" || key == "log.segment.bytes") &&
          parse_number<std::int64_t>(trim(value)).value_or(kMinSegment) < kMinSegment) {
        value = concat(kMinSegment);
        result_.warnings.push_back(concat(key, " in ", path, " is raised to ", value, ", the minimum"));
      }
      if (const auto parsed = parse_option(*option, value); !parsed)
        refuse(concat(parsed.error(), ". Change it with kafka-configs of Apache Kafka"));
      // Kafka ignores what cannot be set dynamically, such as log.retention.hours. Here it would apply.
      if (resource.type == controller::ConfigResourceType::kBroker) {
        const broker::ConfigLayers defaults(options_, nullptr, nullptr, nullptr);
        if (const auto refused =
                broker::check_broker_values(defaults, !resource.name.empty(), {{key, value}})) {
          result_.warnings.push_back(concat(key, " in ", path, " is left out: ", refused->message));
          continue;
        }
      }
      add_setting(resource, key, value);
    }
  }

  void add_setting(const controller::ConfigResource& resource, const std::string& key,
                   const std::string& value) {
    protocol::ConfigRecord record;
    record.resource_type = static_cast<std::int8_t>(resource.type);
    record.resource_name = resource.name;
    record.name = key;
    record.value = value;
    add(std::move(record));
  }

  // Kafka 4 refuses timestamps more than an hour ahead, and has no log.message.timestamp.difference.max.ms.
  // The cluster-wide setting also reaches brokers that are added later.
  void keep_timestamp_limits(const broker::ConfigTexts& fixed) {
    broker::ConfigTexts old = with_two_timestamp_limits(fixed);
    old.try_emplace("log.message.timestamp.after.max.ms", concat(INT64_MAX));
    const broker::ConfigTexts dynamic = with_two_timestamp_limits(settings_in("/config/brokers/<default>"));
    for (const char* key : {"log.message.timestamp.before.max.ms", "log.message.timestamp.after.max.ms"}) {
      if (!old.contains(key) || dynamic.contains(key)) continue;
      const auto limit = parse_number<std::int64_t>(trim(old.at(key))).value_or(-1);
      // The default of a broker with ZooKeeper must outlast zookeeper.connect.
      if (limit < 0 || (fixed.contains(key) && limit != INT64_MAX)) continue;
      add_setting({controller::ConfigResourceType::kBroker, ""}, key, concat(limit));
      result_.warnings.push_back(
          concat(key, " is set to ", limit, " for the cluster, as it was before Kafka 4. ",
                 "Change it with kafka-configs --entity-type brokers --entity-default"));
    }
  }

  void add_quotas(const std::string& parent, const std::string& type, const controller::QuotaEntity& above) {
    for (const std::string& name : children(parent)) {
      const std::string path = concat(parent, "/", name);
      controller::AlterQuotasCommand command;
      controller::EntityQuotas& quotas = command.entities.emplace_back();
      for (const auto& [key, value] : settings_in(path)) {
        if (key.starts_with("SCRAM-")) continue;
        controller::QuotaChange& change = quotas.changes.emplace_back();
        change.key = key;
        change.value = parse_number<double>(trim(value));
        if (!change.value) refuse(concat(key, " is no number"));
      }
      quotas.entity = above;
      quotas.entity[type] = name == kDefaultEntity ? std::nullopt : std::optional(decoded(name));
      auto decision = controller::ClientQuotaManager().alter(controller::MetadataImage(), command);
      if (!decision.reply.front().ok()) refuse(decision.reply.front().message);
      for (controller::MetadataRecord& record : decision.records) add(std::move(record));
      if (type == "user") add_quotas(path + "/clients", "client-id", quotas.entity);
    }
  }

  void add_token(const std::string& id) {
    const json::Value node = read("/delegation_token/tokens/" + id);
    protocol::DelegationTokenRecord token;
    token.token_id = node.at("tokenId").get<std::string>();
    token.owner = decoded(node.at("owner").get<std::string>());
    const std::string* requester = json::text_member(node, "tokenRequester");
    token.requester = requester != nullptr ? decoded(*requester) : token.owner;
    for (const json::Value& one : node.at("renewers"))
      token.renewers.push_back(decoded(one.get<std::string>()));
    token.issue_timestamp = node.at("issueTimestamp").get<std::int64_t>();
    token.max_timestamp = node.at("maxTimestamp").get<std::int64_t>();
    token.expiration_timestamp = node.at("expiryTimestamp").get<std::int64_t>();
    add(std::move(token));
  }

  void add_producer_ids() {
    if (!has("/latest_producer_id_block") || nodes_.at(path_).data.empty()) return;
    const auto last = parse_number<std::int64_t>(read(path_).at("block_end").get<std::string>());
    if (!last || *last < 0 || *last == INT64_MAX) refuse("block_end is out of range");
    protocol::ProducerIdsRecord record;
    record.broker_id = -1;
    record.next_producer_id = *last + 1;
    add(record);
  }

  const KafkaNodes& nodes_;
  const OptionRegistry options_ = broker::all_options();
  controller::ImageBuilder builder_{controller::MetadataImage()};
  std::string path_;
  std::set<std::int32_t> brokers_;
  KafkaMetadata result_;
};

}  // namespace

Result<KafkaNodes, client::zookeeper::Error> read_kafka_nodes(const client::zookeeper::Nodes& nodes) {
  KafkaNodes found;
  for (const std::string_view pattern : kKafkaPaths)
    if (auto read = read_matches(nodes, "", pattern, found); !read) return unexpected(read.error());
  return found;
}

Result<KafkaMetadata, std::string> translate_nodes(const KafkaNodes& nodes,
                                                   const broker::ConfigTexts& fixed) {
  constexpr const char* kRepair =
      ". Check that Apache Kafka starts with this ZooKeeper, and repair that node";
  Translation translation(nodes);
  try {
    return translation.run(fixed);
  } catch (const json::Value::exception&) {
    return unexpected(concat("ZooKeeper's node ", translation.path(), " is not in Kafka's format", kRepair));
  } catch (const std::runtime_error& error) {
    // A reason of several sentences has its own next step.
    const std::string why = error.what();
    return unexpected(concat("ZooKeeper's node ", translation.path(), " is refused: ", why,
                             why.contains(". ") ? "" : kRepair));
  }
}

Uuid derived_topic_id(const std::string& cluster_id, const std::string& topic) {
  return Uuid::random(*seeded_random(xxh3_64(as_bytes(concat(cluster_id, "/", topic)))));
}

}  // namespace barnabas::node
