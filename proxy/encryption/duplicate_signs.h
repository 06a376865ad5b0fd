// What a connection knows for telling a broker's new appends from its duplicates, without reading the log.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <tuple>

#include "common/function_ref.h"
#include "proxy/encryption/batch_search.h"

namespace barnabas::proxy {

// Counts the pieces that all connections send for the batch's producer and partition. Others may share the
// counter, which only causes further checks.
std::atomic<std::uint32_t>& pieces_of(const SoughtBatch& batch);

// A lasting note of the connection.
class DuplicateSigns {
 public:
  // Records that soon continue a new append are new too, because the broker had no later sequences. After a
  // pause, the producer may have written to another leader through another instance. Pieces on another
  // connection of this instance count like a pause.
  bool continues_append(const SoughtBatch& records, std::int64_t now_ms) const;
  // `known_pieces` is the count of pieces when the batch was sent, plus its own.
  void note_answer(const SoughtBatch& records, bool is_new, std::int64_t now_ms, std::uint32_t known_pieces);
  // The time in which the connection waits for a check is no pause.
  void note_wait(std::int64_t ms) { waited_ms_ += ms; }

  enum class Attempt : std::uint8_t { kFirst, kRetry, kReuse };
  // Compares the batch with a failed one whose pieces may have its first sequence. After a reuse, the pieces
  // may be of either batch, so nothing counts as a retry.
  Attempt recall(const SoughtBatch& batch, FunctionRef<std::optional<std::size_t>()> content);
  // `content` is a hash of the plain records.
  void note_failure(const SoughtBatch& batch, std::size_t content);
  void note_success(const SoughtBatch& batch);

 private:
  struct Failure {
    std::int32_t sequence = 0, count = 0;
    std::optional<std::size_t> content;
  };
  struct Stream {
    std::int16_t epoch = -1;
    std::int32_t next_sequence = -1;  // after a new append
    std::int64_t appended_ms = 0;     // without the waits
    std::uint32_t known_pieces = 0;
    std::optional<Failure> failure = std::nullopt;
  };

  const Stream* find(const SoughtBatch& batch) const;
  Stream& stream_of(const SoughtBatch& batch);

  std::map<std::tuple<std::int64_t, std::int32_t, std::string>, Stream, std::less<>> streams_;
  std::int64_t waited_ms_ = 0;
};

}  // namespace barnabas::proxy
