// The broker's own options in layers: default < static < cluster-wide dynamic < dynamic of this broker.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/settings/options.h"

namespace barnabas::broker {

using ConfigTexts =
    std::map<std::string, std::string, std::less<>>;  // controller::ConfigMap is the same type

// The source of a value, with the codes of DescribeConfigs.
enum class ConfigSource : std::int8_t {
  kTopic = 1,
  kDynamicBroker = 2,
  kDynamicDefaultBroker = 3,
  kStaticBroker = 4,
  kDefault = 5,
  kDynamicBrokerLogger = 6,
  kClientMetrics = 7,
  kGroup = 8,
};

// Immutable and thread-safe; LiveConfigs replaces the whole object when a layer changes. Invalid dynamic
// values, for example from another version, are ignored.
class ConfigLayers {
 public:
  // `registry` must outlive the object. Static values must be valid: check_static_configs
  // (config_validation.h).
  ConfigLayers(const OptionRegistry& registry, std::shared_ptr<const ConfigTexts> fixed,
               std::shared_ptr<const ConfigTexts> cluster, std::shared_ptr<const ConfigTexts> own);

  const OptionRegistry& registry() const { return *registry_; }
  const ConfigTexts& fixed() const { return *fixed_; }
  const ConfigTexts& cluster() const { return *cluster_; }
  const ConfigTexts& own() const { return *own_; }

  // Returns the valid value with the highest precedence, or nullopt if there is none and the option has no
  // default. For a key with a listener prefix, the listener's value takes precedence over the plain key's.
  std::optional<OptionValue> find(std::string_view key) const;
  // The same for options that always have a value. The key must be in the registry and have the requested
  // type.
  std::int64_t integer(std::string_view key) const;
  double number(std::string_view key) const;
  bool flag(std::string_view key) const;
  std::string text(std::string_view key) const;
  OptionList list(std::string_view key) const;
  // For list options without a default.
  OptionList list_or_empty(std::string_view key) const;

  // Whether the key is set in any layer except the defaults.
  bool is_set(std::string_view key) const;

  // Sets the dynamic values with resolved references (config_providers.h); cluster() and own() keep the
  // references. Call before the object is shared with other threads.
  void set_dynamic_values(std::shared_ptr<const ConfigTexts> cluster, std::shared_ptr<const ConfigTexts> own);
  const std::shared_ptr<const ConfigTexts>& cluster_values() const { return cluster_values_; }
  const std::shared_ptr<const ConfigTexts>& own_values() const { return own_values_; }

 private:
  const OptionRegistry* registry_;
  std::shared_ptr<const ConfigTexts> fixed_;
  std::shared_ptr<const ConfigTexts> cluster_;
  std::shared_ptr<const ConfigTexts> own_;
  std::shared_ptr<const ConfigTexts> cluster_values_;
  std::shared_ptr<const ConfigTexts> own_values_;
};

// The broker keys that can define the value of a key, highest precedence first: log.retention.ms, .minutes
// and .hours for each of these three; a listener's key, then the plain key; otherwise only the key itself.
std::vector<std::string_view> broker_key_family(std::string_view key);

// Returns the value of a topic or group option: its own value if valid, else the broker's value, else the
// default. Nullopt only if the option has no default.
std::optional<OptionValue> resolve_option(const ConfigLayers& layers, const Option& option,
                                          const ConfigTexts& own);

}  // namespace barnabas::broker
