// Which records `topic consume` prints.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>

#include "client/consumer/fetched_records.h"
#include "tools/rpk/call.h"

namespace barnabas::tools::rpk {

// Applies --where, --text, --since and --until as a search over HTTP does. For one thread.
class RecordFilter {
 public:
  // Ends the call for an invalid option.
  explicit RecordFilter(const Call& call);
  ~RecordFilter();

  // Reports the first record that it cannot decode.
  bool matches(const client::ReceivedRecord& received);
  // Whether there was such a record, so that a match may be missing.
  bool has_failed() const { return has_failed_; }
  std::optional<std::int64_t> since_ms() const;

 private:
  struct Search;

  std::unique_ptr<Search> search_;  // null: all records match
  bool has_failed_ = false;
};

}  // namespace barnabas::tools::rpk
