#include "proxy/encryption/key_ring.h"

#include <algorithm>

#include "common/logging.h"
#include "common/text.h"

namespace barnabas::proxy {
namespace {

const Logger key_ring_logger("proxy.Encryption");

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

std::optional<FoundKey> KeyRing::known(const KeyId& id) const {
  const SharedLock lock(mutex_);
  const auto found = known_.find(id);
  if (found == known_.end() || clock_.monotonic_ms() >= found->second.until_ms) return std::nullopt;
  const FoundKey& key = found->second.key;
  if (key && id.wrapped.empty() && (*key)->used() >= kRecordsOfKey) return std::nullopt;
  return key;
}

void KeyRing::remember(const KeyId& id, const FoundKey& key) {
  const ExclusiveLock lock(mutex_);
  // Failures expire first, so requests for unknown keys do not displace the keys in use.
  if (known_.size() >= kKnownMax && !known_.contains(id))
    known_.erase(std::ranges::min_element(known_, {}, [](const auto& one) { return one.second.until_ms; }));
  known_.insert_or_assign(id, Known{key, clock_.monotonic_ms() + (key ? kKeyMs : kFailureMs)});
}

void KeyRing::want(MessageKeys& keys, const KeyId& id) const {
  if (!is_key_name(id.master) || keys.found.contains(id)) return;
  if (auto key = known(id)) {
    keys.found.emplace(id, std::move(*key));
  } else if (keys.missing.size() < kMissingMax) {
    keys.missing.insert(id);
  }
}

bool KeyRing::find_missing(Passage& passage, const Resume& resume) {
  MessageKeys& keys = passage.notes.get<MessageKeys>();
  if (keys.missing.empty() || clock_.monotonic_ms() < down_until_ms_) return false;
  passage.is_waiting = true;
  thread_.run([this, &keys, waiting = passage.shared_from_this(), resume,
               deadline_ms = clock_.monotonic_ms() + kLookupMs] {
    look_up(keys, deadline_ms);
    waiting->is_waiting = false;
    resume();
  });
  return true;
}

void KeyRing::look_up(MessageKeys& keys, std::int64_t deadline_ms) {
  std::optional<Result<KeyService, std::string>> service;
  for (const KeyId& id : std::exchange(keys.missing, {})) {
    if (auto key = known(id)) {
      keys.found.emplace(id, std::move(*key));
      continue;
    }
    const std::int64_t start_ms = clock_.monotonic_ms();
    if (is_stopping_ || start_ms >= deadline_ms || start_ms < down_until_ms_) continue;
    if (!service) service.emplace(open_key_service(keys_file_));
    const FoundKey key =
        *service ? (**service)(id) : crypt_error(CryptError::Kind::kServiceDown, service->error());
    remember(id, key);
    keys.found.emplace(id, key);
    if (key) {
      remember((*key)->id, key);
      continue;
    }
    if (warning_.is_due())
      key_ring_logger.warn("Cannot use the key ", id.master, " of ", keys_file_, ": ", key.error().reason);
    // A service that hangs delays the other requests of a connection for less than half of the time.
    const std::int64_t end_ms = clock_.monotonic_ms();
    if (key.error().kind == CryptError::Kind::kServiceDown)
      down_until_ms_ = end_ms + kFailureMs + (end_ms - start_ms);
  }
}

}  // namespace barnabas::proxy
