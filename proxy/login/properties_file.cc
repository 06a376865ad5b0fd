#include "proxy/login/properties_file.h"

#include <set>
#include <utility>

#include "common/file_reader.h"
#include "common/mutex.h"
#include "common/text.h"

namespace barnabas::proxy {
namespace {

constexpr std::string_view kListener = "listener.name.";
constexpr std::string_view kMechanisms[] = {"plain.", "scram-sha-256.", "scram-sha-512.", "oauthbearer."};

// "listener.name.external." if no other listener has settings; otherwise empty.
std::string listener_in(const Properties& properties) {
  std::set<std::string> prefixes;
  for (const auto& [key, value] : properties) {
    const auto end = key.starts_with(kListener) ? key.find('.', kListener.size()) : std::string::npos;
    if (end != std::string::npos) prefixes.insert(key.substr(0, end + 1));
  }
  return prefixes.size() == 1 ? *prefixes.begin() : std::string();
}

std::string_view without_mechanism(std::string_view name) {
  for (const std::string_view mechanism : kMechanisms)
    if (name.starts_with(mechanism)) return name.substr(mechanism.size());
  return name;
}

}  // namespace

Result<Properties, std::string> read_properties(const std::string& path) {
  const auto text = read_file_text(path);
  if (!text) return unexpected(text.error());
  return parse_properties(*text);
}

security::SettingLookup settings_in(Properties properties) {
  return [properties = std::move(properties)](std::string_view name) -> std::optional<std::string> {
    const std::string* value = find_property(properties, name);
    return value == nullptr ? std::nullopt : std::optional(*value);
  };
}

Result<security::SettingLookup, std::string> follow_settings(const std::string& path) {
  struct Followed {
    Mutex mutex;
    std::string stamp GUARDED_BY(mutex);
    security::SettingLookup find GUARDED_BY(mutex);
  };
  const auto followed = std::make_shared<Followed>();
  const MutexLock lock(followed->mutex);
  followed->stamp = file_stamp(path);
  auto first = read_properties(path);
  if (!first) return unexpected(std::move(first.error()));
  followed->find = settings_in(std::move(*first));
  return [path, followed](std::string_view name) {
    const std::string stamp = file_stamp(path);
    const MutexLock held(followed->mutex);
    if (std::exchange(followed->stamp, stamp) != stamp)
      if (auto now = read_properties(path); now && !now->empty())
        followed->find = settings_in(std::move(*now));
    return followed->find(name);
  };
}

security::SettingLookup listener_settings_in(Properties properties) {
  const std::string listener = listener_in(properties);
  return [listener,
          find = settings_in(std::move(properties))](std::string_view name) -> std::optional<std::string> {
    for (const std::string_view key : {name, without_mechanism(name)}) {
      if (auto value = listener.empty() ? std::nullopt : find(concat(listener, key))) return value;
      if (auto value = find(key)) return value;
    }
    return std::nullopt;
  };
}

}  // namespace barnabas::proxy
