#include <gtest/gtest.h>

#include <atomic>
#include <chrono>
#include <future>
#include <optional>

#include "client/tests/support.h"
#include "client/tests/zookeeper_server.h"
#include "client/zookeeper/nodes.h"

namespace barnabas::client::zookeeper {
namespace {

using Kind = Error::Kind;
using Lifetime = Client::Lifetime;

class ZooKeeperClient : public ::testing::Test {
 protected:
  ~ZooKeeperClient() override {
    if (client) close();
  }

  void open(const std::string& connect) {
    ClientOptions options;
    options.ensemble = *parse_ensemble(connect);
    options.backoff = {std::chrono::milliseconds(1), std::chrono::milliseconds(10)};
    options.on_connected = [this](bool is_new) { ++(is_new ? sessions : reconnections); };
    options.on_change = [this](const std::string& path) { changed.set_value(path); };
    client = Client::open(threads, threads.shared_loop(0), std::move(options));
    nodes.emplace(client);
  }
  void close() {
    std::promise<void> closed;
    client->close([&closed] { closed.set_value(); });
    closed.get_future().wait();
    client.reset();
  }
  Kind failure(const Result<void, Error>& result) const {
    EXPECT_FALSE(result);
    return result ? Kind::kRefused : result.error().kind;
  }
  bool connected() {
    return wait_until([this] { return sessions > 0; });
  }

  network::IoThreads threads{{.threads = 1}};
  std::shared_ptr<Client> client;
  std::optional<Nodes> nodes;
  std::atomic<int> sessions = 0;
  std::atomic<int> reconnections = 0;
  std::promise<std::string> changed;
};

TEST_F(ZooKeeperClient, ChangesNodesBelowItsRoot) {
  TestServer server;
  open(server.address() + "/stacks/one");
  ASSERT_TRUE(connected());
  EXPECT_TRUE(nodes->create("/a", "1", Lifetime::kPersistent));
  EXPECT_EQ(failure(nodes->create("/a", "2", Lifetime::kPersistent)), Kind::kNodeExists);
  EXPECT_EQ(failure(nodes->create("/b/c", "", Lifetime::kPersistent)), Kind::kNoNode);
  EXPECT_TRUE(nodes->create("/a/b", "", Lifetime::kEphemeral));
  EXPECT_TRUE(nodes->set("/a", "3", 0));
  EXPECT_EQ(failure(nodes->set("/a", "4", 0)), Kind::kBadVersion);
  const auto node = nodes->get("/a", false);
  ASSERT_TRUE(node);
  EXPECT_EQ(node->data, "3");
  EXPECT_EQ(node->version, 1);
  EXPECT_EQ(node->owner, 0);
  EXPECT_EQ(nodes->children("/a"), std::vector<std::string>{"b"});
  EXPECT_EQ(failure(nodes->remove("/a", -1)), Kind::kNotEmpty);
  EXPECT_TRUE(nodes->remove("/a/b", -1));
  EXPECT_EQ(nodes->exists("/a"), true);
  EXPECT_TRUE(nodes->remove("/a", -1));
  EXPECT_EQ(nodes->exists("/a"), false);
  EXPECT_TRUE(server.nodes().contains("/stacks/one"));
}

TEST_F(ZooKeeperClient, ReportsChangesOfWatchedNodes) {
  TestServer server;
  open(server.address() + "/root");
  ASSERT_TRUE(connected());
  ASSERT_TRUE(nodes->create("/a", "1", Lifetime::kPersistent));
  ASSERT_TRUE(nodes->get("/a", true));
  ASSERT_TRUE(nodes->set("/a", "2", -1));
  EXPECT_EQ(changed.get_future().get(), "/a");
}

TEST_F(ZooKeeperClient, KeepsItsSessionOnAnotherConnection) {
  TestServer server;
  open(server.address());
  ASSERT_TRUE(connected());
  ASSERT_TRUE(nodes->create("/mine", "", Lifetime::kEphemeral));
  server.drop_connections();
  ASSERT_TRUE(wait_until([this] { return reconnections == 1; }));
  EXPECT_EQ(sessions, 1);
  EXPECT_EQ(nodes->exists("/mine"), true);
  close();
  EXPECT_FALSE(server.nodes().contains("/mine"));
}

TEST_F(ZooKeeperClient, BeginsANewSessionAfterAnExpiredOne) {
  TestServer server;
  open(server.address());
  ASSERT_TRUE(connected());
  ASSERT_TRUE(nodes->create("/mine", "", Lifetime::kEphemeral));
  server.expire_sessions();
  ASSERT_TRUE(wait_until([this] { return sessions == 2; }));
  EXPECT_EQ(nodes->exists("/mine"), false);
}

TEST_F(ZooKeeperClient, BeginsANewSessionWithAServerThatHasLostItsData) {
  std::optional<TestServer> server(std::in_place);
  const std::uint16_t port = server->port();
  open(server->address());
  ASSERT_TRUE(connected());
  ASSERT_TRUE(nodes->create("/mine", "", Lifetime::kEphemeral));
  server.emplace(port);
  ASSERT_TRUE(wait_until([this] { return sessions == 2; }));
  EXPECT_EQ(nodes->exists("/mine"), false);
  close();
}

TEST_F(ZooKeeperClient, WaitsForAServerThatStartsLater) {
  std::uint16_t port = 0;
  {
    const TestServer first;
    port = first.port();
  }
  open(concat("127.0.0.1:", port));
  EXPECT_EQ(failure(nodes->create("/a", "", Lifetime::kPersistent)), Kind::kNotConnected);
  const TestServer server(port);
  EXPECT_TRUE(connected());
  close();
}

TEST(ZooKeeperEnsemble, ReadsServersAndRoot) {
  const auto ensemble = parse_ensemble(" zoo1:2181, zoo2 ,[::1]:2182/kafka/a/ ");
  ASSERT_TRUE(ensemble) << ensemble.error();
  EXPECT_EQ(ensemble->servers, (std::vector<Address>{{"zoo1", 2181}, {"zoo2", 2181}, {"::1", 2182}}));
  EXPECT_EQ(ensemble->root, "/kafka/a");
  EXPECT_EQ(ensemble->to_string(), "zoo1:2181,zoo2:2181,[::1]:2182/kafka/a");
  EXPECT_EQ(parse_ensemble("zoo1:2181/")->root, "");
  for (const char* wrong : {"", "/kafka", "zoo1:", "zoo1:x", "zoo1:70000", ":2181", "a:1/b//c"})
    EXPECT_FALSE(parse_ensemble(wrong)) << wrong;
}

TEST(ZooKeeperMessages, RejectTextsThatAreCutOff) {
  JuteWriter writer;
  const Buffer bytes = writer.int32(2).text("a").int32(1000).finish();
  JuteReader reader(bytes);
  EXPECT_TRUE(reader.texts().empty());
  EXPECT_TRUE(reader.failed());
  EXPECT_FALSE(read_node(reader));
  EXPECT_FALSE(read_connect_response({}));
}

}  // namespace
}  // namespace barnabas::client::zookeeper
