// What a connection knows for telling a broker's new appends from its duplicates, without reading the log.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <tuple>

#include "proxy/encryption/batch_search.h"

namespace barnabas::proxy {

// How the proxy knows that acknowledged records were new to the broker.
enum class Novelty : std::uint8_t { kUnknown, kAssumed, kProven };

// A lasting note of the connection.
class DuplicateSigns {
 public:
  // Records that continue a new append are new too, because the broker had no later sequences.
  Novelty novelty_of(const SoughtBatch& records) const;
  void note_answer(const SoughtBatch& records, Novelty novelty);

  // The content of the failed batch whose pieces may have the first sequence of this one.
  std::optional<std::size_t> failed_content(const SoughtBatch& batch) const;
  // `content` is a hash of the plain records.
  void note_failure(const SoughtBatch& batch, std::size_t content);
  void note_success(const SoughtBatch& batch);

 private:
  struct Failure {
    std::int32_t sequence = 0, count = 0;
    std::size_t content = 0;
  };
  struct Stream {
    std::int16_t epoch = -1;
    Novelty novelty = Novelty::kUnknown;
    std::int32_t next_sequence = -1;
    std::optional<Failure> failure = std::nullopt;
  };

  const Stream* find(const SoughtBatch& batch) const;
  Stream& stream_of(const SoughtBatch& batch);

  std::map<std::tuple<std::int64_t, std::int32_t, std::string>, Stream, std::less<>> streams_;
};

}  // namespace barnabas::proxy
