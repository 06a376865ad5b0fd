#include "apps/container/variable_files.h"

#include <string_view>

#include "common/settings/settings_reader.h"
#include "common/strings/text.h"

namespace barnabas::apps {
namespace {

using Kind = VariableMeaning::Kind;

constexpr std::string_view kEnding = "_FILE";

bool is_known(std::string_view variable, const OptionRegistry& options) {
  const VariableMeaning meaning = meaning_of(variable);
  if (meaning.kind != Kind::kSetting) return meaning.kind != Kind::kNotForKafka;
  return options.find(OptionScope::kBroker, without_listener_prefix(meaning.target)) != nullptr;
}

}  // namespace

Result<Variables, std::string> with_file_contents(const Variables& variables, const OptionRegistry& options,
                                                  const ContainerFacts& facts,
                                                  std::vector<std::string>& warnings) {
  Variables out = variables;
  for (const auto& [variable, path] : variables) {
    if (!variable.ends_with(kEnding) ||
        (is_known(variable, options) && meaning_of(variable).kind != Kind::kIgnored))
      continue;
    const std::string name = variable.substr(0, variable.size() - kEnding.size());
    if (!is_known(name, options)) continue;
    out.erase(variable);
    if (path.empty()) continue;
    if (const auto content = facts.read(path)) {
      out[name] = trim(*content);
    } else if (facts.exists(path) || (is_about_access(name) && meaning_of(name).kind != Kind::kIgnored)) {
      return unexpected(concat(variable, ": ", content.error()));
    } else {
      warnings.push_back(concat(variable, " has no effect: cannot read ", path));
    }
  }
  return out;
}

}  // namespace barnabas::apps
