// The data keys that a virtual cluster has in memory, and how it gets others.
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "common/clock.h"
#include "common/function_ref.h"
#include "common/mutex.h"
#include "common/once_a_second.h"
#include "common/resources/work_queue.h"
#include "proxy/encryption/key_service.h"
#include "proxy/filters/filter.h"

namespace barnabas::proxy {

// The keys of one message, as a note of its context. They stay while the ring forgets them.
struct MessageKeys {
  // The error is temporary if the key was not looked up.
  FoundKey get(const KeyId& id) const;

  std::map<KeyId, FoundKey> found;
  std::set<KeyId> missing;
};

// Any thread. Only its own thread waits for the key service, so that many requests cause one lookup.
class KeyRing {
 public:
  // Each lookup reads the file again, which may have a new key or token. `clock` outlives the object.
  KeyRing(std::string keys_file, const Clock& clock) : keys_file_(std::move(keys_file)), clock_(clock) {}
  ~KeyRing() { is_stopping_ = true; }

  // Takes over the data keys if both rings have the same Vault. The first use of each asks Vault again, so
  // they only bridge a failure.
  void inherit(const KeyRing& earlier);
  // Asks Vault for the keys of the rules in the background, and logs each failure.
  void try_keys(const std::vector<EncryptRule>& rules);
  // False if the last lookup got no definite answer.
  bool is_service_up() const { return is_service_up_; }

  // Adds the key to those that are found or missing.
  void want(MessageKeys& keys, const KeyId& id) const;
  // Looks up the missing keys of the context's MessageKeys, and returns as Filter::waits() does.
  bool find_missing(FilterContext& context, const Resume& resume);
  // Runs the task on the ring's thread, with a function that waits for a key.
  void run(std::function<void(FunctionRef<FoundKey(const KeyId&)>)> task);
  // Lets the next use of each master key for new records ask for its current version.
  void check_versions() { ++generation_; }

  // The same happens after this time. With a lookup, that is less than a minute.
  static constexpr std::int64_t kVersionMs = 45'000;
  static constexpr std::int64_t kKeyMs = 3'600'000, kFailureMs = 1000;  // for which answers are kept
  static constexpr std::uint64_t kRecordsOfKey = 5'000'000;  // then the next request gets a new data key

 private:
  static constexpr std::size_t kMaxKnown = 10'000;
  // A message does without further keys, and its client tries again.
  static constexpr std::size_t kMaxMissing = 1000;
  static constexpr std::int64_t kLookupMs = 5000;
  static constexpr std::int64_t kTrialMs = 1000;  // lookups wait for try_keys()

  struct Known {
    FoundKey key;
    std::int64_t until_ms = 0;
    // Of the last question about the version; only for the key of new records, and unconfirmed ones.
    std::int64_t asked_ms = 0;
    std::uint64_t generation = 0;
    bool is_confirmed = true;  // by the key service, to this ring
  };

  // Nullopt if the key is unknown, too old or used up.
  std::optional<Known> held(const KeyId& id) const;
  // Also nullopt if the key service should be asked for the version first.
  std::optional<FoundKey> known(const KeyId& id) const;
  void remember(const KeyId& id, const Known& entry);
  void look_up(MessageKeys& keys, std::int64_t deadline_ms);
  // Also notes the state of the service.
  FoundKey ask(const Result<KeyService, std::string>& service, const KeyId& id);

  const std::string keys_file_;
  const std::string vault_ = vault_named_in(keys_file_);
  const Clock& clock_;
  mutable SharedMutex mutex_;
  std::map<KeyId, Known> known_ GUARDED_BY(mutex_);
  std::atomic<std::int64_t> down_until_ms_ = INT64_MIN;
  std::atomic<std::uint64_t> generation_ = 0;
  std::atomic<bool> is_stopping_ = false, is_service_up_ = true;
  OnceASecond warning_;
  WorkQueue thread_{work::kProxyKeys};  // last, so that its tasks end first
};

}  // namespace barnabas::proxy
