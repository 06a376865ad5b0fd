#include "controller/log/history_file.h"

#include <gtest/gtest.h>

#include "records/batch_builder.h"
#include "storage/simulation/simulated_file_system.h"

namespace barnabas::controller {
namespace {

Buffer batch_at_seven(std::string_view value) {
  records::BatchOptions options;
  options.base_offset = 7;
  options.leader_epoch = 2;
  records::BatchBuilder builder(options);
  builder.add(1, std::nullopt, as_bytes(value));
  return builder.build();
}

TEST(HistoryMark, NeedsTheSameBatchOrALaterSnapshot) {
  FetchedMetadata answer;
  answer.records = batch_at_seven("ours");
  const HistoryMark mark = HistoryMark::of(records::BatchView(answer.records));
  EXPECT_FALSE(mark.is_missing_in(answer));
  answer.records = batch_at_seven("theirs");
  EXPECT_TRUE(mark.is_missing_in(answer));
  answer.records.clear();
  EXPECT_TRUE(mark.is_missing_in(answer));
  answer.snapshot = {8, 2};
  EXPECT_FALSE(mark.is_missing_in(answer));
  for (const OffsetAndEpoch earlier : {OffsetAndEpoch{6, 2}, OffsetAndEpoch{100, 1}}) {
    answer.snapshot = earlier;
    EXPECT_TRUE(mark.is_missing_in(answer));
  }
}

TEST(HistoryFile, KeepsTheNewestMarkAlsoOnAFullDisk) {
  storage::SimulatedFileSystem files(1);
  ASSERT_TRUE(files.make_directory("/data"));
  HistoryFile file(files, "/data", true);
  file.note({7, 2, 4'000'000'000});
  files.set_capacity(std::ssize(*files.content("/data/barnabas.history")));
  file.note({1'000, 3, 5});
  file.note({8, 2, 6});
  const HistoryFile next(files, "/data", true);
  EXPECT_EQ(next.mark().offset, 1'000);
  EXPECT_EQ(next.mark().crc, 5u);
  EXPECT_FALSE(next.was_copied());
}

TEST(HistoryFile, NoticesACopyAndIgnoresDamage) {
  storage::SimulatedFileSystem files(1);
  files.put("/data/barnabas.history", as_bytes("1 7 2 5 12345\n"));
  EXPECT_TRUE(HistoryFile(files, "/data", false).was_copied());
  for (const std::string_view damaged : {"", "1 7", "2 7 2 5 0", "1 x 2 5 0"}) {
    files.put("/data/barnabas.history", as_bytes(damaged));
    EXPECT_FALSE(HistoryFile(files, "/data", false).mark().is_set()) << damaged;
  }
}

}  // namespace
}  // namespace barnabas::controller
