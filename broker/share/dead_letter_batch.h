// Builds the records of a dead-letter topic (KIP-1191).
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

#include "common/bytes.h"
#include "coordinators/delivery/share_partition.h"
#include "storage/log/log.h"

namespace barnabas::share {

struct DeadLetterFormat {
  std::string_view group_id;
  bool copies = false;        // keys and values
  std::size_t max_bytes = 0;  // max.message.bytes of the dead-letter topic
  std::int64_t now_ms = 0;    // the timestamp of the letters
};

struct DeadLetterBatch {
  Buffer bytes;
  std::int32_t count = 0;
  std::vector<DeadLetters> letters;  // those in the batch, and transaction markers, which get none
  // The offsets whose letters lack the key and the value that the format asks for, by the reason.
  std::vector<std::int64_t> too_large, unreadable;
};

// Returns one batch for as many of `letters` as fit, from the first on, and at least one unless its record is
// still on its way from the object store. A letter has only headers if its record is no longer in `source`,
// is unreadable or does not fit a batch. Blocks while it reads.
DeadLetterBatch dead_letter_batch(const storage::Log& source, std::span<const DeadLetters> letters,
                                  const DeadLetterFormat& format);

}  // namespace barnabas::share
