// The reader of settings for every program: the file's encoding, references, and which keys have no effect.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/result.h"
#include "common/settings/config_providers.h"
#include "common/settings/properties.h"

namespace barnabas {

// The text of a properties file, without a byte order mark and converted from UTF-16.
struct SettingsText {
  // Also reads a pipe. The error names the path.
  static Result<SettingsText, std::string> read(const std::string& path);

  // As UTF-8 if the text is valid in it, and otherwise as ISO-8859-1.
  Properties detected() const;
  // As ISO-8859-1, which a Kafka broker assumes.
  Properties as_kafka_reads() const;
  // With the bytes unchanged.
  Properties as_saved() const;

  std::string text;
};

// Settings that remember which keys were asked for. Of a repeated key, the last value counts. Copies and
// views share that memory. Any thread.
class SettingsReader {
 public:
  // Returns why the start must end for this unused setting, or an empty string.
  using Objection = std::function<std::string(std::string_view key, std::string_view value)>;

  // Takes the values as they are.
  explicit SettingsReader(const Properties& properties);
  // Resolves references with the providers in config.providers. The others keep their text.
  static SettingsReader resolving(const Properties& properties);
  // Resolves the references of a file, and fails as check_references() does. The error names the path.
  static Result<SettingsReader, std::string> read(const std::string& path);

  // The value, or null. It lives as long as any copy of the reader. The key counts as used.
  const std::string* find(std::string_view key) const;
  // The same as a security::SettingLookup.
  std::optional<std::string> operator()(std::string_view key) const;
  // A view that finds a key after the first of these prefixes that has it. After a later prefix, the key
  // counts as used only if it has the same value.
  SettingsReader below(const std::vector<std::string>& prefixes) const;
  // All settings of this view, without its prefixes. They do not count as used.
  Properties all() const;

  // The rest is about all settings, also in a view.
  const ResolvedConfigs& resolved() const;
  // Fails for an unresolved reference in a setting of TLS or SASL, or in one that was used.
  Result<void, std::string> check_references() const;
  // The keys that are set but were never read, sorted.
  std::vector<std::string> unused() const;
  // Call this after all settings were read. Fails as check_references() does, or with the first objection.
  // Otherwise returns sentences for the log, which name the unused and the repeated keys.
  Result<std::vector<std::string>, std::string> review(const Objection& objection) const;

 private:
  struct State;
  std::shared_ptr<State> state_;
  std::vector<std::string> prefixes_{""};
};

// For a setting outside a properties file: resolves ${env:NAME}, ${file:PATH:KEY} and ${dir:PATH:FILE}, which
// need no config.providers. The result has one text. Any other placeholder is an error.
Result<ResolvedConfigs, std::string> resolve_value(std::string_view text);

// The first ${NAME} or $(NAME), as shells and Kubernetes leave them; empty if there is none.
std::string_view find_placeholder(std::string_view text);
// Whether the key holds a secret for a login. A key store's password does not count: it only opens a file.
bool is_secret_setting(std::string_view key);
// Whether a key or a variable may concern logins, encryption or rights.
bool is_about_access(std::string_view key);

}  // namespace barnabas
