// The transactions in a range of the log, so that a cleaning removes aborted data and keeps markers as long
// as their data.
#pragma once

#include <cstdint>
#include <optional>
#include <queue>
#include <span>
#include <unordered_map>
#include <unordered_set>
#include <vector>

#include "records/batch.h"
#include "storage/log/transaction_index.h"

namespace barnabas::storage {

// Used for one pass in ascending order of offsets. Single-threaded. Follows the rules of Kafka's cleaner.
class CleanedTransactions {
 public:
  // Adds the aborted transactions of the next segment. Adding one again has no effect.
  void add_aborted(std::span<const AbortedEntry> entries);

  // Returns true if the data batch belongs to an aborted transaction.
  bool on_data(const records::BatchView& batch);
  // Returns true if the marker is not needed any more, because no batch of its transaction was found.
  bool on_control(const records::BatchView& batch);

  // Returns the aborted transactions whose markers on_control() kept since the last call.
  std::vector<AbortedEntry> take_kept_aborts();

 private:
  struct Ongoing {
    AbortedEntry entry;
    bool has_data = false;
  };
  struct LaterFirst {
    bool operator()(const AbortedEntry& left, const AbortedEntry& right) const {
      return left.first_offset > right.first_offset;
    }
  };
  void begin_up_to(std::int64_t offset);

  std::priority_queue<AbortedEntry, std::vector<AbortedEntry>, LaterFirst> upcoming_;
  std::unordered_map<std::int64_t, Ongoing> aborted_;  // by producer id
  std::unordered_set<std::int64_t> committed_;         // producers with data of a transaction that commits
  std::vector<AbortedEntry> kept_aborts_;
};

}  // namespace barnabas::storage
