// Records that arrive over HTTP: their partition and their batch.
#pragma once

#include <atomic>
#include <cstdint>

#include "admin/model.h"
#include "common/bytes.h"
#include "records/batch_builder.h"

namespace barnabas::admin::cluster {

// Any thread.
class PartitionChooser {
 public:
  // `count` is the number of partitions, at least 1.
  std::int32_t choose(const NewRecord& record, std::int32_t count);

 private:
  std::atomic<std::uint32_t> next_keyless_{0};  // distributes records without a key round-robin
};

// A batch with one record.
Buffer batch_of(const NewRecord& record, std::int64_t timestamp_ms,
                const records::BatchOptions& options = {});

}  // namespace barnabas::admin::cluster
