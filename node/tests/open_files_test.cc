#include "node/open_files.h"

#include <sys/resource.h>

namespace barnabas::node {
namespace {

TEST(OpenFiles, LogsAndResponsesGetHalfOfALowLimit) {
  EXPECT_EQ(share_open_files(1024).logs, 256u);
  EXPECT_EQ(share_open_files(1024).http, 128u);
  EXPECT_EQ(share_open_files(1024).responses, 128u);
  EXPECT_EQ(share_open_files(1024).connections, 384);
  EXPECT_EQ(share_open_files(1'000'000).logs, 8000u);
  EXPECT_EQ(share_open_files(1'000'000).responses, 31'250u);
  EXPECT_EQ(share_open_files(1'000'000).connections, 957'250);
  EXPECT_GT(share_open_files(20'000).connections, 10'000);
  EXPECT_GT(share_open_files(0).connections, 1'000'000'000);
}

TEST(OpenFiles, SoftLimitIsRaisedToTheHardOne) {
  rlimit before{}, after{};
  ASSERT_EQ(::getrlimit(RLIMIT_NOFILE, &before), 0);
  const rlimit low{before.rlim_cur / 2, before.rlim_max};
  ASSERT_EQ(::setrlimit(RLIMIT_NOFILE, &low), 0);
  raise_open_files_limit();
  ASSERT_EQ(::getrlimit(RLIMIT_NOFILE, &after), 0);
  EXPECT_EQ(after.rlim_cur, before.rlim_max);
  EXPECT_EQ(::setrlimit(RLIMIT_NOFILE, &before), 0);
}

}  // namespace
}  // namespace barnabas::node
