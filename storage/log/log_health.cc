#include "storage/log/log_health.h"

#include "common/logging.h"

namespace barnabas::storage {
namespace {

const Logger damage_logger("storage.Log");

}  // namespace

std::optional<Damage> LogHealth::damage() const {
  const MutexLock state(locks_.state());
  return damage_;
}

void LogHealth::set_damage(std::optional<Damage> damage) {
  if (!damage) lost_no_abort_ = false;
  const MutexLock state(locks_.state());
  if (damage == damage_) return;
  state_ = !damage ? State::kIntact : damage->copying ? State::kCopying : State::kDamaged;
  damage_ = std::move(damage);
  folder_.report_change();
}

void LogHealth::note_damage(const Damage& found) {
  std::optional<Damage> known = damage();
  const std::optional<Damage> before = known;
  add_damage(known, found);
  if (known != before && found.removed_bytes > 0)
    damage_logger.warn("The log of ", folder_.partition(), " lacks its oldest records: ", found.cause);
  else if (known != before)
    damage_logger.error("The log of ", folder_.partition(), " is damaged at offset ", found.from, ": ",
                        found.cause);
  set_damage(std::move(known));
}

void LogHealth::report_damage() const {
  if (const auto& listener = folder_.environment().on_damage) listener(folder_.partition());
}

}  // namespace barnabas::storage
