#include "broker/tiering/tiering_parts.h"

#include <algorithm>
#include <array>

#include "common/hashing/digest.h"
#include "common/strings/text.h"
#include "storage/backup/points.h"

namespace barnabas::broker {
namespace {

constexpr std::int64_t kMinHeartbeatMs = 500;

Uuid digest_as_id(ByteView bytes) {
  Uuid id;
  std::copy_n(sha256(bytes).begin(), id.bytes.size(), id.bytes.begin());
  return id;
}

// A snapshot of a disk keeps the identities of its files, so the path and the addresses count, too.
Uuid place_of_broker(const SharedParts& shared) {
  const std::string path = shared.logs.metadata_directory();
  std::string text = concat(shared.identity.node_id, ' ', path, ' ',
                            shared.environment.files.info(path).value_or(storage::FileInfo()).identity);
  for (const ListenerEndpoint& endpoint : shared.listeners.advertised)
    text += concat(' ', endpoint.host, ':', endpoint.port);
  return digest_as_id(as_bytes(text));
}

Uuid boot_of_kernel(storage::FileSystem& files) {
  std::array<std::uint8_t, 36> text{};
  const auto file = files.open("/proc/sys/kernel/random/boot_id", storage::OpenMode::kRead);
  return file && (*file)->read_at(0, text) ? digest_as_id(text) : Uuid();
}

}  // namespace

bool TieringParts::has_content() const {
  const std::string schemas = shared.configs.layers()->text("barnabas.registry.topic");
  return std::ranges::any_of(partitions.all(), [&](const auto& one) {
    const auto rules = one->rules();
    return rules->log->is_tiered || rules->restored_epoch > 0 ||
           (has_backup() && !is_internal_topic(one->name().topic) &&
            (one->name().topic != schemas || one->log().log_end_offset() > 0));
  });
}

std::int64_t TieringParts::grace_ms() const {
  return std::min<std::int64_t>(
      10 * (has_backup() ? backup_interval_ms : setting("remote.log.manager.task.interval.ms")), 600'000);
}

storage::Released TieringParts::released() const {
  if (!has_backup()) return {};
  const std::int64_t now_ms = clock.monotonic_ms();
  if (now_ms - started_ms < grace_ms()) return {INT64_MIN};
  // The point after the deletion takes the place of the one before it only after some time.
  const std::int64_t kept_ms = 4 * backup_interval_ms + history_ms;
  return {trusted_wall_ms - kept_ms,
          now_ms - steady_since_ms > kept_ms
              ? std::max<std::int64_t>(trusted_wall_ms, clock.wall_ms()) + storage::kMostClockErrorMs
              : INT64_MAX};
}

storage::StoreClaim::Claimant TieringParts::claimant() const {
  storage::Heartbeat heartbeat{.cluster = cluster(),
                               .broker = shared.identity.node_id,
                               .written_ms = clock.wall_ms(),
                               .interval_ms = std::clamp(setting("remote.log.manager.task.interval.ms"),
                                                         kMinHeartbeatMs, storage::Heartbeat::kMaxIntervalMs),
                               .place = place_of_broker(shared),
                               .boot = boot_of_kernel(shared.environment.files)};
  const auto image = shared.metadata.get();
  for (const auto& [id, member] : image->brokers())
    if (!member->incarnation_id.is_zero()) heartbeat.members.insert(member->incarnation_id);
  // The metadata of a copy begins with the registration of its original.
  const auto* own = image->broker(shared.identity.node_id);
  return {std::move(heartbeat),
          own != nullptr && own->epoch == broker_epoch() ? own->incarnation_id : Uuid()};
}

}  // namespace barnabas::broker
