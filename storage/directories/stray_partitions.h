// Partition directories that are not in the metadata. They are kept, so that an operator can recover them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "common/mutex.h"
#include "storage/files/file_system.h"

namespace barnabas::storage {

// Any thread. The broker never removes these directories. Their sizes are read on request.
class StrayPartitions {
 public:
  struct Sum {
    std::size_t partitions = 0;
    std::int64_t bytes = 0;
  };

  void add(std::string directory);
  // Of those that are still there.
  Sum measure(FileSystem& files) const;

 private:
  mutable Mutex mutex_;
  std::vector<std::string> directories_ GUARDED_BY(mutex_);
};

}  // namespace barnabas::storage
