// The records that are in a log although their batch, which has no producer id, has failed at a later piece.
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

// Of the first sequence and of all keys, values and headers. KafkaJS renews timestamps for a retry.
std::size_t hash_of_content(const records::BatchView& batch);

// Keeps a hash of each. Batches are valid and as the client has sent them. Any thread.
class StoredPieces {
 public:
  explicit StoredPieces(const Clock& clock) : clock_(clock) {}

  void add(const std::string& topic, std::int64_t partition, const records::BatchView& batch,
           const StoredRecords& stored);
  // The stored records with which the batch begins, but does not end. They are given out once, so each
  // acknowledged record has its own copy in the log, even among equal ones.
  StoredRecords take(const std::string& topic, std::int64_t partition, const records::BatchView& batch);

 private:
  using Stream = std::tuple<std::string, std::int64_t>;  // topic and partition
  struct Entry {
    std::int64_t added_ms = 0;
    StoredRecords stored;
    std::vector<std::size_t> hashes;
  };

  const Clock& clock_;
  Mutex mutex_;
  std::multimap<Stream, Entry> entries_ GUARDED_BY(mutex_);
};

}  // namespace barnabas::proxy
