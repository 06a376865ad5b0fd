// The known damage of a log.
#pragma once

#include <atomic>
#include <cstdint>
#include <optional>

#include "storage/log/damage.h"
#include "storage/log/log_folder.h"

namespace barnabas::storage {

// Thread-safe; owned by a Log. LogRepair has the remedies.
class LogHealth {
 public:
  LogHealth(const LogLocks& locks, LogFolder& folder) : locks_(locks), folder_(folder) {}

  // Known damage stays through restarts until it is given up or repaired. Before the log is truncated, reads
  // of the damaged offsets fail with kDamaged, and the log is not compacted.
  std::optional<Damage> damage() const EXCLUDES(log_state);
  const std::optional<Damage>& damage_locked() const REQUIRES(log_state) { return damage_; }
  bool is_damaged() const { return state_ == State::kDamaged; }
  // Adds to the known damage, and logs what is new.
  void note_damage(const Damage& found) EXCLUDES(log_state);
  void set_damage(std::optional<Damage> damage) EXCLUDES(log_state);
  // Calls LogEnvironment::on_damage.
  void report_damage() const;
  // True if the damage that was found at the start cannot include an abort marker.
  bool lost_no_abort() const { return lost_no_abort_; }
  void set_lost_no_abort(bool is_certain) { lost_no_abort_ = is_certain; }

 private:
  enum class State : std::uint8_t {
    kIntact,
    kDamaged,
    kCopying,  // the log was truncated before the damage, and gets the rest from its leader
  };

  const LogLocks& locks_;
  LogFolder& folder_;
  std::optional<Damage> damage_ GUARDED_BY(log_state);
  std::atomic<State> state_{State::kIntact};  // follows `damage_`, and is read without a lock
  std::atomic<bool> lost_no_abort_{false};
};

}  // namespace barnabas::storage
