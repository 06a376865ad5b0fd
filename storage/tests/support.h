// Shared by the tests of this folder: batches, a log on simulated files, and a temporary directory.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "common/clock.h"
#include "common/random.h"
#include "records/batch.h"
#include "records/batch_builder.h"
#include "storage/files/posix_file_system.h"
#include "storage/log/log.h"
#include "storage/simulation/simulated_file_system.h"

namespace barnabas::storage {

struct BatchSpec {
  int count = 1;
  // of the first record; increased by `timestamp_step` per record
  std::int64_t timestamp = 1'700'000'000'000;
  std::int64_t timestamp_step = 0;
  std::size_t value_bytes = 10;
  std::string text = {};  // start of every value
  records::BatchOptions options = {};
};

Buffer make_batch(const BatchSpec& spec);
Buffer data_batch(std::int64_t producer_id, std::int16_t epoch, std::int32_t sequence, int count = 1,
                  bool transactional = false);
Buffer marker_batch(std::int64_t producer_id, std::int16_t epoch, bool committed,
                    std::int32_t coordinator_epoch = 0);
// One message of magic 0, which keeps a log from loading.
Buffer old_message_set();

// Returns the batches in `bytes`; asserts that they are whole.
std::vector<records::BatchView> split_all(ByteView bytes);

// A directory in the system's temporary directory, removed by the destructor.
class TemporaryDirectory {
 public:
  TemporaryDirectory();
  ~TemporaryDirectory();
  const std::string& path() const { return path_; }

 private:
  std::string path_;
};

// Gives simulated files the traits that BARNABAS_TEST_FOLDER names: windows, virtualbox or nfs. Traits that a
// test sets itself take precedence. support.cc lists the tests whose steps need other traits.
struct ChosenFolder {
  explicit ChosenFolder(FileSystem& files);
};

// One log on the caller's FileSystem.
class LogHarness {
 public:
  explicit LogHarness(FileSystem& files, std::size_t open_files = 100)
      : descriptors(files, open_files), environment{files, descriptors, deletions, clock, 86'400'000, {}} {}

  // Makes the directory if it is missing.
  StorageResult<std::shared_ptr<Log>> open(const LogOpenOptions& options = {});

  ManualClock clock;
  FileCache descriptors;
  PendingDeletions deletions;
  LogEnvironment environment;
  ChosenFolder chosen_folder{environment.files};
  std::shared_ptr<LogConfig> config = std::make_shared<LogConfig>();
  std::string directory = "/data/topic-0";
  Uuid topic_id = Uuid::reserved(200);
};

// Appends one batch as leader and raises the high watermark to the log end.
StorageResult<AppendInfo> append(Log& log, const Buffer& batch, const AppendOptions& options = {},
                                 std::int32_t leader_epoch = 0);
// Offsets of all records between log start and end, read batch by batch.
std::vector<std::int64_t> all_offsets(const Log& log);
// All bytes from the log start to the end.
Buffer all_bytes(const Log& log);

}  // namespace barnabas::storage
