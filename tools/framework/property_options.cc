#include "tools/framework/property_options.h"

#include <algorithm>
#include <set>

#include "common/strings/joined.h"
#include "common/strings/letter_case.h"
#include "common/strings/text.h"
#include "tools/framework/text_file.h"

namespace barnabas::tools {

Properties property_options(const Options& options, Names files, Names pairs) {
  Properties out;
  for (const std::string_view name : files) {
    const Properties read = read_command_config(options.optional(name));
    out.insert(out.end(), read.begin(), read.end());
  }
  for (const std::string_view name : pairs) {
    for (const std::string& pair : options.values(name)) {
      const std::size_t equals = pair.find('=');
      out.emplace_back(pair.substr(0, equals), equals == std::string::npos ? "" : pair.substr(equals + 1));
    }
  }
  return out;
}

bool flag_property(PropertySource properties, std::string_view name, bool otherwise) {
  const std::string* text = properties.find(name);
  if (text == nullptr) return otherwise;
  return lower_case(trim(*text)) == "true";
}

std::string text_property(PropertySource properties, std::string_view name, std::string_view otherwise) {
  const std::string* text = properties.find(name);
  return text == nullptr ? std::string(otherwise) : *text;
}

std::int64_t number_property(PropertySource properties, std::string_view name, std::int64_t otherwise,
                             std::int64_t least) {
  const std::string* text = properties.find(name);
  if (text == nullptr) return otherwise;
  const auto number = parse_number<std::int64_t>(trim(*text));
  if (number && *number >= least) return *number;
  throw Failure("org.apache.kafka.common.config.ConfigException",
                concat("Invalid value ", *text, " for configuration ", name, ": ",
                       number ? concat("Value must be at least ", least) : "Not a number of type LONG"));
}

std::chrono::milliseconds time_property(PropertySource properties, std::string_view name,
                                        std::chrono::milliseconds otherwise, std::int64_t least) {
  return std::min(std::chrono::milliseconds(number_property(properties, name, otherwise.count(), least)),
                  kMaxTime);
}

std::int32_t int_property(PropertySource properties, std::string_view name, std::int32_t otherwise,
                          std::int32_t least) {
  return static_cast<std::int32_t>(
      std::min<std::int64_t>(number_property(properties, name, otherwise, least), INT32_MAX));
}

std::optional<std::string> group_option(const Options& options, const Properties& properties,
                                        std::string_view file_option) {
  std::set<std::string> groups;
  if (options.has("group")) groups.insert(options.value("group"));
  for (const auto& [name, value] : properties)
    if (name == "group.id") groups.insert(value);
  if (groups.size() > 1) {
    options.refuse(concat("The group ids provided in different places (directly using '--group', via ",
                          "'--consumer-property', or via '--", file_option,
                          "') do not match. Detected group ", "ids: '", joined(groups, "', '"), "'"));
  }
  if (groups.empty()) return std::nullopt;
  return *groups.begin();
}

}  // namespace barnabas::tools
