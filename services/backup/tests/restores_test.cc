#include "services/backup/restores.h"

#include <gtest/gtest.h>

#include <atomic>
#include <future>
#include <thread>

#include "common/strings/text.h"

namespace barnabas::services {
namespace {

// A restore prints `lines` lines, and then waits for release(). That of the topic "broken" has a problem.
struct HeldBackup final : Backup {
  Result<BackupHistory, std::string> history(std::optional<std::int64_t>) override { return {}; }
  std::vector<std::string> restore(const RestoreRequest& request, const Print& print) override {
    ++calls;
    for (std::size_t line = 0; line < lines; ++line) print(concat("line ", line));
    if (request.topic.starts_with("held")) released.wait();
    return request.topic == "broken" ? std::vector<std::string>{"It is lost."} : std::vector<std::string>();
  }

  std::size_t lines = 1;
  std::atomic<int> calls = 0;
  std::promise<void> release;
  const std::shared_future<void> released = release.get_future().share();
};

struct RunningRestores : testing::Test {
  ~RunningRestores() override { backup->release.set_value(); }

  std::int64_t start(const RestoreRequest& request) { return restores.start(request).value().id; }
  Restores::Restore await(std::int64_t id, bool (*is_so)(const Restores::Restore&)) {
    while (!is_so(restores.find(id).value())) std::this_thread::yield();
    return restores.find(id).value();
  }
  Restores::Restore finish(const RestoreRequest& request) {
    return await(start(request), [](const auto& one) { return one.ended_ms.has_value(); });
  }

  const std::shared_ptr<HeldBackup> backup = std::make_shared<HeldBackup>();
  Restores restores{backup};
};

TEST_F(RunningRestores, ShowTheirLinesBeforeTheyEnd) {
  const auto restore = await(start({"held", "held"}), [](const auto& one) { return !one.lines.empty(); });
  EXPECT_EQ(restore.lines.front(), "line 0");
  EXPECT_FALSE(restore.ended_ms);
}

TEST_F(RunningRestores, ARepeatedRequestStartsNoSecondOne) {
  const std::int64_t id = start({"held", "copy", 5});
  EXPECT_EQ(start({"held", "copy", 5}), id);
  await(id, [](const auto& one) { return !one.lines.empty(); });
  EXPECT_EQ(backup->calls, 1);
  EXPECT_EQ(restores.all().size(), 1u);
}

TEST_F(RunningRestores, AnEndedOneCanBeRepeated) {
  const auto first = finish({"broken", "broken"});
  EXPECT_EQ(first.problems, std::vector<std::string>{"It is lost."});
  EXPECT_NE(finish({"broken", "broken"}).id, first.id);
}

TEST_F(RunningRestores, OnlyOneWritesToAName) {
  start({"held", "copy", 5});
  const auto second = restores.start({"held", "copy", 6});
  ASSERT_FALSE(second);
  EXPECT_TRUE(second.error().message.starts_with("Another restore into copy"));
  EXPECT_TRUE(restores.start({"held", "copy", 6, true}));
}

TEST_F(RunningRestores, AreLimited) {
  for (std::size_t count = 0; count < Restores::kMaxRunning; ++count) start({"held", concat("copy-", count)});
  const auto further = restores.start({"held", "further"});
  ASSERT_FALSE(further);
  EXPECT_EQ(further.error().kind, ClusterError::Kind::kRetriable);
}

TEST_F(RunningRestores, OldPreviewsAreForgottenFirstAndRunningOnesNever) {
  const std::int64_t running = start({"held", "held", {}, true}), real = finish({"a", "a"}).id;
  for (std::size_t count = 0; count < Restores::kMaxKept; ++count) finish({"b", "b", {}, true});
  EXPECT_TRUE(restores.find(real));
  for (std::size_t count = 0; count < Restores::kMaxKept; ++count) finish({"b", "b"});
  EXPECT_FALSE(restores.find(real));
  EXPECT_TRUE(restores.find(running));
  EXPECT_EQ(restores.all().size(), Restores::kMaxKept);
}

TEST_F(RunningRestores, KeepTheirLastLines) {
  backup->lines = Restores::kMaxLines + 3;
  const auto restore = finish({"a", "a", {}, true});
  EXPECT_EQ(restore.omitted_lines, 3);
  EXPECT_EQ(restore.lines.size(), Restores::kMaxLines);
  EXPECT_EQ(restore.lines.front(), "line 3");
}

}  // namespace
}  // namespace barnabas::services
