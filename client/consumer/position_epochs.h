// The leader epochs of the records that a consumer has read from one partition.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "client/consumer/fetched_records.h"

namespace barnabas::client {

// Knows the epoch of each position up to the newest one, so that a consumer can commit or return to a
// position behind its own. Not thread-safe.
class PositionEpochs {
 public:
  // Forgets the positions after this one.
  void reach(Position position) {
    constexpr std::size_t kMaxEpochs = 16;
    end_ = position.offset;
    while (!starts_.empty() && starts_.back().offset >= position.offset) starts_.pop_back();
    if (!starts_.empty() && starts_.back().epoch == position.epoch) return;
    if (starts_.size() == kMaxEpochs) starts_.erase(starts_.begin());
    starts_.push_back(position);
  }

  Position at(std::int64_t offset) const {
    Position found{offset};
    for (const Position& start : starts_)
      if (start.offset <= offset && offset <= end_) found.epoch = start.epoch;
    return found;
  }

 private:
  std::vector<Position> starts_;  // the first position of each epoch, by offset
  std::int64_t end_ = -1;
};

}  // namespace barnabas::client
