// Reading a damaged log.
#include "storage/damage/salvage_reader.h"

#include "storage/tests/support.h"

namespace barnabas::storage {
namespace {

constexpr std::int64_t kSegments = 2, kBatchesPerSegment = 5;

class Salvage : public ::testing::Test {
 protected:
  void SetUp() override {
    const Buffer batch = make_batch({.count = 2, .value_bytes = 30});
    size = static_cast<std::int64_t>(batch.size());
    harness.config->segment_bytes = size * kBatchesPerSegment;
    log = harness.open().value();
    for (std::int64_t i = 0; i < kSegments * kBatchesPerSegment; ++i) ASSERT_TRUE(append(*log, batch));
    ASSERT_EQ(log->segments().size(), static_cast<std::size_t>(kSegments));
  }
  // Overwrites bytes of a batch of the first segment.
  void damage(std::int64_t number, std::size_t position, Buffer bytes) {
    const auto file = files.open(harness.directory + "/00000000000000000000.log", OpenMode::kReadWrite);
    ASSERT_TRUE(file);
    ASSERT_TRUE((*file)->write_at(number * size + static_cast<std::int64_t>(position), ByteView(bytes)));
  }
  // Returns the numbers of the batches found; the same with a small and a large window.
  std::vector<std::int64_t> found(std::size_t damages) {
    std::vector<std::int64_t> first;
    for (const std::size_t window : {std::size_t{1}, std::size_t{1} << 20}) {
      SalvageReader reader(*log, window);
      std::vector<std::int64_t> all;
      for (auto batch = reader.next(); batch.value() != nullptr; batch = reader.next())
        all.push_back((*batch)->base_offset() / 2);
      EXPECT_EQ(reader.damages(), damages);
      EXPECT_TRUE(first.empty() || all == first) << "window " << window;
      first = all;
    }
    return first;
  }
  static std::vector<std::int64_t> all_but(std::vector<std::int64_t> missing) {
    std::vector<std::int64_t> rest;
    for (std::int64_t i = 0; i < kSegments * kBatchesPerSegment; ++i)
      if (std::find(missing.begin(), missing.end(), i) == missing.end()) rest.push_back(i);
    return rest;
  }

  SimulatedFileSystem files;
  LogHarness harness{files};
  std::shared_ptr<Log> log;
  std::int64_t size = 0;
};

TEST_F(Salvage, AnIntactLogIsReadFromItsStart) {
  EXPECT_EQ(found(0), all_but({}));
  ASSERT_TRUE(log->delete_records_before(6));
  EXPECT_EQ(found(0), all_but({0, 1, 2}));
}

TEST_F(Salvage, DamageLosesOnlyItsBatch) {
  using namespace records::position;
  const std::vector<std::pair<std::size_t, Buffer>> kinds = {
      {kMagic, {0x22}},        {kMagic, {1}},           {kCrc, {1, 2, 3, 4}},
      {kLength, {0, 0, 0, 1}}, {kLength, {0, 0, 1, 0}}, {kLength, {0x7f, 0, 0, 0}},
      {kBaseOffset, {0x7f}},   {kProducerId, {9}}};
  for (const std::int64_t number : {0, 2, 4}) {
    for (const auto& [position, bytes] : kinds) {
      const auto intact = log->read(number * 2, size, true, ReadBound::kLogEnd).value().records.to_buffer();
      damage(number, position, bytes);
      EXPECT_EQ(found(1), all_but({number})) << "batch " << number << ", position " << position;
      damage(number, 0, intact);
    }
  }
}

TEST_F(Salvage, AdjacentDamageIsOneRange) {
  damage(1, records::position::kCrc, {1, 2, 3, 4});
  damage(2, 0, Buffer(static_cast<std::size_t>(size), 0));
  damage(4, records::position::kMagic, {9});
  EXPECT_EQ(found(2), all_but({1, 2, 4}));
}

TEST_F(Salvage, IgnoresBatchInsideRecord) {
  Buffer inner = make_batch({.count = 1, .value_bytes = 1});
  ASSERT_LT(inner.size(), static_cast<std::size_t>(size) - records::kBatchHeaderBytes);
  damage(3, records::kBatchHeaderBytes, inner);  // its offset is 0
  damage(3, records::position::kLength, {0, 0, 0, 1});
  EXPECT_EQ(found(1), all_but({3}));
}

}  // namespace
}  // namespace barnabas::storage
