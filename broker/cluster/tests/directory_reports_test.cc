#include "broker/cluster/directory_reports.h"

#include <gtest/gtest.h>

#include "common/strings/text.h"
#include "controller/image/topic_image.h"

namespace barnabas::broker {
namespace {

class JoinedReports : public ::testing::Test {
 protected:
  static constexpr std::uint8_t kLost = 2;

  void report(std::int32_t partition, std::uint8_t directory, std::int64_t epoch = 5) {
    reports->report(1, epoch, {{Uuid::reserved(100), partition, Uuid::reserved(directory)}},
                    [this](const controller::ApiError& error) { results += error.ok() ? '+' : '-'; });
  }
  void answer(protocol::ErrorCode code = protocol::ErrorCode::kNone) {
    std::exchange(pending, nullptr)(controller::ApiError(code));
  }

  std::vector<std::string> sent;  // the epoch, then partition=directory
  std::string results;
  DirectoryReports::Done pending;
  std::shared_ptr<DirectoryReports> reports = std::make_shared<DirectoryReports>(
      [this](std::int32_t, std::int64_t epoch, const DirectoryReports::Replicas& replicas,
             DirectoryReports::Done done) {
        EXPECT_FALSE(pending);
        pending = std::move(done);
        std::string& text = sent.emplace_back(concat(epoch));
        for (const auto& one : replicas)
          text += concat(" ", one.partition, "=", int{one.directory.bytes[15]});
      });
};

TEST_F(JoinedReports, WaitForTheRequestUnderWayAndShareTheNext) {
  report(0, 7);
  report(1, 7);
  report(2, 7);
  report(1, 8);
  answer();
  EXPECT_EQ(results, "+");
  answer(protocol::ErrorCode::kRequestTimedOut);
  report(3, 7);
  answer();
  EXPECT_EQ(results, "+---+");
  EXPECT_EQ(sent, (std::vector<std::string>{"5 0=7", "5 1=8 2=7", "5 3=7"}));
}

TEST_F(JoinedReports, KeepALossAndTheirBrokerEpochs) {
  ASSERT_EQ(Uuid::reserved(kLost), controller::kDirectoryLost);
  report(0, 7);
  report(1, kLost);
  report(1, kLost);
  report(1, 7);
  report(2, 7, 6);
  while (pending) answer();
  EXPECT_EQ(sent, (std::vector<std::string>{"5 0=7", "5 1=2", "5 1=7", "6 2=7"}));
}

TEST_F(JoinedReports, HaveALimit) {
  for (std::int32_t partition = 0; partition < 5'000; ++partition) report(partition, 7);
  while (pending) answer();
  EXPECT_EQ(sent.size(), 4u);
  EXPECT_EQ(results, std::string(5'000, '+'));
}

}  // namespace
}  // namespace barnabas::broker
