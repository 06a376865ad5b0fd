#include "node/object_stores/folder_store.h"

#include <gmock/gmock.h>

#include "node/object_stores/tests/store_calls.h"
#include "storage/simulation/simulated_file_system.h"

namespace barnabas::node {
namespace {

using ::testing::StartsWith;

struct FolderStoreTest : ::testing::Test, StoreCalls {
  FolderStoreTest() {
    EXPECT_TRUE(storage::make_directories(files, "/store"));
    store = folder_store(files, "/store", "a/b-");
  }
  storage::SimulatedFileSystem files;
};

TEST_F(FolderStoreTest, ReadsRangesAndListsOnlyItsPrefix) {
  files.put("/store/a/other/x", {});
  EXPECT_EQ(put("t/0/x", std::string(3 << 20, 'x') + "end"), "ok");
  EXPECT_EQ(put("u/empty", ""), "ok");
  EXPECT_TRUE(files.content("/store/a/b-t/0/x"));
  EXPECT_EQ(get("t/0/x", (3 << 20) - 1), "xend");
  EXPECT_EQ(get("u/empty"), "");
  EXPECT_THAT(get("t/0/y"), StartsWith("missing"));
  EXPECT_EQ(list(), "t/0/x,u/empty");
  EXPECT_EQ(list("t/"), "t/0/x");
  EXPECT_EQ(list("v/"), "");
}

TEST_F(FolderStoreTest, APutIsWholeOrAbsentAfterACrashAtAnyStepAndRemoveLeavesNothing) {
  for (const auto loss : {storage::CrashLoss::kNothing, storage::CrashLoss::kAllUnsynced}) {
    bool is_done = false;
    for (unsigned step = 1; !is_done; ++step) {
      ASSERT_LT(step, 100U);
      files.stop_at(files.operations() + step);
      is_done = put("t/0/x", "content") == "ok";
      files.crash(loss);
      const bool is_there = is_done || !list().empty();
      EXPECT_THAT(get("t/0/x"), StartsWith(is_there ? "content" : "missing")) << step;
      EXPECT_EQ(remove("t/0/x"), "ok");
      files.crash(loss);
      EXPECT_TRUE(files.list("/store")->empty()) << step;
    }
  }
}

TEST_F(FolderStoreTest, TwoWritersOfAKeyDoNotMix) {
  EXPECT_TRUE(store->put("x", 1, [&](std::int64_t, std::span<std::uint8_t> into) {
    EXPECT_EQ(put("x", "second"), "ok");
    into[0] = '1';
    return storage::StoreResult<void>();
  }));
  EXPECT_EQ(get("x"), "1");
}

TEST_F(FolderStoreTest, AFailedSourceLeavesNothing) {
  EXPECT_EQ(put_unreadable("t/x"), "corrupt: the source");
  EXPECT_TRUE(files.list("/store")->empty());
}

TEST_F(FolderStoreTest, AVanishedRootIsUnavailable) {
  ASSERT_TRUE(files.remove_directory("/store"));
  for (const std::string& outcome : {put("x", "1"), get("x"), remove("x"), list()})
    EXPECT_THAT(outcome, ::testing::MatchesRegex("unavailable.*the folder is gone"));
}

TEST_F(FolderStoreTest, RefusesKeysThatLeaveTheFolderAndCallsAfterCancel) {
  EXPECT_THAT(get("t/../../../x"), StartsWith("unavailable"));
  store->cancel();
  for (const std::string& outcome : {put("x", "1"), get("x"), remove("x"), list()})
    EXPECT_THAT(outcome, StartsWith("unavailable"));
}

}  // namespace
}  // namespace barnabas::node
