// The sequences of batches that have failed for good after some of their pieces were stored.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <tuple>

namespace barnabas::proxy {

// A producer may give them to other records, which the broker would acknowledge as duplicates. It can only go
// on with a new epoch. Of one connection, on its thread.
class SpentSequences {
 public:
  // Topic, partition, and the producer's id and epoch as the client knows them.
  using Stream = std::tuple<std::string, std::int64_t, std::int64_t, std::int16_t>;

  void add(const Stream& stream, std::int32_t first) {
    constexpr std::size_t kMaxStreams = 10'000;
    if (first_.size() == kMaxStreams) first_.erase(first_.begin());
    first_[stream] = first;
  }
  // Earlier batches may still be repeated. Sequences have 31 bits and wrap.
  bool contains(const Stream& stream, std::int32_t sequence) const {
    const auto found = first_.find(stream);
    return found != first_.end() && ((std::int64_t{sequence} - found->second) & INT32_MAX) < INT32_MAX / 2;
  }

 private:
  std::map<Stream, std::int32_t> first_;
};

}  // namespace barnabas::proxy
