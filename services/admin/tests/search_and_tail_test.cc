#include <deque>

#include "common/mutex.h"
#include "records/batch_builder.h"
#include "services/admin/cluster/paging/record_reader.h"
#include "services/admin/cluster/thread_share.h"
#include "services/admin/tests/support.h"

namespace barnabas::admin {
namespace {

// A partition of one compressed batch.
class BatchLog final : public cluster::ReadableLog {
 public:
  BatchLog(std::vector<std::string> values, std::int64_t start) : values_(std::move(values)), start_(start) {}

  std::int64_t start_offset() const override { return start_; }
  std::int64_t last_stable_offset() const override { return std::ssize(values_); }
  Result<Part, BackendError> read(std::int64_t, std::int64_t) const override {
    records::BatchOptions options;
    options.codec = records::Codec::kZstd;
    records::BatchBuilder builder(options);
    for (const std::string& value : values_) builder.add(1, std::nullopt, as_bytes(value));
    return Part{builder.build(), {}};
  }
  Result<std::optional<std::int64_t>, BackendError> offset_at(std::int64_t) const override { return start_; }

 private:
  const std::vector<std::string> values_;
  const std::int64_t start_;
};

// The backend reads a topic that the test changes.
struct ChangingTopic : ApiTest {
  using Values = std::vector<std::string>;
  struct State {
    std::vector<Values> partitions = {{"a0", "b1"}, {"a2"}};
    std::int64_t start = 0;  // of partition 0
    std::optional<BackendError> error;
  };

  ChangingTopic() : ApiTest({.tails_max = 2}) {
    backend.read = [this](const RecordQuery& query) -> Result<RecordPage, BackendError> {
      const MutexLock lock(mutex);
      if (state.error) return unexpected(*state.error);
      std::vector<cluster::ReadablePartition> logs;
      for (const Values& values : state.partitions)
        logs.push_back({static_cast<std::int32_t>(logs.size()),
                        std::make_unique<BatchLog>(values, logs.empty() ? state.start : 0)});
      return query.search ? cluster::search_page(logs, query) : cluster::read_page(logs, query);
    };
  }
  ~ChangingTopic() override { server->stop(); }

  void change(const std::function<void()>& how) {
    const MutexLock lock(mutex);
    how();
  }
  static Values values_of(const Json& page) {
    Values found;
    for (const Json& record : page.at("data")) found.push_back(record.at("value"));
    return found;
  }

  Mutex mutex;
  State state;
};

TEST(RecordFilters, LookOnlyInTheChosenParts) {
  const Record record{.key = bytes("Key"),
                      .value = Buffer{0, 255, 1},
                      .headers = {{"name", bytes("trace")}, {"null", std::nullopt}}};
  for (const char* text : {"", "Ke", "\xff\x01", "nam", "race"})
    EXPECT_TRUE(RecordFilter{text}.matches(record)) << text;
  EXPECT_FALSE(RecordFilter{"kEY"}.matches(record));
  EXPECT_TRUE((RecordFilter{.text = "kEY", .ignore_case = true}.matches(record)));
  EXPECT_FALSE((RecordFilter{.text = "Key", .in_key = false}.matches(record)));
  EXPECT_FALSE((RecordFilter{.text = "\xff", .in_value = false}.matches(record)));
  EXPECT_FALSE((RecordFilter{.text = "trace", .in_headers = false}.matches(record)));
  EXPECT_FALSE(RecordFilter{"x"}.matches({}));
}

struct Search : ChangingTopic {
  Reply search(std::string_view query) { return get(concat("/barnabas/v1/topics/t/records/search?", query)); }
};

TEST_F(Search, ContinuesAtItsCursorAndShowsProgress) {
  Json page = search("text=a&limit=1").json();
  EXPECT_EQ(values_of(page), Values{"a0"});
  EXPECT_EQ(page["searched_offsets"], 1);
  EXPECT_EQ(page["total_offsets"], 3);
  EXPECT_EQ(page["metadata"]["next"], url("/barnabas/v1/topics/t/records/search?cursor=0-1&text=a&limit=1"));
  page = search("cursor=0-1&text=a&limit=1").json();
  EXPECT_EQ(values_of(page), Values{"a2"});
  EXPECT_EQ(page["searched_offsets"], 3);
  EXPECT_TRUE(page["cursor"].is_null() && page["metadata"]["next"].is_null());
}

TEST_F(Search, CountsDecompressedBytes) {
  change([&] { state.partitions[0] = Values(100, std::string(1000, 'x')); });
  const Json page = search("text=a&scan_bytes=10000").json();
  EXPECT_EQ(values_of(page), Values{});
  EXPECT_EQ(page["cursor"], "0-10");
  EXPECT_EQ(search("text=a&scan_bytes=1&cursor=0-10").json()["cursor"], "0-11") << "every request advances";
}

TEST_F(Search, BoundsTheNumberOfPartitions) {
  change([&] { state.partitions.assign(10, {"x"}); });
  EXPECT_EQ(search("text=a&scan_bytes=131072").json()["cursor"], "2-0");
}

TEST_F(Search, RejectsInvalidParameters) {
  for (const char* query :
       {"in=body", "in=", "cursor=3", "cursor=0--1", "scan_bytes=0", "end_time=soon", "tail=1"})
    EXPECT_EQ(search(query).status, 400) << query;
  EXPECT_EQ(search("text=" + std::string(1025, 'x')).status, 400);
}

struct Tails : ChangingTopic {
  struct Event {
    std::string id, name;
    Json data;
  };

  std::unique_ptr<HttpClient> open(std::string_view query = "", std::string_view last_id = "",
                                   int status = 200) {
    auto client = std::make_unique<HttpClient>(port());
    EXPECT_EQ(ask_for_tail(*client, query, last_id), status);
    return client;
  }
  static int ask_for_tail(HttpClient& client, std::string_view query = "", std::string_view last_id = "") {
    client.send(concat("GET /barnabas/v1/topics/t/records/live?", query, " HTTP/1.1\r\nHost: localhost\r\n",
                       last_id.empty() ? "" : concat("Last-Event-ID: ", last_id, "\r\n"), "\r\n"));
    return client.read(true).status;
  }
  static Event next(HttpClient& client) {
    Event event;
    for (const std::string& line : split(client.read_chunk().value_or(""), '\n')) {
      if (line.starts_with("id: ")) event.id = line.substr(4);
      if (line.starts_with("event: ")) event.name = line.substr(7);
      if (line.starts_with("data: ")) event.data = Json::parse(line.substr(6));
    }
    return event;
  }
};

TEST_F(Tails, BeginAtTheEndAndFollowNewPartitions) {
  const auto tail = open();
  Event event = next(*tail);
  EXPECT_EQ(event.id, "2,1");
  EXPECT_EQ(event.data, Json::parse(R"({"lag":0,"deleted_offsets":0,"data":[]})"));
  change([&] {
    state.partitions[1].push_back("line\n\nbreak");
    state.partitions.push_back({"new"});
  });
  event = next(*tail);
  EXPECT_EQ(event.name, "records");
  EXPECT_EQ(event.id, "2,2,1");
  EXPECT_EQ(values_of(event.data), (Values{"line\n\nbreak", "new"}));
}

TEST_F(Tails, LastEventIdReplacesTheStart) {
  EXPECT_EQ(values_of(next(*open("tail=3", "1,1")).data), Values{"b1"});
  open("", "one", 400);
  open("", "9,9", 400);
}

TEST_F(Tails, ReportLagAndDeletedRecords) {
  change([&] {
    state.partitions[0].resize(1510, "x");
    state.start = 10;
  });
  const auto tail = open("offsets=4,1&text=none");
  EXPECT_EQ(next(*tail).data, Json::parse(R"({"lag":500,"deleted_offsets":6,"data":[]})"));
  EXPECT_EQ(next(*tail).data, Json::parse(R"({"lag":0,"deleted_offsets":0,"data":[]})"));
}

TEST_F(Tails, WaitForALeaderAndEndWithTheTopic) {
  change([&] { state.error = {BackendError::Kind::kRetriable, "No leader."}; });
  open("", "", 503);
  const auto tail = open("", "1,1");
  Event event = next(*tail);
  EXPECT_EQ(event.name + " " + event.id, "waiting 1,1");
  change([&] { state.error.reset(); });
  EXPECT_EQ(values_of(next(*tail).data), Values{"b1"});
  change([&] { state.error = FakeBackend::unknown_topic().error(); });
  event = next(*tail);
  EXPECT_EQ(event.name, "failure");
  EXPECT_EQ(event.data["error_code"], 40403);
  EXPECT_EQ(tail->read_chunk(), "");
}

TEST_F(Tails, AreLimitedAndFreedWhenTheClientLeaves) {
  auto first = open(), second = open();
  open("", "", 503);
  first.reset();
  for (int attempt = 0;; ++attempt) {
    HttpClient client(port());
    if (ask_for_tail(client) == 200) break;
    ASSERT_LT(attempt, 100);
  }
  next(*second);
  server->stop();
  EXPECT_EQ(second->read_chunk(), std::nullopt);
}

TEST(ThreadShares, RunAllTasksOnTheirThreads) {
  std::deque<Task> threads;
  const auto share =
      std::make_shared<cluster::ThreadShare>([&](Task task) { threads.push_back(std::move(task)); }, 2);
  std::string order;
  for (const char letter : {'a', 'b', 'c'}) share->run([&order, letter] { order += letter; });
  ASSERT_EQ(threads.size(), 2u);
  for (Task& thread : threads) thread();
  EXPECT_EQ(order, "abc");
  share->run([] {});
  EXPECT_EQ(threads.size(), 3u);
}

}  // namespace
}  // namespace barnabas::admin
