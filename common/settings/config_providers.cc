#include "common/settings/config_providers.h"

#include <algorithm>
#include <cstdlib>
#include <filesystem>

#include "common/encoding/text_encoding.h"
#include "common/settings/file_reader.h"
#include "common/settings/properties.h"
#include "common/settings/settings_reader.h"
#include "common/strings/java_regex.h"
#include "common/strings/text.h"

namespace barnabas {

namespace {

constexpr std::string_view kProviders = "config.providers";
constexpr std::string_view kPackage = "org.apache.kafka.common.config.provider.";
// The same limit as for a properties file.
constexpr std::size_t kMaxValueBytes = 1 << 20;

std::string normalized(std::string_view path) {
  std::string text = std::filesystem::path(path).lexically_normal().string();
  while (text.size() > 1 && text.ends_with('/')) text.pop_back();
  return text;
}

bool is_at_or_below(std::string_view path, std::string_view folder) {
  return path.starts_with(folder) &&
         (path.size() == folder.size() || folder.ends_with('/') || path[folder.size()] == '/');
}

std::optional<std::string> setting(const ConfigTexts& settings, std::string_view provider,
                                   std::string_view name) {
  const auto found = settings.find(concat(kProviders, ".", provider, ".", name));
  if (found == settings.end()) return std::nullopt;
  return std::string(trim(found->second));
}

// The characters that words in keys and paths can contain.
bool is_of_word(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '.' || c == '_';
}

void replace_words(std::string& text, std::string_view word, std::string_view by) {
  std::size_t at = 0;
  while (!word.empty() && (at = text.find(word, at)) != std::string::npos) {
    const std::size_t end = at + word.size();
    const bool is_part = (at > 0 && is_of_word(text[at - 1]) && is_of_word(word.front())) ||
                         (end < text.size() && is_of_word(text[end]) && is_of_word(word.back()));
    if (is_part) {
      ++at;
      continue;
    }
    text.replace(at, word.size(), by);
    at += by.size();
  }
}

}  // namespace

ProviderSources provider_sources() {
  ProviderSources sources;
  sources.variable = [](const std::string& name) -> std::optional<std::string> {
    const char* value = std::getenv(name.c_str());
    if (value == nullptr) return std::nullopt;
    return value;
  };
  sources.text = [](const std::string& path) { return read_file_text(path, FileKind::kRegular); };
  sources.bytes = [](const std::string& path) { return read_file_bytes(path, FileKind::kRegular); };
  return sources;
}

bool has_reference(std::string_view text) {
  for (std::size_t at = text.find("${"); at != std::string_view::npos; at = text.find("${", at + 2)) {
    const std::string_view inside = text.substr(at + 2, text.find('}', at) - at - 2);
    if (inside.contains(':') && at + 2 + inside.size() < text.size()) return true;
  }
  return false;
}

std::string ResolvedConfigs::hide(std::string sentence) const {
  for (const auto& [secret, reference] : secrets) {
    replace_words(sentence, secret, reference);
    replace_words(sentence, trim(secret), reference);
    // Error messages about lists contain single items.
    for (const std::string& item : split(secret, ',')) {
      replace_words(sentence, item, reference);
    }
  }
  return sentence;
}

ConfigProviders::ConfigProviders(const ConfigTexts& settings, ProviderSources sources)
    : sources_(std::move(sources)) {
  const auto names = settings.find(kProviders);
  if (names == settings.end()) return;
  for (std::string& name : split(names->second, ',')) {
    Provider provider;
    provider.class_name = setting(settings, name, "class").value_or("");
    std::string_view simple = provider.class_name;
    if (simple.starts_with(kPackage)) simple.remove_prefix(kPackage.size());
    if (simple == "EnvVarConfigProvider") provider.kind = Kind::kEnvironment;
    if (simple == "FileConfigProvider") provider.kind = Kind::kFile;
    if (simple == "DirectoryConfigProvider") provider.kind = Kind::kDirectory;
    provider.allowed_names = setting(settings, name, "param.allowlist.pattern");
    const std::string paths = setting(settings, name, "param.allowed.paths").value_or("");
    if (!paths.empty()) {
      auto& allowed = provider.allowed_paths.emplace();
      for (const std::string& path : split(paths, ',')) allowed.push_back(normalized(path));
    }
    providers_.insert_or_assign(std::move(name), std::move(provider));
  }
}

ResolvedConfigs ConfigProviders::resolve(const ConfigTexts& settings) const {
  ResolvedConfigs out;
  out.texts = settings;
  for (auto& [key, text] : out.texts) {
    if (key.starts_with(kProviders)) continue;
    // Otherwise everybody who can guess the placeholder would know the secret.
    const bool is_secret = is_secret_setting(key);
    if (const std::string_view placeholder = is_secret ? find_placeholder(text) : ""; !placeholder.empty()) {
      out.failures[key] = concat(key, " has the placeholder ", placeholder, ", which nothing has replaced. ",
                                 "Write the secret, or a reference of config.providers such as ${env:NAME}");
      continue;
    }
    if (!has_reference(text) || (empty() && !is_secret)) continue;
    auto value = expand(text, false, out);
    if (const auto left = value && is_secret ? next_reference(*value) : std::nullopt;
        left && providers_.contains(left->provider))
      value = unexpected("a text with another reference, which has no value");
    if (value) {
      // Inserted first, because it can contain another resolved value as part of a longer word.
      out.secrets.emplace(out.secrets.begin(), *value, text);
      text = std::move(*value);
    } else {
      out.failures[key] = concat(key, " refers to ", value.error());
    }
  }
  return out;
}

// The first ${PROVIDER:KEY} or ${PROVIDER:PATH:KEY}; a key may have further colons.
std::optional<ConfigProviders::Reference> ConfigProviders::next_reference(std::string_view text) {
  for (std::size_t at = text.find("${"); at != std::string_view::npos; at = text.find("${", at + 2)) {
    const std::size_t end = text.find('}', at);
    if (end == std::string_view::npos) return std::nullopt;
    const std::string_view inside = text.substr(at + 2, end - at - 2);
    const std::size_t colon = inside.find(':');
    if (colon == std::string_view::npos) continue;
    Reference reference{text.substr(at, end + 1 - at), inside.substr(0, colon), "", ""};
    const std::string_view rest = inside.substr(colon + 1);
    const std::size_t second = rest.find(':');
    if (second != std::string_view::npos) reference.path = rest.substr(0, second);
    reference.key = second == std::string_view::npos ? rest : rest.substr(second + 1);
    return reference;
  }
  return std::nullopt;
}

// As in Kafka, references in resolved values are also resolved, and unresolvable ones are kept.
ConfigProviders::Value ConfigProviders::expand(std::string_view text, bool nested,
                                               ResolvedConfigs& out) const {
  std::string value;
  while (const auto reference = next_reference(text)) {
    value += text.substr(0, static_cast<std::size_t>(reference->whole.data() - text.data()));
    text.remove_prefix(static_cast<std::size_t>(reference->whole.data() - text.data()) +
                       reference->whole.size());
    auto found = look_up(*reference);
    if (found && !nested && has_reference(*found)) found = expand(*found, true, out);
    if (found) {
      out.secrets.emplace_back(*found, reference->whole);
      value += *found;
    } else if (nested) {
      value += reference->whole;
    } else {
      return unexpected(concat(reference->whole, ", but ", found.error()));
    }
    if (value.size() > kMaxValueBytes) return unexpected("more than 1 MiB of text, the limit for a value");
  }
  value += text;
  return value;
}

ConfigProviders::Value ConfigProviders::look_up(const Reference& reference) const {
  const auto found = providers_.find(reference.provider);
  if (found == providers_.end()) {
    return unexpected(concat("config.providers has no provider '", reference.provider, "'"));
  }
  const Provider& provider = found->second;
  if (provider.kind == Kind::kUnknown) {
    const std::string key = concat(kProviders, ".", reference.provider, ".class");
    if (provider.class_name.empty()) return unexpected(concat(key, " is not set"));
    return unexpected(concat(key, " is ", provider.class_name, "; only Kafka's EnvVarConfigProvider, ",
                             "FileConfigProvider and DirectoryConfigProvider are known"));
  }
  if (provider.kind == Kind::kEnvironment) return from_environment(provider, reference);
  if (reference.path.empty()) return unexpected("the reference has no path");
  std::string path = reference.path;
  if (provider.allowed_paths) {
    path = normalized(path);
    const auto has = [&path](const std::string& folder) {
      return folder.starts_with('/') && is_at_or_below(path, folder);
    };
    if (std::ranges::none_of(*provider.allowed_paths, has)) {
      return unexpected(
          concat(kProviders, ".", reference.provider, ".param.allowed.paths excludes the path"));
    }
  }
  return provider.kind == Kind::kFile ? from_file(reference, path) : from_directory(reference, path);
}

ConfigProviders::Value ConfigProviders::from_environment(const Provider& provider,
                                                         const Reference& reference) const {
  if (!reference.path.empty()) return unexpected("an environment variable has no path");
  if (provider.allowed_names) {
    const std::string parameter = concat(kProviders, ".", reference.provider, ".param.allowlist.pattern");
    const auto pattern = JavaRegex::compile(*provider.allowed_names);
    if (!pattern) return unexpected(concat(parameter, " is not supported: ", pattern.error()));
    if (!pattern->matches(reference.key).value_or(false)) {
      return unexpected(concat(parameter, " excludes the variable"));
    }
  }
  auto value = sources_.variable(reference.key);
  if (!value) return unexpected(concat("there is no environment variable ", reference.key));
  return std::move(*value);
}

ConfigProviders::Value ConfigProviders::from_file(const Reference& reference, const std::string& path) const {
  const auto text = sources_.text(path);
  if (!text) return unexpected(text.error());
  if (!is_utf8(*text)) return unexpected(concat(path, " is not UTF-8"));
  const Properties properties = parse_properties(*text);
  const std::string* value = find_property(properties, reference.key);
  if (value == nullptr) return unexpected(concat(path, " has no key ", reference.key));
  return *value;
}

ConfigProviders::Value ConfigProviders::from_directory(const Reference& reference,
                                                       const std::string& path) const {
  if (reference.key.empty() || reference.key.contains('/') || reference.key == "." || reference.key == "..") {
    return unexpected(concat("'", reference.key, "' is not the name of a file"));
  }
  return sources_.bytes(concat(path, "/", reference.key));
}

}  // namespace barnabas
