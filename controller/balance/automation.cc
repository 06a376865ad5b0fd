#include "controller/balance/automation.h"

#include <algorithm>

#include "common/strings/text.h"
#include "controller/balance/planning.h"

namespace barnabas::controller::balance {

bool is_auto_on(const Situation& now, std::int64_t wall_ms) {
  const auto mode = now.dynamic("barnabas.balance");
  return (mode ? *mode == "auto" : now.settings.balancer.is_automatic) && now.image->brokers().size() > 1 &&
         wall_ms >= noted_fact(*now.image, kPausedUntil).value_or(0);
}

Intents intents_for_brokers(const Situation& now) {
  Intents intents;
  const auto is_new = [&now](std::int32_t id) { return !noted_fact(*now.image, concat("filled ", id)); };
  if (!now.intends(Change::kRebalance) && std::ranges::any_of(now.usable, is_new))
    intents.push_back({Change::kRebalance, true});
  // So many failures are rather those of a network, and their replicas would overload the others.
  if (2 * now.down_ms.size() >= now.image->brokers().size()) return intents;
  for (const auto& [id, down_ms] : now.down_ms)
    if (down_ms >= now.dynamic_or("barnabas.balance.dead.ms", now.settings.balancer.dead_ms) &&
        !now.intends(Change::kRestore, id) && !now.intends(Change::kRemove, id))
      intents.push_back({Change::kRestore, true, id});
  return intents;
}

bool has_filling_disk(const Situation& now) {
  const auto is_filling = [](const auto& space) {
    return space.free_bytes >= 0 && space.free_bytes < space.total_bytes / 5;
  };
  return std::ranges::any_of(now.image->brokers(), [&](const auto& broker) {
    const DiskUsage* usage = now.survey.usage_of(broker.first);
    return usage != nullptr && (is_filling(*usage) || std::ranges::any_of(usage->directories, is_filling));
  });
}

bool has_failed_replica(const Situation& now) {
  bool has_one = false;
  now.for_each_partition([&](const TopicImage&, std::int32_t, const PartitionImage& partition) {
    for (const std::int32_t id : partition.replicas) has_one |= now.has_failed(id, partition);
  });
  return has_one;
}

void note_filled(const MetadataImage& image, std::int32_t broker, bool is_filled, MetadataRecords& records) {
  put_note(image, kFactNotes, concat("filled ", broker),
           is_filled ? std::optional<std::string>("1") : std::nullopt, records);
}

// Topics grow to two brokers only if that is the default factor: with min.insync.replicas=2, the stop of
// either would then end all writes.
MetadataRecords grow_internal_topics(const Situation& now) {
  MetadataRecords records;
  const MetadataImage& image = *now.image;
  const std::size_t brokers = image.brokers().size();
  if (brokers < 2 || brokers > kInternalReplicas) return records;
  const bool is_complete =
      brokers == kInternalReplicas ||
      now.dynamic_or("default.replication.factor", now.settings.default_replication_factor) == 2;
  for (const auto& [name, setting] : now.settings.balancer.internal_topics) {
    const auto topic = image.topic(name);
    if (!topic || topic->partition(0) == nullptr) continue;
    const Intent intent{Change::kFactor, true, -1, std::min(setting, static_cast<std::int16_t>(brokers)),
                        topic->id};
    const std::int64_t replicas = std::ssize(final_replicas(*topic->partition(0)));
    const std::string key = concat("capped ", topic->id);
    const bool is_capped =
        replicas < intent.factor && (replicas + 1 == std::ssize(image.brokers()) || noted_fact(image, key));
    const bool waits = is_capped && !is_complete;
    put_note(image, kFactNotes, key, waits ? std::optional<std::string>("1") : std::nullopt, records);
    if (is_capped && !waits && !image.config({kNoteType, kChangeNotes}, intent.key()))
      intent.store(image, records);
  }
  return records;
}

}  // namespace barnabas::controller::balance
