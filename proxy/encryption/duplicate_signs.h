// What a connection knows about failed batches whose sequences other records may reuse.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <tuple>

#include "common/function_ref.h"
#include "proxy/encryption/batch_search.h"

namespace barnabas::proxy {

// A lasting note of the connection.
class DuplicateSigns {
 public:
  enum class Attempt : std::uint8_t { kFirst, kRetry, kReuse };
  // Compares the batch with a failed one whose pieces may have its first sequence. After a reuse, the pieces
  // may be of either batch, so nothing counts as a retry.
  Attempt recall(const SoughtBatch& batch, FunctionRef<std::optional<std::size_t>()> content);
  // `content` is a hash of the plain records.
  void note_failure(const SoughtBatch& batch, std::size_t content);
  void note_success(const SoughtBatch& batch);

  // No stored batch was split after the last record of this one, so the next batch matches no last piece.
  void note_uncut_end(const SoughtBatch& batch);
  bool follows_uncut_end(const SoughtBatch& batch) const;

 private:
  struct Failure {
    std::int32_t sequence = 0, count = 0;
    std::optional<std::size_t> content;
  };
  struct Stream {
    std::int16_t epoch = -1;
    std::int32_t after_uncut_end = -1;  // a sequence
    std::optional<Failure> failure = std::nullopt;
  };

  const Stream* find(const SoughtBatch& batch) const;
  Stream& stream_of(const SoughtBatch& batch);

  std::map<std::tuple<std::int64_t, std::int32_t, std::string>, Stream, std::less<>> streams_;
};

}  // namespace barnabas::proxy
