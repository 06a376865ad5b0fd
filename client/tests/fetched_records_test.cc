#include "client/consumer/fetched_records.h"

#include <gtest/gtest.h>

#include "common/strings/text.h"
#include "records/batch_builder.h"
#include "records/legacy/down_conversion.h"

namespace barnabas::client {
namespace {

class FetchedRecordsTest : public testing::Test {
 protected:
  // Each character is a record.
  void add(std::string_view values, records::BatchOptions options = {}) {
    options.base_offset = std::exchange(next, next + std::ssize(values));
    records::BatchBuilder builder(options);
    for (std::size_t i = 0; i < values.size(); ++i)
      builder.add(7, std::nullopt, as_bytes(values.substr(i, 1)));
    append(builder.build());
  }
  void append(const Buffer& batch) { bytes.insert(bytes.end(), batch.begin(), batch.end()); }
  // Offsets and values, and then the error.
  std::string read(std::int64_t from, ReadOptions options = {}) {
    std::string seen;
    position = {from};
    const auto more =
        read_fetched({"t", 2}, bytes, std::move(options), position, [&](const ReceivedRecord& one) {
          seen += concat(one.offset, as_text(*one.record->value), one.is_aborted ? "! " : " ");
          return true;
        });
    return more ? seen : seen + more.error().message;
  }

  Buffer bytes;
  std::int64_t next = 0;
  Position position;
};

TEST_F(FetchedRecordsTest, EachFlippedBitUnderTheChecksumIsAnErrorAtItsBatch) {
  add("ab");
  const std::size_t second = bytes.size();
  add("cd");
  for (std::size_t bit = 8 * (second + records::position::kCrc); bit < 8 * bytes.size(); ++bit) {
    const auto mask = static_cast<std::uint8_t>(1 << bit % 8);
    bytes[bit / 8] ^= mask;
    EXPECT_TRUE(read(0).starts_with("0a 1b Record batch for partition t-2 at offset 2 is invalid")) << bit;
    EXPECT_EQ(position.offset, 2);
    EXPECT_EQ(read(0, {.end = 2}), "0a 1b ");
    bytes[bit / 8] ^= mask;
  }
  bytes[bytes.size() - 2] = 'x';
  EXPECT_EQ(read(0, {.checks_crcs = false}), "0a 1b 2c 3x ");
}

TEST_F(FetchedRecordsTest, OnlyALaterBatchMayBeIncomplete) {
  add("ab");
  add("c");
  bytes.pop_back();
  EXPECT_EQ(read(1), "1b ");
  bytes.resize(40);
  EXPECT_TRUE(read(1).starts_with("Record batch for partition t-2 at offset 1 is invalid"));
}

TEST_F(FetchedRecordsTest, AbortedRecordsEndAtTheirMarker) {
  records::BatchOptions open;
  open.producer_id = 5;
  open.transactional = true;
  open.leader_epoch = 3;
  add("a", open);
  add("b");
  open.base_offset = next++;
  append(records::end_transaction_batch(open, 7, {}));
  add("c", open);
  AbortedTransactions aborted(1);
  aborted[0].producer_id = 5;
  EXPECT_EQ(read(0, {.aborted = aborted}), "1b 3c ");
  EXPECT_EQ(position, (Position{4, 3}));
  EXPECT_EQ(read(0, {.aborted = aborted, .shows_aborted = true}), "0a! 1b 3c ");
}

TEST_F(FetchedRecordsTest, OldMessageFormatsAreReadAndVerified) {
  next = 10;
  add("ab");
  records::BatchOptions compressed;
  compressed.codec = records::Codec::kGzip;
  add("cde", compressed);
  add(std::string(40, 'f'));  // a conversion is at most as long as its batches, so it needs room
  const Buffer batches = bytes;
  for (const int magic : {0, 1}) {
    bytes = records::down_convert(batches, {.magic = static_cast<std::int8_t>(magic)}).value();
    EXPECT_EQ(read(11, {.end = 15}), "11b 12c 13d 14e ");
    EXPECT_EQ(read(13, {.end = 15}), "13d 14e ");
    bytes[17] ^= 8;
    EXPECT_TRUE(read(10).starts_with("Record batch for partition t-2 at offset 10 is invalid"));
  }
}

}  // namespace
}  // namespace barnabas::client
