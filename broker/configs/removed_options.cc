#include "broker/configs/static_checks.h"
#include "common/strings/text.h"

namespace barnabas::broker {

namespace {

struct RemovedOption {
  std::string_view key;     // a trailing dot means all keys with this prefix
  std::string_view advice;  // $ stands for the value
};

constexpr RemovedOption kRemoved[] = {
    {"port", "set listeners, as in listeners=PLAINTEXT://:$"},
    {"host.name", "set listeners, as in listeners=PLAINTEXT://$:9092"},
    {"advertised.port", "set advertised.listeners, as in advertised.listeners=PLAINTEXT://HOST:$"},
    {"advertised.host.name", "set advertised.listeners, as in advertised.listeners=PLAINTEXT://$:9092"},
    {"zookeeper.", "Barnabas stores the metadata itself and needs no ZooKeeper"},
    {"inter.broker.protocol.version", "kafka-features.sh changes metadata.version instead"},
    {"log.message.format.version", "records are always written in the newest format"},
    {"log.message.timestamp.difference.max.ms",
     "set log.message.timestamp.before.max.ms and log.message.timestamp.after.max.ms"},
    {"delegation.token.master.key", "set delegation.token.secret.key"},
    {"quota.producer.default", "kafka-configs.sh sets producer_byte_rate for all clients instead"},
    {"quota.consumer.default", "kafka-configs.sh sets consumer_byte_rate for all clients instead"},
};

}  // namespace

std::optional<std::string> removed_option_advice(std::string_view key, std::string_view value) {
  for (const RemovedOption& option : kRemoved) {
    if (option.key.ends_with('.') ? !key.starts_with(option.key) : key != option.key) continue;
    std::string advice(option.advice);
    if (const auto at = advice.find('$'); at != std::string::npos) advice.replace(at, 1, trim(value));
    return concat("Kafka 4 has no setting ", key, ", so it is ignored: ", advice);
  }
  return std::nullopt;
}

}  // namespace barnabas::broker
