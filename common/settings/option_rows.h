// Rows of the option tables, for everything but a plain broker option.
#pragma once

#include <algorithm>
#include <initializer_list>

#include "common/settings/options.h"

namespace barnabas {

// An option of a topic, a group or a metrics subscription, which can always be changed. `synonyms` are the
// broker options that supply its default, highest priority first.
constexpr Option option_for(OptionScope scope, std::string_view name, OptionType type,
                            std::optional<std::string_view> default_value, OptionCheck check, OptionUse use,
                            std::string_view documentation,
                            std::initializer_list<OptionSynonym> synonyms = {}) {
  Option option{name, type, default_value, check, OptionUpdate::kClusterWide, use, documentation, scope};
  std::copy(synonyms.begin(), synonyms.end(), option.synonyms);
  return option;
}

constexpr Option as_internal(Option option) {
  option.internal = true;
  return option;
}

}  // namespace barnabas
