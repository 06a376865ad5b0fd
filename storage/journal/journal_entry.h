// The format of the entries in a journal.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "common/bytes.h"
#include "common/function_ref.h"
#include "common/uuid.h"
#include "storage/files/file_system.h"

namespace barnabas::storage {

// One append to a log. In the file, with the most significant byte first:
//
//     int32 size of the entry, int32 CRC-32C of all that follows,
//     16 bytes topic id, int32 partition, int64 from, uint8 length of the topic, topic, batches
struct JournalEntry {
  std::string_view topic;
  std::int32_t partition = 0;
  Uuid topic_id = {};
  std::int64_t from = 0;  // the log's end before the append
  ByteView batches = {};  // as in the log; an entry without any cancels the earlier ones of its partition
};

// Appends the entry without its CRC, with the batches that `append_batches` supplies.
void append_entry(Buffer& out, const JournalEntry& entry, FunctionRef<void(Buffer&)> append_batches);
// Sets the CRCs of all entries.
void seal_entries(Buffer& entries);
// Reads the entry at `position` into `bytes`, to which the result refers. Nullopt if none is intact there;
// then `bytes` has the size that the entry claims, or is empty if no entry can have that.
IoResult<std::optional<JournalEntry>> read_entry(File& file, std::int64_t position, Buffer& bytes);

}  // namespace barnabas::storage
