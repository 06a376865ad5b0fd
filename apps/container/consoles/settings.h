// What the console does in place of another one.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "apps/passwords.h"
#include "common/settings/properties.h"

namespace barnabas::apps::consoles {

// A set of the kinds below. A change of no such kind is never allowed.
using Changes = std::uint32_t;
inline constexpr Changes kCreateTopics = 1U << 0U;
inline constexpr Changes kDeleteTopics = 1U << 1U;
inline constexpr Changes kAlterTopics = 1U << 2U;  // settings, more partitions, deleting records
inline constexpr Changes kWriteRecords = 1U << 3U;
inline constexpr Changes kAlterGroups = 1U << 4U;  // resetting offsets, deleting
inline constexpr Changes kAddSchemas = 1U << 5U;
inline constexpr Changes kAlterBrokers = 1U << 6U;
inline constexpr Changes kAlterAcls = 1U << 7U;
inline constexpr Changes kAlterQuotas = 1U << 8U;
inline constexpr Changes kAlterUsers = 1U << 9U;
inline constexpr Changes kAllChanges = (kAlterUsers << 1U) - 1;

struct Cluster {
  std::string name;
  Properties client = {};    // of Kafka's clients, with bootstrap.servers
  Properties registry = {};  // of Confluent's serializers; no registry without schema.registry.url
  Changes changes = 0;       // the most that anybody may do
};

struct Settings {
  std::string host = "0.0.0.0";
  std::uint16_t port = 8080;
  std::uint16_t health_port = 0;  // a second port, which has only the health routes; 0 for none
  std::string context_path = {};  // empty, or as "/a/b"
  std::vector<std::string> allowed_hosts = {};
  std::vector<Cluster> clusters = {};
  // What a caller without a login may do; nullopt if such a caller may not read either.
  std::optional<Changes> anonymous = kAllChanges;
  Passwords passwords = {};
  std::map<std::string, Changes, std::less<>> users = {};  // by principal
  std::vector<std::string> warnings = {};                  // sentences for the log
};

}  // namespace barnabas::apps::consoles
