#include "client/cluster.h"

#include <gtest/gtest.h>

#include "client/admin/admin.h"
#include "client/tests/support.h"
#include "protocol/error_code.h"
#include "protocol/messages/heartbeat_request.h"
#include "protocol/messages/heartbeat_response.h"

namespace barnabas::client {
namespace {

using namespace std::chrono_literals;
using protocol::ApiKey;
using protocol::ErrorCode;
using protocol::HeartbeatRequest;
using protocol::HeartbeatResponse;
using protocol::MetadataRequest;
using protocol::MetadataResponse;
using Kind = Error::Kind;

// The metadata that the servers of a test return. Any thread.
class SharedMetadata {
 public:
  void set(std::vector<Node> nodes, std::int32_t controller = -1) {
    const std::scoped_lock lock(mutex_);
    response_.brokers.clear();
    response_.cluster_id = "test";
    response_.controller_id = controller;
    for (const Node& node : nodes) {
      auto& broker = response_.brokers.emplace_back();
      broker.node_id = node.id;
      broker.host = node.address.host;
      broker.port = node.address.port;
      broker.rack = node.rack;
    }
  }
  MetadataResponse answer() {
    const std::scoped_lock lock(mutex_);
    return response_;
  }

 private:
  std::mutex mutex_;
  MetadataResponse response_;  // under mutex_
};

// Stops the cluster before the servers, and those before the metadata.
class ClusterTest : public testing::Test {
 protected:
  // A server that answers Heartbeat with `id` as the throttle time.
  std::unique_ptr<FakeServer> serve(int id, std::uint16_t port = 0) {
    auto server = std::make_unique<FakeServer>(port);
    server->answer<MetadataRequest, MetadataResponse>(
        [this](const MetadataRequest&) { return metadata.answer(); });
    server->answer<HeartbeatRequest, HeartbeatResponse>([id](const HeartbeatRequest&) {
      HeartbeatResponse response;
      response.throttle_time_ms = id;
      return response;
    });
    return server;
  }

  void start(std::vector<Address> bootstrap, ClusterOptions options = {}) {
    options.bootstrap_servers = std::move(bootstrap);
    options.reconnect = options.refresh = {1ms, 10ms};
    cluster = std::make_unique<Cluster>(thread.threads(), thread.loop(), std::move(options));
  }

  Result<ClusterNodes, Error> refresh() {
    Waiter<ClusterNodes> waiter;
    cluster->refresh(waiter.callback());
    return waiter.wait();
  }

  static int server_of(const Result<HeartbeatResponse, Error>& outcome) {
    EXPECT_TRUE(outcome) << outcome.error().to_string();
    return outcome ? outcome->throttle_time_ms : -1;
  }
  Result<HeartbeatResponse, Error> ask_any() {
    Waiter<HeartbeatResponse> waiter;
    cluster->send_to_any<HeartbeatResponse>(HeartbeatRequest(), {}, waiter.callback());
    return waiter.wait();
  }
  Result<HeartbeatResponse, Error> ask_node(int id) {
    Waiter<HeartbeatResponse> waiter;
    cluster->send_to_node<HeartbeatResponse>(id, HeartbeatRequest(), {}, waiter.callback());
    return waiter.wait();
  }
  Result<HeartbeatResponse, Error> ask_controller() {
    Waiter<HeartbeatResponse> waiter;
    cluster->send({Target::Kind::kController},
                  make_call<HeartbeatResponse>(HeartbeatRequest(), {}, waiter.callback()));
    return waiter.wait();
  }
  // With retries, since a request may be on its way when a server ends.
  Result<HeartbeatResponse, Error> insist_on_node(int id) {
    Waiter<HeartbeatResponse> waiter;
    Admin(*cluster, {.total = 5s, .backoff = {1ms, 50ms}, .goes_on = [] { return true; }})
        .ask<HeartbeatResponse>(Target{Target::Kind::kNode, id}, HeartbeatRequest(), waiter.callback());
    return waiter.wait();
  }

  SharedMetadata metadata;
  std::vector<network::ResponseSlot> held;
  std::unique_ptr<FakeServer> first = serve(1), second = serve(2);
  ClientThread thread;
  std::unique_ptr<Cluster> cluster;
};

TEST_F(ClusterTest, TriesTheBootstrapServersInTurn) {
  metadata.set({{2, second->address(), "b"}, {1, first->address()}}, 2);
  start({{"127.0.0.1", closed_port()}, first->address()});
  const auto nodes = refresh();
  ASSERT_TRUE(nodes) << nodes.error().to_string();
  EXPECT_EQ(nodes->cluster_id, "test");
  EXPECT_EQ(nodes->controller_id, 2);
  EXPECT_EQ(nodes->nodes, (std::vector<Node>{{1, first->address()}, {2, second->address(), "b"}}));
}

TEST_F(ClusterTest, SendsToTheTarget) {
  metadata.set({{1, first->address()}, {2, second->address()}}, 2);
  start({first->address()});
  EXPECT_EQ(server_of(ask_node(2)), 2);  // finds the nodes first
  EXPECT_EQ(server_of(ask_node(1)), 1);
  EXPECT_EQ(server_of(ask_controller()), 2);
  EXPECT_GT(server_of(ask_any()), 0);

  const auto unknown = ask_node(3);
  ASSERT_FALSE(unknown);
  EXPECT_EQ(unknown.error().to_string(), "cannot connect: the cluster has no node 3");
}

TEST_F(ClusterTest, ReportsThatNoServerAnswers) {
  start({{"127.0.0.1", closed_port()}, {"127.0.0.1", closed_port()}});
  const auto outcome = ask_any();
  ASSERT_FALSE(outcome);
  EXPECT_EQ(outcome.error().kind, Kind::kCannotConnect);
}

TEST_F(ClusterTest, FollowsANodeThatMoves) {
  metadata.set({{1, first->address()}, {2, second->address()}});
  start({first->address()});
  EXPECT_EQ(server_of(ask_node(2)), 2);
  second.reset();
  second = serve(22);
  metadata.set({{1, first->address()}, {2, second->address()}});
  EXPECT_EQ(server_of(insist_on_node(2)), 22);
}

TEST_F(ClusterTest, ConnectsAgainToAServerThatReturns) {
  metadata.set({{1, first->address()}, {2, second->address()}});
  start({first->address()});
  EXPECT_EQ(server_of(ask_node(2)), 2);
  const std::uint16_t port = second->port();
  second.reset();
  EXPECT_TRUE(wait_until([&] { return !ask_node(2); }));
  second = serve(22, port);
  EXPECT_EQ(server_of(insist_on_node(2)), 22);
}

TEST_F(ClusterTest, ReturnsToTheBootstrapServersWhenNoNodeAnswers) {
  auto third = serve(3);
  metadata.set({{2, second->address()}});
  start({first->address()});
  EXPECT_EQ(server_of(ask_node(2)), 2);
  second.reset();
  metadata.set({{3, third->address()}});
  EXPECT_EQ(server_of(insist_on_node(3)), 3);
  cluster->stop();
}

TEST_F(ClusterTest, LooksForTheControllerAfterNotController) {
  metadata.set({{1, first->address()}, {2, second->address()}}, 1);
  start({first->address()});
  first->answer<HeartbeatRequest, HeartbeatResponse>([](const HeartbeatRequest&) {
    HeartbeatResponse response;
    response.error_code = protocol::wire(ErrorCode::kNotController);
    return response;
  });
  const auto moved = ask_controller();
  ASSERT_TRUE(moved);
  EXPECT_EQ(moved->error_code, protocol::wire(ErrorCode::kNotController));
  metadata.set({{1, first->address()}, {2, second->address()}}, 2);
  EXPECT_TRUE(wait_until([&] { return server_of(ask_controller()) == 2; }));
}

TEST_F(ClusterTest, ReportsChangesOfNodes) {
  std::mutex mutex;
  std::vector<std::size_t> sizes;
  metadata.set({{1, first->address()}});
  ClusterOptions options;
  options.metadata_max_age = 20ms;
  options.on_nodes_changed = [&](const ClusterNodes& cluster_nodes) {
    const std::scoped_lock lock(mutex);
    sizes.push_back(cluster_nodes.nodes.size());
  };
  start({first->address()}, options);
  for (int round = 0; round < 3; ++round) EXPECT_TRUE(refresh());
  metadata.set({{1, first->address()}, {2, second->address()}});
  EXPECT_TRUE(wait_until([&] {
    const std::scoped_lock lock(mutex);
    return sizes.size() == 2;
  }));
  cluster->stop();
  EXPECT_EQ(sizes, (std::vector<std::size_t>{1, 2}));
}

TEST_F(ClusterTest, ClosesIdleConnections) {
  metadata.set({{1, first->address()}});
  ClusterOptions options;
  options.idle_timeout = 40ms;
  start({first->address()}, options);
  EXPECT_EQ(server_of(ask_any()), 1);
  EXPECT_TRUE(wait_until([&] { return first->counters().connections == 0; }));
  EXPECT_EQ(server_of(ask_any()), 1);
}

TEST_F(ClusterTest, RetriesRetriableErrorCodes) {
  metadata.set({{1, first->address()}});
  std::atomic<int> requests = 0;
  first->answer<HeartbeatRequest, HeartbeatResponse>([&](const HeartbeatRequest&) {
    HeartbeatResponse response;
    if (++requests < 3) response.error_code = protocol::wire(ErrorCode::kCoordinatorLoadInProgress);
    return response;
  });
  start({first->address()});
  const auto outcome = insist_on_node(1);
  ASSERT_TRUE(outcome);
  EXPECT_EQ(outcome->error_code, 0);
  EXPECT_EQ(requests, 3);
}

TEST_F(ClusterTest, StopCompletesEveryRequest) {
  metadata.set({{1, first->address()}});
  first->on(ApiKey::kHeartbeat,
            [&](Received, network::ResponseSlot slot) { held.push_back(std::move(slot)); });
  start({first->address()});
  int stopped = 0, called = 0;
  const auto count = [&](const auto& outcome) {
    ++called;
    if (!outcome && outcome.error().kind == Kind::kStopped) ++stopped;
  };
  for (int number = 0; number < 20; ++number) {
    cluster->send_to_any<HeartbeatResponse>(
        HeartbeatRequest(), {}, [&](const Result<HeartbeatResponse, Error>& outcome) {
          count(outcome);
          cluster->send_to_node<HeartbeatResponse>(1, HeartbeatRequest(), {}, count);
        });
  }
  cluster->after(1h, count);
  EXPECT_TRUE(refresh());
  cluster->stop();
  EXPECT_EQ(stopped, 41);
  EXPECT_EQ(called, 41);
  const auto after = ask_any();
  ASSERT_FALSE(after);
  EXPECT_EQ(after.error().kind, Kind::kStopped);
}

TEST_F(ClusterTest, StopsWhileConnecting) {
  first->on(ApiKey::kApiVersions,
            [&](Received, network::ResponseSlot slot) { held.push_back(std::move(slot)); });
  start({first->address()});
  Waiter<HeartbeatResponse> waiter;
  cluster->send_to_any<HeartbeatResponse>(HeartbeatRequest(), {}, waiter.callback());
  cluster->stop();
  const auto outcome = waiter.wait();
  ASSERT_FALSE(outcome);
  EXPECT_EQ(outcome.error().kind, Kind::kStopped);
}

TEST_F(ClusterTest, StopsAfterItsThreadHasEnded) {
  metadata.set({{1, first->address()}});
  start({first->address()});
  EXPECT_EQ(server_of(ask_any()), 1);
  thread.threads().stop();
  cluster->stop();
  const auto outcome = ask_any();
  ASSERT_FALSE(outcome);
  EXPECT_EQ(outcome.error().kind, Kind::kStopped);
}

}  // namespace
}  // namespace barnabas::client
