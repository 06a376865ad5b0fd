#include "services/admin/tests/support.h"

namespace barnabas::admin {
namespace {

struct Lists : ApiTest {
  using Names = std::vector<std::string>;

  static std::string path(std::string_view rest) { return concat("/v3/clusters/cluster-1", rest); }
  // "t-100000", "t-100001", ...
  void make_topics(int count) {
    backend.all_topics.clear();
    for (int number = 0; number < count; ++number)
      backend.all_topics.push_back({concat("t-", 100'000 + number), "id"});
  }
  static Names names(const Json& list, const char* field = "topic_name") {
    Names found;
    for (const Json& item : list.at("data")) found.push_back(item.at(field));
    return found;
  }
  Json follow(const Json& page) {
    return get(page["metadata"]["next"].get<std::string>().substr(url("").size())).json();
  }
  std::vector<Json> all_pages(const std::string& first) {
    std::vector<Json> items;
    for (Json page = get(first).json();; page = follow(page)) {
      items.insert(items.end(), page.at("data").begin(), page.at("data").end());
      if (page["metadata"]["next"].is_null()) return items;
    }
  }
};

TEST_F(Lists, FilterIgnoresLetterCase) {
  EXPECT_EQ(names(get(path("/topics?filter=PAY")).json()), Names{"payments"});
  EXPECT_EQ(names(get(path("/topics?filter=nothing")).json()), Names{});
  EXPECT_EQ(names(get(path("/topics/-/configs?filter=orders")).json(), "name"),
            (Names{"retention.ms", "ssl.key"}));
  EXPECT_EQ(names(get(path("/topics/-/configs?filter=ssl")).json()).size(), 3u);
}

TEST_F(Lists, PagesOfEveryListHaveTheItemsOfTheWhole) {
  const std::map<std::string_view, std::string_view> values = {{"{cluster_id}", "cluster-1"},
                                                               {"{topic_name}", "orders"},
                                                               {"{consumer_group_id}", "group%2F1"},
                                                               {"{member_id}", "s-1"},
                                                               {"{assignments_type}", "active"}};
  for (const Route& route : router.routes()) {
    if (std::ranges::count(route.query, "page_size", &QueryParameter::name) == 0) continue;
    const bool is_share = route.path.contains("share-groups");
    std::string whole;
    for (std::string_view segment : split_path(route.path)) {
      if (values.contains(segment)) segment = values.at(segment);
      if (segment == "{group_id}") segment = is_share ? "shared" : "words";
      if (segment == "{consumer_id}") segment = is_share ? "m-1" : "consumer-1-uuid";
      whole += concat("/", segment.starts_with('{') ? "1" : segment);
    }
    if (get(whole).status == 501) continue;  // services/admin/operations needs a real cluster
    ASSERT_EQ(get(whole).status, 200) << whole;
    EXPECT_TRUE(std::ranges::is_permutation(all_pages(whole + "?page_size=1"), all_pages(whole))) << whole;
  }
}

TEST_F(Lists, NextPageIsNotShiftedByDeletions) {
  make_topics(25);
  const Json first = get(path("/topics?filter=t-10001&page_size=5")).json();
  EXPECT_EQ(names(first).back(), "t-100014");
  backend.all_topics.erase(backend.all_topics.begin(), backend.all_topics.begin() + 15);
  const Json second = follow(first);
  EXPECT_EQ(names(second), (Names{"t-100015", "t-100016", "t-100017", "t-100018", "t-100019"}));
  EXPECT_TRUE(second["metadata"]["next"].is_null());
}

TEST_F(Lists, PagesSortNumbersByValue) {
  for (std::int32_t number = 2; number < 12; ++number) backend.all_topics[1].partitions.push_back({number});
  EXPECT_EQ(all_pages(path("/topics/orders/partitions?page_size=5")),
            all_pages(path("/topics/orders/partitions")));
}

TEST_F(Lists, PagesOfConfigsCrossBatches) {
  make_topics(250);
  const auto whole = all_pages(path("/topics/-/configs"));
  EXPECT_EQ(whole.size(), 500u);
  EXPECT_EQ(all_pages(path("/topics/-/configs?page_size=200")), whole);
  EXPECT_EQ(all_pages(path("/topics/-/configs?page_size=333")), whole);
  EXPECT_EQ(all_pages(path("/topics/-/configs?filter=t-100249")).size(), 2u);
}

TEST_F(Lists, InvalidPagesAreRejected) {
  expect_error(get(path("/topics?page_size=0")), 400, 400,
               "'page_size' must be an integer from 1 to 2147483647.");
  expect_error(get(path("/topics?page_token=orders")), 400, 400,
               "'page_token' must come from the 'next' link of a list.");
}

TEST_F(Lists, LongListIsChunkedAndKeepsTheConnection) {
  EXPECT_TRUE(get(path("/topics")).headers.contains("content-length"));
  make_topics(300);
  HttpClient client(port());
  const Reply reply = client.ask("GET", path("/topics"));
  EXPECT_EQ(reply.headers.at("transfer-encoding"), "chunked");
  EXPECT_EQ(names(reply.json()).size(), 300u);
  EXPECT_EQ(client.ask("HEAD", path("/topics")).status, 200);
  EXPECT_EQ(client.ask("GET", "/livez").json()["alive"], true);
}

TEST_F(Lists, Http10GetsNoChunks) {
  make_topics(300);
  HttpClient client(port());
  client.send(
      concat("GET ", path("/topics"), " HTTP/1.0\r\nHost: localhost\r\nConnection: keep-alive\r\n\r\n"));
  EXPECT_EQ(client.read(true).headers.at("connection"), "close");
  EXPECT_EQ(names(Json::parse(client.read_rest())).size(), 300u);
}

TEST_F(Lists, FailureInTheMiddleCutsTheResponse) {
  make_topics(150);
  backend.all_topics.push_back({"absent", "id"});
  const Reply reply = get(path("/topics/-/configs"));
  EXPECT_TRUE(reply.is_cut);
  EXPECT_TRUE(reply.json().is_discarded());
  EXPECT_EQ(Json::parse(reply.body.substr(reply.body.rfind('\n')))["error_code"], 40403);
}

TEST_F(Lists, ClientThatDoesNotReadStopsTheList) {
  constexpr std::size_t kTopics = 50'000;  // 50 MB, far more than the sockets hold
  make_topics(kTopics);
  HttpClient unread(port());
  unread.send(concat("GET ", path("/topics/-/configs"), " HTTP/1.1\r\nHost: localhost\r\n\r\n"));
  ASSERT_EQ(unread.read(true).status, 200);
  for (std::size_t before = 0; std::exchange(before, backend.described) != backend.described;)
    for (int round = 0; round < 20; ++round) ASSERT_EQ(get("/livez").status, 200);
  EXPECT_LT(backend.described, kTopics / 2);
}

}  // namespace
}  // namespace barnabas::admin
