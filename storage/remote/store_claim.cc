#include "storage/remote/store_claim.h"

#include <algorithm>
#include <utility>

#include "common/logging.h"
#include "common/strings/text.h"
#include "storage/remote/ownership.h"
#include "storage/remote/whole_objects.h"

namespace barnabas::storage {
namespace {

const Logger store_claim_logger("kafka.log.remote.RemoteLogManager");

// So many intervals without a heartbeat show that a broker has stopped. So many heartbeats without this
// broker show another cluster; a broker of the same one may write the first with old metadata.
constexpr int kWatchedHeartbeats = 3;
constexpr std::int64_t kHeartbeatMarginMs = 500;

}  // namespace

StoreResult<Uuid> StoreClaim::check_write() {
  const MutexLock lock(mutex_);
  if (auto done = check(); !done) return std::unexpected(done.error());
  return takeover_.id;
}

StoreResult<void> StoreClaim::check_deletion() {
  const MutexLock lock(mutex_);
  if (auto done = check(); !done) return done;
  if (clock_.wall_ms() < takeover_.until_ms) return unavailable(delay_message());
  return {};
}

std::string StoreClaim::delay_message() const {
  return concat("This cluster has also used the store from other disks or addresses, so deletions wait for ",
                (takeover_.until_ms - clock_.wall_ms()) / 60'000 + 1,
                " minutes. If those brokers will not return, remove the object ", key_, " to end the wait");
}

StoreResult<void> StoreClaim::check() {
  if (clock_.monotonic_ms() >= due_ms_) {
    const Claimant own = claimant_();
    looked_ms_ = clock_.monotonic_ms();
    auto done = own.heartbeat.cluster.is_zero() ? StoreResult<void>() : look(own);
    is_watching_ = done && !is_admitted_ && !rival_;
    if (!done) {
      watch_ = {};  // an outage also stops the heartbeats of running brokers
      return done;
    }
    due_ms_ = looked_ms_ + own.heartbeat.interval_ms / 2;
  }
  if (is_admitted_) return {};
  if (!rival_) return unavailable("This broker waits to see whether another cluster uses the store");
  return unavailable(concat(
      "Another cluster with the same ids uses this store, as the heartbeats of its broker ", *rival_,
      " have shown. One cluster runs on copies of the other's disks, so this broker only reads the store. "
      "Give the copied cluster a copy of the store. If the other cluster will not return, restart this "
      "broker"));
}

StoreResult<void> StoreClaim::look(const Claimant& own) {
  key_ = concat("barnabas-takeover-", own.heartbeat.cluster, ".json");
  if (is_admitted_)
    if (auto done = read_takeover(); !done || is_admitted_) return done;
  const auto all = read_heartbeats(store_);
  if (!all) return std::unexpected(all.error());
  Heartbeats heartbeats;
  for (const auto& [key, beat] : *all) {
    if (!beat && beat.error().kind == StoreError::Kind::kUnavailable) return std::unexpected(beat.error());
    // A heartbeat of version 1 has no place, so only that of the same broker tells something.
    if (beat && beat->cluster == own.heartbeat.cluster &&
        (!beat->place.is_zero() || beat->broker == own.heartbeat.broker))
      heartbeats.emplace(beat->broker, *beat);
  }
  // In this order, no heartbeat belongs to a later takeover.
  if (auto done = read_takeover(); !done) return done;
  const auto admitted = decide(own, heartbeats);
  if (!admitted) return std::unexpected(admitted.error());
  is_admitted_ = *admitted;
  if (is_admitted_) rival_.reset();
  return {};
}

StoreResult<void> StoreClaim::read_takeover() {
  const auto found = get_document<Takeover>(store_, key_);
  if (!found && found.error().kind != StoreError::Kind::kMissing) return std::unexpected(found.error());
  if (found && found->id != takeover_.id) {
    is_admitted_ = false;
    watch_ = {};
  }
  takeover_ = found.value_or(Takeover());
  return {};
}

StoreResult<bool> StoreClaim::decide(const Claimant& own, const Heartbeats& heartbeats) {
  const bool is_delayed = clock_.wall_ms() < takeover_.until_ms;
  // First, because the metadata of a copy may still list a running broker of the original.
  if (is_delayed && takeover_.former_places.contains(own.heartbeat.place))
    return take_over(own.heartbeat, {}, takeover_.until_ms);
  if (takeover_.members.contains(own.incarnation)) return true;
  std::set<Uuid> places = is_delayed ? takeover_.former_places : std::set<Uuid>();
  bool has_moved = true;
  for (const auto& [broker, beat] : heartbeats) {
    if (!takeover_.id.is_zero() && beat.takeover != takeover_.id) continue;
    if (beat.members.contains(own.incarnation)) return true;
    const bool is_here = beat.place == own.heartbeat.place;
    // The directory's lock shows that the writer has ended. A cloned machine has the same place.
    if (is_here && beat.boot == own.heartbeat.boot) return true;
    if (is_here || beat.place.is_zero()) has_moved = false;
    places.insert(beat.place);
  }
  if (rival_) return false;
  if (heartbeats.empty()) return true;
  if (!have_stopped(heartbeats)) return false;
  if (!has_moved) return true;
  // A broker of this cluster that has only rebooted ends its watch now, and its heartbeat then admits this
  // one.
  if (own.heartbeat.members.size() > 1 && looked_ms_ < watch_.silent_at_ms + 2 * own.heartbeat.interval_ms)
    return false;
  // The delay is not renewed, or a broker with a new address at each start would never delete.
  return take_over(own.heartbeat, std::move(places),
                   is_delayed ? takeover_.until_ms : clock_.wall_ms() + kDeletionDelayMs);
}

bool StoreClaim::have_stopped(const Heartbeats& heartbeats) {
  const bool is_first = watch_.last.empty();
  const std::int64_t now_ms = clock_.monotonic_ms();
  for (const auto& [broker, beat] : heartbeats) {
    if (std::exchange(watch_.last[broker], beat) == beat) continue;
    watch_.silent_at_ms =
        std::max(watch_.silent_at_ms, now_ms + kWatchedHeartbeats * beat.interval_ms + kHeartbeatMarginMs);
    if (!is_first && ++watch_.changes[broker] >= kWatchedHeartbeats) rival_ = broker;
  }
  if (is_first)
    store_claim_logger.info("Uploads and deletions wait about ", (watch_.silent_at_ms - now_ms) / 1000,
                            " s, to see whether another cluster with the same ids uses the object store");
  return looked_ms_ >= watch_.silent_at_ms;
}

// If several brokers do this together, the last one's object stays and admits the others.
StoreResult<bool> StoreClaim::take_over(const Heartbeat& own, std::set<Uuid> former_places,
                                        std::int64_t until_ms) {
  Takeover next{Uuid::random(random_), until_ms, std::move(former_places), own.members};
  if (auto done = put_verified(store_, key_, as_bytes(next.to_text())); !done)
    return std::unexpected(done.error());
  takeover_ = std::move(next);
  if (clock_.wall_ms() < until_ms) store_claim_logger.warn(delay_message());
  return true;
}

}  // namespace barnabas::storage
