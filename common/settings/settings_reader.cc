#include "common/settings/settings_reader.h"

#include <algorithm>
#include <map>
#include <set>

#include "common/encoding/text_encoding.h"
#include "common/mutex.h"
#include "common/settings/file_reader.h"
#include "common/strings/joined.h"
#include "common/strings/letter_case.h"
#include "common/strings/text.h"

namespace barnabas {

Result<SettingsText, std::string> SettingsText::read(const std::string& path) {
  auto text = read_file_text(path, FileKind::kAny);
  if (!text) return unexpected(std::move(text.error()));
  return SettingsText{std::move(*text)};
}

Properties SettingsText::detected() const {
  return is_utf8(text) ? as_saved() : as_kafka_reads();
}

Properties SettingsText::as_kafka_reads() const {
  return parse_properties(latin1_to_utf8(text));
}

Properties SettingsText::as_saved() const {
  return parse_properties(text);
}

// Only `used` changes after the construction.
struct SettingsReader::State {
  ResolvedConfigs resolved;
  std::set<std::string> repeated;  // in a file, with different values
  Mutex mutex;
  std::set<std::string, std::less<>> used GUARDED_BY(mutex);
};

SettingsReader::SettingsReader(const Properties& properties) : state_(std::make_shared<State>()) {
  for (const auto& [key, value] : properties) state_->resolved.texts[key] = value;
}

SettingsReader SettingsReader::resolving(const Properties& properties) {
  const SettingsReader reader(properties);
  ResolvedConfigs& resolved = reader.state_->resolved;
  const ConfigProviders providers(resolved.texts, provider_sources());
  resolved = providers.resolve(resolved.texts);
  for (const auto& [key, value] : resolved.texts) {
    if (key.starts_with("config.providers")) reader.find(key);
    if (providers.empty() && has_reference(value))
      resolved.failures.try_emplace(key, concat(key, " has a reference, but config.providers is not set"));
  }
  return reader;
}

Result<SettingsReader, std::string> SettingsReader::read(const std::string& path) {
  const auto text = SettingsText::read(path);
  if (!text) return unexpected(text.error());
  const Properties properties = text->detected();
  SettingsReader reader = resolving(properties);
  if (const auto checked = reader.check_references(); !checked)
    return unexpected(concat(path, ": ", checked.error()));
  std::map<std::string_view, std::string_view> first;
  for (const auto& [key, value] : properties)
    if (first.try_emplace(key, value).first->second != value) reader.state_->repeated.insert(key);
  return reader;
}

const std::string* SettingsReader::find(std::string_view key) const {
  const ConfigTexts& texts = state_->resolved.texts;
  const std::string* value = nullptr;
  const MutexLock lock(state_->mutex);
  for (const std::string& prefix : prefixes_) {
    const auto found = texts.find(concat(prefix, key));
    if (found == texts.end()) continue;
    if (value == nullptr) value = &found->second;
    if (trim(*value) == trim(found->second)) state_->used.insert(found->first);
  }
  return value;
}

std::optional<std::string> SettingsReader::operator()(std::string_view key) const {
  const std::string* value = find(key);
  return value == nullptr ? std::nullopt : std::optional(*value);
}

SettingsReader SettingsReader::below(const std::vector<std::string>& prefixes) const {
  SettingsReader view = *this;
  view.prefixes_.clear();
  for (const std::string& outer : prefixes_)
    for (const std::string& inner : prefixes) view.prefixes_.push_back(outer + inner);
  return view;
}

Properties SettingsReader::all() const {
  ConfigTexts texts;
  for (const std::string& prefix : prefixes_)
    for (const auto& [key, value] : state_->resolved.texts)
      if (key.starts_with(prefix)) texts.try_emplace(key.substr(prefix.size()), value);
  return {texts.begin(), texts.end()};
}

const ResolvedConfigs& SettingsReader::resolved() const {
  return state_->resolved;
}

Result<void, std::string> SettingsReader::check_references() const {
  const MutexLock lock(state_->mutex);
  for (const auto& [key, sentence] : state_->resolved.failures)
    if (key.contains("sasl.") || key.contains("ssl.") || state_->used.contains(key))
      return unexpected(sentence);
  return {};
}

std::vector<std::string> SettingsReader::unused() const {
  std::vector<std::string> keys;
  const MutexLock lock(state_->mutex);
  for (const auto& [key, value] : state_->resolved.texts)
    if (!state_->used.contains(key) && !trim(value).empty()) keys.push_back(key);
  return keys;
}

Result<std::vector<std::string>, std::string> SettingsReader::review(const Objection& objection) const {
  if (auto checked = check_references(); !checked) return unexpected(std::move(checked.error()));
  const std::vector<std::string> keys = unused();
  for (const std::string& key : keys)
    if (std::string reason = objection(key, trim(state_->resolved.texts.at(key))); !reason.empty())
      return unexpected(state_->resolved.hide(concat(key, " ", reason)));
  std::vector<std::string> sentences;
  if (!keys.empty()) sentences.push_back(concat("These settings have no effect: ", joined(keys, ", ")));
  for (const std::string& key : state_->repeated)
    sentences.push_back(concat(key, " is set more than once, and only its last value counts"));
  return sentences;
}

Result<ResolvedConfigs, std::string> resolve_value(std::string_view text) {
  if (const std::string_view placeholder = find_placeholder(text); !placeholder.empty())
    return unexpected(concat("nothing has replaced the placeholder ", placeholder, "; write ${env:",
                             placeholder.substr(2, placeholder.size() - 3), "} for a variable"));
  const ConfigProviders providers({{"config.providers", "env,file,dir"},
                                   {"config.providers.env.class", "EnvVarConfigProvider"},
                                   {"config.providers.file.class", "FileConfigProvider"},
                                   {"config.providers.dir.class", "DirectoryConfigProvider"}},
                                  provider_sources());
  ResolvedConfigs resolved = providers.resolve({{"the value", std::string(text)}});
  if (!resolved.failures.empty()) return unexpected(resolved.failures.begin()->second);
  std::string& value = resolved.texts.begin()->second;
  if (value == text) return resolved;
  value = std::string(trim(value));  // a file ends with a line break
  if (value.empty()) return unexpected(concat(text, " is empty"));
  if (has_reference(value)) return unexpected("the value refers to a text with an unresolved reference");
  return resolved;
}

std::string_view find_placeholder(std::string_view text) {
  constexpr std::string_view kUpper = "ABCDEFGHIJKLMNOPQRSTUVWXYZ_0123456789";
  constexpr std::string_view kAny = "ABCDEFGHIJKLMNOPQRSTUVWXYZ_0123456789abcdefghijklmnopqrstuvwxyz.-";
  for (auto at = text.find('$'); at != std::string_view::npos && at + 3 < text.size();
       at = text.find('$', at + 1)) {
    const char opens = text[at + 1], first = text[at + 2];
    if ((opens != '{' && opens != '(') || (first >= '0' && first <= '9')) continue;
    const auto end = text.find_first_not_of(opens == '{' ? kAny : kUpper, at + 2);
    if (end != std::string_view::npos && end > at + 2 && text[end] == (opens == '{' ? '}' : ')'))
      return text.substr(at, end + 1 - at);
  }
  return {};
}

bool is_secret_setting(std::string_view key) {
  constexpr std::string_view kEndings[] = {"jaas.config", "secret",    "secret.key", "token",
                                           "password",    "user.info", "scram.users"};
  return !key.contains("ssl.key") && !key.contains("ssl.trust") &&
         std::ranges::any_of(kEndings, [key](std::string_view ending) { return key.ends_with(ending); });
}

bool is_about_access(std::string_view key) {
  constexpr std::string_view kParts[] = {"ssl",      "tls",  "sasl",     "auth", "acl",
                                         "listener", "user", "password", "store"};
  return std::ranges::any_of(kParts,
                             [name = lower_case(key)](std::string_view part) { return name.contains(part); });
}

}  // namespace barnabas
