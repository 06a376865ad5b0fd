#include "network/outgoing.h"

#include <gtest/gtest.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include <future>

#include "common/strings/text.h"
#include "network/socket_address.h"
#include "network/tests/support.h"

namespace barnabas::network {
namespace {

using Outcome = Result<UniqueSocket, std::string>;

class OutgoingTest : public ::testing::Test {
 protected:
  Outcome connect(OutgoingOptions options) {
    std::promise<Outcome> outcome;
    connect_to(threads, threads.shared_loop(0), std::move(options), [&](Outcome result) {
      on_loop = threads.shared_loop(0)->in_loop();
      outcome.set_value(std::move(result));
    });
    return outcome.get_future().get();
  }

  SystemClock clock;
  bool on_loop = false;
  IoThreads threads{{.threads = 1}};
};

TEST_F(OutgoingTest, ConnectsToAListener) {
  TestHandler handler;
  const auto listener =
      Listener::open({.host = "127.0.0.1"}, {.threads = &threads, .clock = &clock}, handler);
  ASSERT_TRUE(listener);
  (*listener)->start();
  const Outcome socket = connect({.host = "localhost", .port = (*listener)->port()});
  ASSERT_TRUE(socket) << socket.error();
  EXPECT_TRUE(on_loop);
  EXPECT_TRUE(handler.wait_until([&] { return handler.opened() == 1; }));
}

TEST_F(OutgoingTest, ReportsARefusedConnectionWithItsAddress) {
  const int free_port = [] {
    const UniqueSocket socket(::socket(AF_INET, SOCK_STREAM, 0));
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    ::bind(socket.get(), reinterpret_cast<sockaddr*>(&address), sizeof address);
    return local_address_of(socket.get()).port();
  }();
  const Outcome outcome = connect({.host = "127.0.0.1", .port = static_cast<std::uint16_t>(free_port)});
  ASSERT_FALSE(outcome);
  EXPECT_EQ(outcome.error(), concat("127.0.0.1:", free_port, " (127.0.0.1): Connection refused"));
}

TEST_F(OutgoingTest, ReportsAnUnknownHost) {
  const Outcome outcome = connect({.host = "a..b", .port = 1});
  ASSERT_FALSE(outcome);
  EXPECT_TRUE(outcome.error().starts_with("cannot resolve a..b: ")) << outcome.error();
}

// A full backlog drops connection requests, as a host behind a firewall does.
TEST_F(OutgoingTest, GivesUpAfterTheTimeout) {
  const UniqueSocket full(::socket(AF_INET, SOCK_STREAM, 0));
  SocketAddress address = local_address_of(full.get());
  reinterpret_cast<sockaddr_in*>(&address.storage)->sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  ASSERT_EQ(::bind(full.get(), address.get(), address.size), 0);
  ASSERT_EQ(::listen(full.get(), 0), 0);
  const std::uint16_t port = local_address_of(full.get()).port();
  const auto held = connect({.host = "127.0.0.1", .port = port});
  const auto outcome = connect({.host = "127.0.0.1", .port = port, .timeout = std::chrono::milliseconds(50)});
  ASSERT_FALSE(outcome);
  EXPECT_TRUE(outcome.error().ends_with("connection timed out")) << outcome.error();
}

}  // namespace
}  // namespace barnabas::network
