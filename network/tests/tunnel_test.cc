#include "network/tunnel.h"

#include <gtest/gtest.h>

#include <future>
#include <vector>

#include "common/strings/text.h"
#include "network/outgoing.h"
#include "network/tests/support.h"

namespace barnabas::network {
namespace {

using namespace std::string_literals;

const Tunnel kSocks{.kind = Tunnel::Kind::kSocks5};
const Tunnel kSocksWithLogin{.kind = Tunnel::Kind::kSocks5, .user = "me", .password = "secret"};
const Tunnel kHttp{.kind = Tunnel::Kind::kHttpConnect, .user = "me", .password = "secret"};

// All that the client sends, with "|" after each message, and the outcome. The answers arrive byte by byte.
std::string dialog(const Tunnel& tunnel, const std::string& host, const std::string& answers) {
  TunnelHandshake handshake(tunnel, host, 9092);
  auto message = handshake.begin();
  std::string sent;
  for (std::size_t i = 0; message; ++i) {
    if (!message->empty()) sent += *message + "|";
    if (i == answers.size()) return sent + (handshake.is_complete() ? "complete" : "waits");
    message = handshake.take(answers.substr(i, 1));
  }
  return message.error();
}

TEST(TunnelHandshake, Socks5GetsTheNameUnresolved) {
  EXPECT_EQ(dialog(kSocks, "kafka", "\5\0\5\0\0\1abcdpp"s), "\5\1\0|\5\1\0\3\5kafka\x23\x84|complete"s);
  EXPECT_EQ(dialog(kSocks, "127.0.0.1", "\5\0\5\0\0\3\2abpp"s),
            "\5\1\0|\5\1\0\1\x7f\0\0\1\x23\x84|complete"s);
  EXPECT_EQ(dialog(kSocks, "::1", "\5\0\5\0\0\4abcdefghijklmnopp"s),
            "\5\1\0|\5\1\0\4"s + std::string(15, '\0') + "\1\x23\x84|waits");
  EXPECT_EQ(dialog(kSocksWithLogin, "k", "\5\2\1\0\5\0\0\1abcdpp"s),
            "\5\2\0\2|\1\2me\6secret|\5\1\0\3\1k\x23\x84|complete"s);
}

TEST(TunnelHandshake, HttpConnectLogsInWithBasic) {
  EXPECT_EQ(dialog(kHttp, "::1", "HTTP/1.0 200 Connection established\r\nVia: x\r\n\r\n"),
            "CONNECT [::1]:9092 HTTP/1.1\r\nHost: [::1]:9092\r\n"
            "Proxy-Authorization: Basic bWU6c2VjcmV0\r\n\r\n|complete");
}

TEST(TunnelHandshake, NamesTheReasonOfARefusal) {
  EXPECT_EQ(dialog(kSocks, "k", "\5\xff"), "it needs a user and a password");
  EXPECT_EQ(dialog(kSocksWithLogin, "k", "\5\2\1\1"), "it refuses the user or the password");
  EXPECT_EQ(dialog(kSocks, "k", "\5\0\5\5"s), "it answers: connection refused");
  EXPECT_EQ(dialog(kSocks, "k", "\5\0\5\xc8"s), "it answers with error 200");
  EXPECT_EQ(dialog(kSocks, "k", "HTTP/1.1 400"), "it is no SOCKS5 proxy");
  EXPECT_EQ(dialog(kHttp, "k", "\5\0"s), "it is no HTTP proxy");
  EXPECT_EQ(dialog(kHttp, "k", "HTTP/1.1 407 No\r\n\r\n"),
            "it answers with status 407; check user and password");
  EXPECT_EQ(dialog(kHttp, "k", "HTTP/1.1 " + std::string(20'000, 'x')),
            "its answer has more than 16384 bytes");
  EXPECT_EQ(dialog(kHttp, "k\r\nCookie:x", ""), "the server's name is invalid");
  EXPECT_EQ(dialog(kSocks, std::string(256, 'k'), ""), "the server's name is invalid");
}

Result<UniqueSocket, std::string> dial(TestServer& server, OutgoingOptions options, Dialing dialing) {
  options.dialing = std::make_shared<const Dialing>(std::move(dialing));
  std::promise<Result<UniqueSocket, std::string>> outcome;
  connect_to(server.threads, server.threads.shared_loop(0), std::move(options),
             [&](Result<UniqueSocket, std::string> result) { outcome.set_value(std::move(result)); });
  return outcome.get_future().get();
}

TEST(Dialing, TheFirstMatchingRedirectApplies) {
  TestHandler handler;
  TestServer server(handler);
  const Dialing dialing{.redirects = {{"LOCALHOST", 1, "127.0.0.1", server.port()},
                                      {"localhost", 1, "127.0.0.1", 2},
                                      {"127.0.0.2", 0, "127.0.0.1", 0}}};
  const auto by_port = dial(server, {.host = "localhost", .port = 1, .greeting = framed("hello")}, dialing);
  ASSERT_TRUE(by_port) << by_port.error();
  EXPECT_TRUE(handler.wait_until([&] { return handler.frames() == 1; })) << "the greeting";
  EXPECT_TRUE(dial(server, {.host = "127.0.0.2", .port = server.port()}, dialing));
}

TEST(Dialing, ATunnelThatDoesNotAnswerTimesOut) {
  TestHandler handler;
  TestServer server(handler);  // waits for the fourth byte of a frame's length
  const auto socket =
      dial(server, {.host = "localhost", .port = 1, .timeout = std::chrono::milliseconds(100)},
           {.tunnel = {Tunnel::Kind::kSocks5, "127.0.0.1", server.port()}});
  ASSERT_FALSE(socket);
  EXPECT_EQ(socket.error(), concat("localhost:1 through the proxy server 127.0.0.1:", server.port(),
                                   " (127.0.0.1): connection timed out"));
}

}  // namespace
}  // namespace barnabas::network
