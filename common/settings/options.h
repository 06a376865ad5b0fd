// Definitions of configuration options. Each folder has a constexpr table of the options it uses
// (storage/options.h, network/options.h, controller/options.h, broker/options/). The tables are used for
// server.properties, DescribeConfigs, the validation of changes and docs/configuration.md. Names, types,
// defaults and ranges are those of Kafka 4.3; additional options start with "barnabas." or "admin.".
#pragma once

#include <cstdint>
#include <limits>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <unordered_map>
#include <variant>
#include <vector>

#include "common/result.h"

namespace barnabas {

// Kafka's ConfigDef types. A password is sensitive: its value is never returned or logged.
enum class OptionType : std::uint8_t {
  kBoolean,
  kString,
  kInt,
  kShort,
  kLong,
  kDouble,
  kList,
  kClass,
  kPassword
};
enum class OptionScope : std::uint8_t { kBroker, kTopic, kGroup, kClientMetrics };
// Whether a broker option can be changed at run time, per broker or for the whole cluster. Options of the
// other scopes can always be changed.
enum class OptionUpdate : std::uint8_t { kReadOnly, kPerBroker, kClusterWide };
// kActs: the option has an effect. kAccepted: it is only stored and described, for compatibility with Kafka.
enum class OptionUse : std::uint8_t { kActs, kAccepted };

std::string_view option_type_name(OptionType type);      // "int"
std::string_view option_update_name(OptionUpdate mode);  // "read-only", "per-broker", "cluster-wide"

// The restriction on a value in addition to its type. Created by the functions below.
struct OptionCheck {
  enum class Kind : std::uint8_t { kNone, kRange, kOneOf, kOneOfIgnoreCase, kListOf, kNonEmpty, kCustom };
  // Returns an error message, a whole sentence, if the trimmed value of a key is invalid.
  using Custom = std::optional<std::string> (*)(std::string_view key, std::string_view value);

  Kind kind = Kind::kNone;
  double min = 0;
  double max = std::numeric_limits<double>::infinity();
  std::string_view allowed = {};  // "a, b, c", in the order of Kafka's messages; empty for any list item
  bool may_be_empty = true;       // kListOf
  Custom custom = nullptr;
  std::string_view meaning = {};  // kCustom: the description for the documentation
};

constexpr OptionCheck any_value() {
  return {};
}
constexpr OptionCheck at_least(double min) {
  return {.kind = OptionCheck::Kind::kRange, .min = min};
}
constexpr OptionCheck between(double min, double max) {
  return {.kind = OptionCheck::Kind::kRange, .min = min, .max = max};
}
constexpr OptionCheck one_of(std::string_view allowed) {
  return {.kind = OptionCheck::Kind::kOneOf, .allowed = allowed};
}
constexpr OptionCheck one_of_ignoring_case(std::string_view allowed) {
  return {.kind = OptionCheck::Kind::kOneOfIgnoreCase, .allowed = allowed};
}
// A list whose items are in `allowed` ("" for any). Duplicates are removed.
constexpr OptionCheck list_of(std::string_view allowed) {
  return {.kind = OptionCheck::Kind::kListOf, .allowed = allowed};
}
constexpr OptionCheck filled_list_of(std::string_view allowed) {
  return {.kind = OptionCheck::Kind::kListOf, .allowed = allowed, .may_be_empty = false};
}
constexpr OptionCheck non_empty() {
  return {.kind = OptionCheck::Kind::kNonEmpty};
}
constexpr OptionCheck custom_check(OptionCheck::Custom custom, std::string_view meaning) {
  return {.kind = OptionCheck::Kind::kCustom, .custom = custom, .meaning = meaning};
}

// A broker option that supplies the default of a topic or group option, or replaces another broker option:
// log.retention.hours for retention.ms. `unit_ms` converts its value.
struct OptionSynonym {
  std::string_view key;
  std::int64_t unit_ms = 1;
};

// One configuration option.
struct Option {
  std::string_view name;
  OptionType type;
  std::optional<std::string_view> default_value;  // nullopt: no default
  OptionCheck check;
  OptionUpdate update;
  OptionUse use;
  std::string_view documentation;  // one sentence
  OptionScope scope = OptionScope::kBroker;
  OptionSynonym synonyms[3] = {};  // highest priority first; unused ones are empty
  bool internal = false;           // neither documented nor returned by DescribeConfigs, as in Kafka

  constexpr bool sensitive() const { return type == OptionType::kPassword; }
};
using OptionTable = std::span<const Option>;

using OptionList = std::vector<std::string>;
using OptionValue = std::variant<bool, std::int64_t, double, std::string, OptionList>;

// Parses and validates `text`. The error is Kafka's message:
// "Invalid value 0 for configuration num.io.threads: Value must be at least 1".
Result<OptionValue, std::string> parse_option(const Option& option, std::string_view text);
// The value in Kafka's format: lists with "," between items, doubles as in Java.
std::string option_text(const OptionValue& value);
// The values that parse_option accepts, for the documentation: "[1,...]", "[a, b]", "" for any.
std::string option_range(const Option& option);

// All option tables together. Immutable after construction, so any thread may read it. The tables must
// outlive it.
class OptionRegistry {
 public:
  OptionRegistry() = default;
  explicit OptionRegistry(std::span<const OptionTable> tables);

  const Option* find(OptionScope scope, std::string_view name) const;
  // The options of a scope, sorted by name.
  const std::vector<const Option*>& all(OptionScope scope) const;
  // The known option name closest to an unknown one; nullopt if none is similar.
  std::optional<std::string_view> closest(OptionScope scope, std::string_view name) const;

 private:
  static constexpr std::size_t kScopes = 4;
  std::unordered_map<std::string_view, const Option*> by_name_[kScopes];
  std::vector<const Option*> sorted_[kScopes];
};

// Formats a double like Java: 0.5, 1.0E10.
std::string java_double(double value);

// Returns KEY for "listener.name.NAME.KEY", or for "listener.name.NAME.MECHANISM.KEY" with the few keys that
// Kafka supports per mechanism. Returns other keys unchanged.
std::string_view without_listener_prefix(std::string_view key);

}  // namespace barnabas
