// The records that are in a log although their batch has failed at a later piece.
#pragma once

#include <map>
#include <string>
#include <tuple>
#include <vector>

#include "common/clock.h"
#include "common/mutex.h"
#include "proxy/encryption/batch_search.h"
#include "records/batch.h"

namespace barnabas::proxy {

// Keeps a hash of each. Batches are valid and as the client has sent them. Any thread.
class StoredPieces {
 public:
  enum class Match : std::uint8_t { kUnknown, kSame, kOther };

  explicit StoredPieces(const Clock& clock) : clock_(clock) {}

  void add(const std::string& topic, std::int64_t partition, const records::BatchView& batch,
           const StoredRecords& stored);
  // For an idempotent producer: compares its records with the stored ones that have their sequences.
  Match compare(const std::string& topic, std::int64_t partition, const records::BatchView& batch);
  // For another producer: the stored records with which the batch begins, but does not end. They are given
  // out once, so each acknowledged record has its own copy in the log, even among equal ones.
  StoredRecords take(const std::string& topic, std::int64_t partition, const records::BatchView& batch);

 private:
  // Topic, partition, and the producer's id and epoch.
  using Stream = std::tuple<std::string, std::int64_t, std::int64_t, std::int16_t>;
  struct Entry {
    std::int32_t sequence = -1;
    std::int64_t added_ms = 0;
    StoredRecords stored;
    std::vector<std::size_t> hashes;
  };

  const Clock& clock_;
  Mutex mutex_;
  std::multimap<Stream, Entry> entries_ GUARDED_BY(mutex_);
};

}  // namespace barnabas::proxy
