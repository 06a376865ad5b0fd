// The changes that the controller begins by itself.
#pragma once

#include "controller/balance/situation.h"

namespace barnabas::controller::balance {

// The key in kFactNotes of the wall time until which barnabas.balance=auto rests.
inline constexpr const char* kPausedUntil = "paused.until";

bool is_auto_on(const Situation& now, std::int64_t wall_ms);
// The intents for new and dead brokers that are not stored yet. They may need no moves.
Intents intents_for_brokers(const Situation& now);
bool has_filling_disk(const Situation& now);
bool has_failed_replica(const Situation& now);
// A broker counts as new until it is noted as filled.
void note_filled(const MetadataImage& image, std::int32_t broker, bool is_filled, MetadataRecords& records);
// Call it after the first registration of a broker.
MetadataRecords grow_internal_topics(const Situation& now);

}  // namespace barnabas::controller::balance
