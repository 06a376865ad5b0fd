#include "storage/tests/support.h"

#include <gtest/gtest.h>
#include <zlib.h>

#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <stdexcept>

#include "common/assert.h"
#include "records/record.h"
#include "storage/recovery/open_log.h"

namespace barnabas::storage {
namespace {

// The nearest folder on which the running test can take its own steps.
Folder possible_folder(Folder wanted) {
  const auto* test = ::testing::UnitTest::GetInstance()->current_test_info();
  const std::string name = test == nullptr ? "" : std::string(test->test_suite_name()) + "." + test->name();
  const auto is_among = [&name](std::initializer_list<std::string_view> parts) {
    return std::ranges::any_of(parts, [&name](std::string_view part) { return name.contains(part); });
  };
  // These count the syncs that syncfs saves.
  if (is_among({"ABacklogOfSegmentsBecomesDurable", "ManyChangedLogsAreSyncedAtOnce"})) return Folder::kLocal;
  // These remove a directory with open files, as an operator might.
  if (is_among({"ItsFolderIsMadeAgain", "ARemovedFolderFails", "AfterItsFolderWasRemoved",
                "ACopyWithRemovedFiles"}))
    return Folder::kWindows;
  // This expects each rename of a directory to succeed beside a reader, which Windows refuses.
  if (is_among({"ReadsDuringARename"})) return Folder::kNfs;
  if (wanted != Folder::kVirtualBox) return wanted;
  // These remove open files.
  if (is_among({"RemovedActiveSegment.", "SegmentsThatAreRemovedBefore", "RemovedOldestSegmentsAreNoticed"}))
    return Folder::kWindows;
  // These rename files during a read. The real file system closes them for that, but the simulated one does
  // not.
  if (is_among({"DeletedByRetention", "ReaderGetsAbortsOfSegmentMerged", "PartitionRemovalStopsCleaning",
                "ReaderContinuesInCompactedSegment"}))
    return Folder::kWindows;
  return wanted;
}

}  // namespace

ChosenFolder::ChosenFolder(FileSystem& files) {
  const char* const name = std::getenv("BARNABAS_TEST_FOLDER");
  auto* const simulated = dynamic_cast<SimulatedFileSystem*>(&files);
  if (name == nullptr || simulated == nullptr || simulated->is_shared("/")) return;
  const std::map<std::string, Folder> folders{
      {"windows", Folder::kWindows}, {"virtualbox", Folder::kVirtualBox}, {"nfs", Folder::kNfs}};
  if (!folders.contains(name))
    throw std::invalid_argument("BARNABAS_TEST_FOLDER must be windows, virtualbox or nfs");
  simulated->set_folder(possible_folder(folders.at(name)));
}

Buffer make_batch(const BatchSpec& spec) {
  records::BatchBuilder builder(spec.options);
  for (int i = 0; i < spec.count; ++i) {
    std::string value = spec.text;
    value.resize(spec.text.size() + spec.value_bytes, 'v');
    builder.add(spec.timestamp + i * spec.timestamp_step, as_bytes("key"), as_bytes(value));
  }
  return builder.build();
}

Buffer data_batch(std::int64_t producer_id, std::int16_t epoch, std::int32_t sequence, int count,
                  bool transactional) {
  BatchSpec spec{.count = count};
  spec.options.producer_id = producer_id;
  spec.options.producer_epoch = epoch;
  spec.options.base_sequence = sequence;
  spec.options.transactional = transactional;
  return make_batch(spec);
}

Buffer marker_batch(std::int64_t producer_id, std::int16_t epoch, bool committed,
                    std::int32_t coordinator_epoch) {
  records::BatchOptions options;
  options.producer_id = producer_id;
  options.producer_epoch = epoch;
  return records::end_transaction_batch(options, 1'700'000'000'000, {committed, coordinator_epoch});
}

Buffer old_message_set() {
  // Offset 0, 14 bytes, CRC, magic 0, attributes 0, no key, no value.
  Buffer bytes(26);
  bytes[11] = 14;
  std::fill(bytes.begin() + 18, bytes.end(), 0xff);
  store_be(bytes.data() + 12, static_cast<std::uint32_t>(::crc32_z(0, bytes.data() + 16, 10)));
  return bytes;
}

std::vector<records::BatchView> split_all(ByteView bytes) {
  std::vector<records::BatchView> batches;
  records::BatchSplitter splitter(bytes);
  records::BatchView batch;
  for (;;) {
    const auto outcome = splitter.next(batch);
    if (outcome == records::SplitOutcome::kEnd) return batches;
    ASSERT(outcome == records::SplitOutcome::kBatch);
    batches.push_back(batch);
  }
}

TemporaryDirectory::TemporaryDirectory() {
  const char* base = std::getenv("TMPDIR");
  std::string pattern = std::string(base != nullptr ? base : "/tmp") + "/barnabas-storage-XXXXXX";
  if (::mkdtemp(pattern.data()) == nullptr) throw std::runtime_error("no temporary directory");
  path_ = pattern;
}

TemporaryDirectory::~TemporaryDirectory() {
  (void)remove_tree(*posix_file_system(), path_);
}

StorageResult<std::shared_ptr<Log>> LogHarness::open(const LogOpenOptions& options) {
  if (auto made = make_directories(environment.files, directory); !made)
    return std::unexpected(to_storage_error(made.error()));
  return open_log(environment, {{"topic", 0}, topic_id, directory}, config, options);
}

StorageResult<AppendInfo> append(Log& log, const Buffer& batch, const AppendOptions& options,
                                 std::int32_t leader_epoch) {
  const auto batches = split_all(batch);
  auto info = log.append_as_leader(batches, leader_epoch, options);
  if (info) log.set_high_watermark(log.log_end_offset());
  return info;
}

Buffer all_bytes(const Log& log) {
  Buffer all;
  for (std::int64_t offset = log.log_start_offset(); offset < log.log_end_offset();) {
    const auto read = log.read(offset, 1 << 20, true, ReadBound::kLogEnd);
    if (!read || read->records.empty()) return all;
    const Buffer bytes = read->records.to_buffer();
    all.insert(all.end(), bytes.begin(), bytes.end());
    offset = read->next_offset;
  }
  return all;
}

std::vector<std::int64_t> all_offsets(const Log& log) {
  std::vector<std::int64_t> offsets;
  const Buffer bytes = all_bytes(log);
  for (const records::BatchView& batch : split_all(bytes)) {
    records::BatchRecords walk(batch);
    while (walk.next() != nullptr)
      if (walk.offset() >= log.log_start_offset()) offsets.push_back(walk.offset());
  }
  return offsets;
}

}  // namespace barnabas::storage
