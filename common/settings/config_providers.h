// Resolves references in configuration values such as ${env:NAME}, ${file:PATH:KEY} and ${dir:PATH:FILE} with
// the providers in config.providers (KIP-297, KIP-421, KIP-887).
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "common/result.h"

namespace barnabas {

using ConfigTexts = std::map<std::string, std::string, std::less<>>;

// The sources that providers read. Errors are messages without a final period. Must be thread-safe.
struct ProviderSources {
  std::function<std::optional<std::string>(const std::string& name)> variable;  // environment variable
  std::function<Result<std::string, std::string>(const std::string& path)> text;
  std::function<Result<std::string, std::string>(const std::string& path)> bytes;
};

// The environment and the files of this process. Files are limited to the size in
// common/settings/file_reader.h.
ProviderSources provider_sources();

// Settings with resolved references.
struct ResolvedConfigs {
  ConfigTexts texts;                            // keys in `failures` keep their original text
  std::map<std::string, std::string> failures;  // by key: an error message that names the reference
  std::vector<std::pair<std::string, std::string>> secrets;  // resolved value and its reference

  // Replaces resolved values in `sentence` with their references, for logs and error messages.
  std::string hide(std::string sentence) const;
};

// The providers of a static configuration. Immutable and thread-safe.
class ConfigProviders {
 public:
  ConfigProviders() = default;
  ConfigProviders(const ConfigTexts& settings, ProviderSources sources);

  // Without providers, references stay plain text, as in Kafka.
  bool empty() const { return providers_.empty(); }
  // Reads the sources again on each call. Does not resolve references in the settings of the providers
  // themselves.
  ResolvedConfigs resolve(const ConfigTexts& settings) const;

 private:
  enum class Kind : std::uint8_t { kUnknown, kEnvironment, kFile, kDirectory };
  struct Provider {
    Kind kind = Kind::kUnknown;
    std::string class_name;
    std::optional<std::string> allowed_names;               // regular expression
    std::optional<std::vector<std::string>> allowed_paths;  // normalized
  };
  struct Reference {
    std::string_view whole;
    std::string_view provider;
    std::string path;
    std::string key;
  };
  using Value = Result<std::string, std::string>;

  static std::optional<Reference> next_reference(std::string_view text);
  Value expand(std::string_view text, bool nested, ResolvedConfigs& out) const;
  Value look_up(const Reference& reference) const;
  Value from_environment(const Provider& provider, const Reference& reference) const;
  Value from_file(const Reference& reference, const std::string& path) const;
  Value from_directory(const Reference& reference, const std::string& path) const;

  std::map<std::string, Provider, std::less<>> providers_;  // by the user's name
  ProviderSources sources_;
};

// Whether a text contains a reference of the form ${NAME:...}.
bool has_reference(std::string_view text);

}  // namespace barnabas
