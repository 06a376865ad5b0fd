#include "proxy/encryption/key_ring.h"

#include <algorithm>

#include "common/logging.h"
#include "common/strings/text.h"

namespace barnabas::proxy {
namespace {

const Logger key_ring_logger("proxy.Encryption");

// Both key services begin a wrapped key with "SERVICE:VERSION:".
std::string_view master_version(const DataKey& key) {
  const std::string_view wrapped = key.id.wrapped;
  return wrapped.substr(0, wrapped.find(':', wrapped.find(':') + 1));
}

// Whether `key` may go on to encrypt, now that the service has answered `fresh`. Consumers must look up each
// data key, so a key stays while it can. A master key may have been replaced under the same version.
bool stays_in_use(const DataKey& key, const FoundKey& fresh, const KeyService* service) {
  // With an invalid file or a refused token, the version may be gone while only this proxy cannot see that.
  if (!fresh) return fresh.error().is_outage;
  if (master_version(**fresh) != master_version(key)) return false;
  const FoundKey unwrapped = (*service)(key.id);
  return unwrapped || unwrapped.error().is_temporary();
}

}  // namespace

// Clients see these reasons, so they say nothing about the key service.
FoundKey MessageKeys::get(const KeyId& id) const {
  using enum CryptError::Kind;
  if (!is_key_name(id.master)) return crypt_error(kKeyLost, "no key can have the name of this topic");
  const auto key = found.find(id);
  if (key != found.end() && key->second) return key->second;
  if (key == found.end() || key->second.error().is_temporary())
    return crypt_error(kKeyDelayed, concat("the key ", id.master, " is not available at the moment"));
  return crypt_error(
      kKeyLost, concat("the key ", id.master, " is missing", id.wrapped.empty() ? "" : ", or does not fit"));
}

std::optional<KeyRing::Known> KeyRing::held(const KeyId& id) const {
  const SharedLock lock(mutex_);
  const auto found = known_.find(id);
  if (found == known_.end() || clock_.monotonic_ms() >= found->second.until_ms) return std::nullopt;
  const FoundKey& key = found->second.key;
  if (key && id.wrapped.empty() && (*key)->used() >= kRecordsOfKey) return std::nullopt;
  return found->second;
}

std::optional<FoundKey> KeyRing::known(const KeyId& id) const {
  auto entry = held(id);
  if (!entry) return std::nullopt;
  const std::int64_t now_ms = clock_.monotonic_ms();
  const bool is_due = entry->generation != generation_ || now_ms - entry->asked_ms >= kVersionMs;
  if ((id.wrapped.empty() || !entry->is_confirmed) && is_due && now_ms >= down_until_ms_) return std::nullopt;
  return std::move(entry->key);
}

void KeyRing::remember(const KeyId& id, const Known& entry) {
  const ExclusiveLock lock(mutex_);
  // Failures expire first, so requests for unknown keys do not displace the keys in use.
  if (known_.size() >= kMaxKnown && !known_.contains(id))
    known_.erase(std::ranges::min_element(known_, {}, [](const auto& one) { return one.second.until_ms; }));
  known_.insert_or_assign(id, entry);
}

void KeyRing::inherit(const KeyRing& earlier) {
  if (vault_.empty() || vault_ != earlier.vault_) return;
  std::map<KeyId, Known> entries;
  {
    const SharedLock lock(earlier.mutex_);
    entries = earlier.known_;
  }
  for (auto& [id, entry] : entries) {
    entry.generation = generation_ - 1;
    entry.is_confirmed = false;
    if (entry.key) remember(id, entry);
  }
}

void KeyRing::try_keys(const std::vector<EncryptRule>& rules) {
  if (vault_.empty()) return;  // check_keys() has checked a file
  thread_.run([this, rules] {
    const auto service = open_key_service(keys_file_);
    const std::int64_t deadline_ms = clock_.monotonic_ms() + kTrialMs;
    std::set<std::string> tried;
    for (const EncryptRule& rule : rules) {
      const std::int64_t now_ms = clock_.monotonic_ms();
      if (is_stopping_ || now_ms >= deadline_ms || now_ms < down_until_ms_) return;
      // The key of an invented topic does not exist, but the answer shows whether Vault accepts the token.
      std::string topic = rule.topic;
      std::ranges::replace(topic, '*', 'x');
      const std::string name = rule.key_for(topic);
      if (!is_key_name(name) || !tried.insert(name).second) continue;
      const bool was_up = is_service_up_;
      const FoundKey key = ask(service, {name});
      if (key || (name != rule.key && !key.error().is_temporary())) continue;
      const std::string& reason = key.error().reason;
      if (name != rule.key_for(rule.topic) && reason.contains("permission denied") &&
          !reason.contains("invalid token")) {
        is_service_up_ = was_up;  // a policy may name each key
        key_ring_logger.info("Vault denies the invented key ", name, ", so the keys of '", rule.text,
                             "' are checked at their first use");
      } else {
        key_ring_logger.warn("Cannot use the key ", name, " of ", keys_file_, " for '", rule.text,
                             "': ", reason);
      }
    }
  });
}

FoundKey KeyRing::ask(const Result<KeyService, std::string>& service, const KeyId& id) {
  const std::int64_t start_ms = clock_.monotonic_ms();
  FoundKey key = service ? (*service)(id) : crypt_error(CryptError::Kind::kKeyDelayed, service.error());
  is_service_up_ = key || !key.error().is_temporary();
  // A service that hangs delays the other requests of a connection for less than half of the time.
  const std::int64_t end_ms = clock_.monotonic_ms();
  if (!key && key.error().kind == CryptError::Kind::kServiceDown)
    down_until_ms_ = end_ms + kFailureMs + (end_ms - start_ms);
  return key;
}

void KeyRing::want(MessageKeys& keys, const KeyId& id) const {
  if (!is_key_name(id.master) || keys.found.contains(id)) return;
  if (auto key = known(id)) {
    keys.found.emplace(id, std::move(*key));
  } else if (keys.missing.size() < kMaxMissing) {
    keys.missing.insert(id);
  }
}

bool KeyRing::find_missing(FilterContext& context, const Resume& resume) {
  MessageKeys& keys = context.notes.get<MessageKeys>();
  if (keys.missing.empty()) return false;
  if (clock_.monotonic_ms() < down_until_ms_) {
    // The service may have failed since want(), and then the held keys stay in use.
    for (const KeyId& id : std::exchange(keys.missing, {})) want(keys, id);
    return false;
  }
  context.is_waiting = true;
  thread_.run([this, &keys, waiting = context.shared_from_this(), resume,
               deadline_ms = clock_.monotonic_ms() + kLookupMs] {
    look_up(keys, deadline_ms);
    waiting->is_waiting = false;
    resume();
  });
  return true;
}

void KeyRing::run(std::function<void(FunctionRef<FoundKey(const KeyId&)>)> task) {
  thread_.run([this, task = std::move(task), deadline_ms = clock_.monotonic_ms() + kLookupMs] {
    MessageKeys keys;
    task([&](const KeyId& id) {
      want(keys, id);
      look_up(keys, deadline_ms);
      return keys.get(id);
    });
  });
}

void KeyRing::look_up(MessageKeys& keys, std::int64_t deadline_ms) {
  const std::uint64_t generation = generation_;  // before the file is read
  std::optional<Result<KeyService, std::string>> service;
  for (const KeyId& id : std::exchange(keys.missing, {})) {
    if (auto key = known(id)) {
      keys.found.emplace(id, std::move(*key));
      continue;
    }
    const std::int64_t start_ms = clock_.monotonic_ms();
    if (is_stopping_ || start_ms >= deadline_ms || start_ms < down_until_ms_) continue;
    if (!service) service.emplace(open_key_service(keys_file_));
    const FoundKey key = ask(*service, id);
    Known entry{key, clock_.monotonic_ms() + (key ? kKeyMs : kFailureMs)};
    if (auto earlier = held(id);
        earlier && earlier->key &&
        (id.wrapped.empty() ? stays_in_use(**earlier->key, key, *service ? &**service : nullptr)
                            : !key && key.error().is_temporary()))
      entry = std::move(*earlier);
    entry.is_confirmed |= key.has_value();
    entry.asked_ms = start_ms;
    entry.generation = generation;
    remember(id, entry);
    keys.found.emplace(id, entry.key);
    if (key) {
      remember((*entry.key)->id, entry);
      continue;
    }
    if (warning_.is_due())
      key_ring_logger.warn("Cannot use the key ", id.master, " of ", keys_file_, ": ", key.error().reason);
  }
}

}  // namespace barnabas::proxy
