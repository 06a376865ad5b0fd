// The parts of the admin API that need no cluster. node/tests has the tests of routes.
#include <gtest/gtest.h>

#include <latch>

#include "services/admin/cluster/write_id.h"
#include "services/admin/list.h"
#include "services/admin/time_text.h"
#include "services/admin/workers.h"

namespace barnabas::services {
namespace {

TEST(Times, AreParsedAndFormatted) {
  EXPECT_EQ(format_time(0), "1970-01-01T00:00:00.000Z");
  EXPECT_EQ(format_time(-1), "1969-12-31T23:59:59.999Z");
  for (const std::int64_t ms : {std::int64_t{0}, std::int64_t{1'700'000'000'123}, std::int64_t{-86'400'001}})
    EXPECT_EQ(parse_time(format_time(ms)), ms);
  EXPECT_EQ(parse_time("2024-02-29T00:00:00Z"), 1'709'164'800'000);
  for (const char* bad : {"", "2023-02-29T00:00:00Z", "2024-02-29", "2024-02-29T00:00:00",
                          "2024-02-29T24:00:00Z", "2024-02-29T00:00:00Zx", "2024-02-29T00:00:00+1:00"})
    EXPECT_EQ(parse_time(bad), std::nullopt) << bad;
}

TEST(WriteIds, AreParsedAsTheyWereWritten) {
  using cluster::WriteId;
  for (const WriteId& id : {WriteId{}, WriteId{{7, 2}, 9, UINT64_MAX, {1, 3}, {{0, {5, 4}}, {2, {0, 0}}}}})
    EXPECT_EQ(WriteId::parse(id.to_string()), id);
  for (const char* bad : {"", "1_2_3", "1_2_3_x", "1_2_-3_4", "1_40000_3_4", "1_2_3_4.0_1", "1_2_3_4.0_1_2"})
    EXPECT_FALSE(WriteId::parse(bad)) << bad;
}

TEST(JsonText, ChecksUtf8AndNestingDepth) {
  EXPECT_TRUE(is_utf8("plain, \xc3\xbc, \xe2\x82\xac, \xf0\x9f\x98\x80"));
  for (const char* bad :
       {"\xff", "\xc3", "\xc0\x80", "\xe0\x80\x80", "\xed\xa0\x80", "\xf5\x80\x80\x80", "\x80"})
    EXPECT_FALSE(is_utf8(bad));
  EXPECT_TRUE(parse_json(std::string(64, '[') + std::string(64, ']')).has_value());
  EXPECT_FALSE(parse_json(std::string(65, '[') + std::string(65, ']')).has_value());
  EXPECT_FALSE(parse_json("1 2").has_value());
  EXPECT_FALSE(parse_json("\"open").has_value());
  EXPECT_EQ(*parse_json(R"( "a \" } b" )"), "a \" } b");
  EXPECT_EQ(parse_json_stream("1 \"a\"{}[]null")->size(), 5u);
}

TEST(ListResponses, ReadABatchOnlyWhenItIsDueAndEndWithItsFailure) {
  ListBatch first =
      list_batch(std::vector<std::int64_t>{1}, std::identity(), [](std::int64_t item) { return Json(item); });
  first.is_last = false;
  int reads = 0;
  const Response response =
      list_response(std::make_shared<const Request>(), {{"kind", "Numbers"}}, first, [&reads](auto done) {
        ++reads;
        done(unexpected(ClusterError(ClusterError::Kind::kRetriable, "No leader.")));
      });
  EXPECT_EQ(response.body, R"({"kind":"Numbers","data":[1)");
  EXPECT_EQ(reads, 0);
  BodyPart last;
  response.more([&last](BodyPart part) { last = std::move(part); });
  EXPECT_EQ(last.then, BodyPart::Then::kAbort);
  EXPECT_EQ(Json::parse(last.bytes)["error_code"], 50003);
}

TEST(Workers, RunOnlySoManyTasksAtATime) {
  std::latch begun(Workers::kPlaces), released(1);
  std::promise<void> last;
  Workers workers;
  for (std::size_t count = 0; count < Workers::kPlaces; ++count)
    workers.run([&] {
      begun.count_down();
      released.wait();
    });
  workers.run([&] { last.set_value(); });
  begun.wait();
  const std::future<void> has_run = last.get_future();
  EXPECT_EQ(has_run.wait_for(std::chrono::milliseconds(50)), std::future_status::timeout);
  released.count_down();
  has_run.wait();
}

bool keeps_place_right_after_the_end_of_another_task() {
  std::latch begun(Workers::kPlaces), released(1);
  std::atomic<bool> has_run = false;
  Workers workers;
  for (std::size_t count = 1; count < Workers::kPlaces; ++count)
    workers.run([&] {
      begun.count_down();
      released.wait();
    });
  workers.run([] {});
  workers.run([&] {  // begins when the empty task has ended
    Workers::note_stall();
    begun.count_down();
    released.wait();
  });
  workers.run([&] { has_run = true; });
  begun.wait();
  std::this_thread::sleep_for(std::chrono::milliseconds(50));
  const bool has_kept = !has_run;
  released.count_down();
  return has_kept;
}

TEST(Workers, AStalledTaskKeepsItsPlaceWhileOthersEnd) {
  // On a busy machine, a thread can start so late that it sees a standstill.
  for (int attempt = 1; !keeps_place_right_after_the_end_of_another_task(); ++attempt) ASSERT_LT(attempt, 20);
}

// Answers only when it is destroyed.
struct FrozenBroker final : client::Sender {
  void send(client::Target, std::unique_ptr<client::Call> call) override {
    const MutexLock lock(mutex);
    calls.push_back(std::move(call));
  }
  void after(std::chrono::milliseconds, client::Callback<void>) override {}

  Mutex mutex;
  std::vector<std::unique_ptr<client::Call>> calls;
};

TEST(Workers, TasksThatWaitForAFrozenBrokerHoldUpNoOthers) {
  FrozenBroker broker;
  std::promise<void> last;
  Workers workers;
  for (std::size_t count = 0; count < 5 * Workers::kPlaces; ++count)
    workers.run([&broker] {
      Requester requester(broker, std::chrono::seconds(30));
      requester.tell_stalls(Workers::note_stall);
      EXPECT_EQ(requester.call(client::find_brokers()).error().kind, client::Error::Kind::kStopped);
    });
  workers.run([&] { last.set_value(); });
  EXPECT_EQ(last.get_future().wait_for(std::chrono::seconds(10)), std::future_status::ready);
  for (std::size_t ended = 0; ended < 5 * Workers::kPlaces; std::this_thread::yield()) {
    const MutexLock lock(broker.mutex);
    ended += std::exchange(broker.calls, {}).size();
  }
}

}  // namespace
}  // namespace barnabas::services
