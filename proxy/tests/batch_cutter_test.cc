#include "proxy/encryption/batch_cutter.h"

#include <gtest/gtest.h>

#include "proxy/encryption/batch_search.h"
#include "records/batch_builder.h"

namespace barnabas::proxy {
namespace {

TEST(BatchCutterTest, PiecesFitAndContinueTheSequencesAcrossTheirWrap) {
  records::BatchOptions options;
  options.producer_id = 7;
  options.base_sequence = INT32_MAX - 3;
  options.transactional = true;
  records::BatchBuilder builder(options);
  const Buffer value(200);
  for (int index = 0; index < 10; ++index) builder.add(1000 + index, std::nullopt, ByteView(value));
  BatchCutter cutter(Payload::own(builder.build()), 1000);
  for (const std::int32_t first : {0, 4, 8, 5}) {
    const Buffer bytes = cutter.cut(first);
    const records::BatchView piece(bytes);
    EXPECT_LE(bytes.size(), 1000u);
    EXPECT_EQ(piece.count(), first == 8 ? 2 : 4);
    EXPECT_EQ(piece.base_sequence(), first == 0 ? INT32_MAX - 3 : first - 4);
    EXPECT_EQ(piece.base_timestamp(), 1000 + first);
    EXPECT_EQ(piece.producer_id(), 7);
    EXPECT_TRUE(piece.is_transactional());
  }
}

TEST(BatchCutterTest, EachMarkedPieceButTheLastHasAMarkAsItsCount) {
  records::BatchBuilder builder{records::BatchOptions()};
  for (int index = 0; index < 300; ++index) {
    const Buffer value(static_cast<std::size_t>(index * 37 % 200));
    builder.add(index % 3 == 1 ? INT64_MAX / 2 : 0, std::nullopt, ByteView(value));
  }
  const Payload batch = Payload::own(builder.build());
  const records::BatchView whole(batch.contiguous());
  EXPECT_FALSE(BatchCutter::allows_marks(whole, 900));
  for (std::size_t limit = 1400; limit < 40'000; limit += 317) {
    ASSERT_TRUE(BatchCutter::allows_marks(whole, limit));
    BatchCutter cutter(batch, limit, /*marks=*/true);
    for (std::int32_t first = 0; first < 300;) {
      const Buffer bytes = cutter.cut(first);
      const std::int32_t count = records::BatchView(bytes).count();
      first += count;
      EXPECT_LE(bytes.size(), limit);
      EXPECT_TRUE(first == 300 || BatchCutter::is_mark(count)) << limit;
    }
  }
}

TEST(StoredRecordsTest, HaveNoOffsetAfterAnotherWriterCameBetween) {
  StoredRecords stored;
  stored.add({3, 10});
  stored.add({2, 13});
  EXPECT_EQ(stored.offset, 10);
  stored.add({2, 16});
  stored.add({2, 18});
  EXPECT_EQ(stored.offset, -1);
  EXPECT_EQ(stored.count, 9);
}

TEST(BatchSearchTest, AStoppingProxyLetsTheProducerTryAgain) {
  struct Stopped : client::Sender {
    void send(client::Target, std::unique_ptr<client::Call> call) override {
      call->fail({client::Error::Kind::kStopped, ""});
    }
    void after(std::chrono::milliseconds, client::Callback<void>) override {}
  } sender;
  SearchOutcome outcome;
  search_batch(sender, {}, [&](SearchOutcome found) { outcome = found; });
  ASSERT_FALSE(outcome);
  EXPECT_EQ(outcome.error(), SearchFailure::kTemporary);
}

}  // namespace
}  // namespace barnabas::proxy
