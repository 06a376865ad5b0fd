// A log manager with one log, for tests that read or write records without a broker.
#pragma once

#include <filesystem>
#include <memory>

#include "common/clock.h"
#include "common/random.h"
#include "common/uuid.h"
#include "storage/directories/log_manager.h"
#include "storage/files/file_system.h"

namespace barnabas::node {

// The log of partition t-0, on disk in a new directory. The destructor deletes the directory.
class OneLog {
 public:
  OneLog();
  ~OneLog();
  OneLog(const OneLog&) = delete;

  ManualClock clock;

 private:
  const std::unique_ptr<Random> random_ = seeded_random(1);
  const std::unique_ptr<storage::FileSystem> files_;
  const std::filesystem::path directory_;

 public:
  const Uuid topic_id = Uuid::random(*random_);
  std::unique_ptr<storage::LogManager> logs;
  std::shared_ptr<storage::Log> log;
};

}  // namespace barnabas::node
