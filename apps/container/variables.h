// What the variables of Kafka's images mean.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

namespace barnabas::apps {

using Variables = std::map<std::string, std::string, std::less<>>;

// The variables of this process, with all names, also those that a shell would drop.
Variables process_variables();

struct VariableMeaning {
  enum class Kind : std::uint8_t {
    kSetting,      // `target` is a key of server.properties
    kContainer,    // `target` names what container/settings.cc derives from it
    kZooKeeper,    // a setting about ZooKeeper, which means nothing without others
    kIgnored,      // known, but without a meaning here: `target` says why
    kNotForKafka,  // of another program
  };
  Kind kind = Kind::kNotForKafka;
  std::string target = {};
};

// KAFKA_LOG_RETENTION_HOURS and KAFKA_CFG_LOG_RETENTION_HOURS are log.retention.hours.
VariableMeaning meaning_of(std::string_view variable);
// The variable for a setting: KAFKA_LOG_RETENTION_HOURS.
std::string variable_of(std::string_view setting);

// The id that the replaced image gives a cluster without CLUSTER_ID. That image refuses a volume with
// another.
std::string default_cluster_id(const Variables& variables);

}  // namespace barnabas::apps
