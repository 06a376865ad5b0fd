// A server on loopback for tests of HTTP clients.
#pragma once

#include <gtest/gtest.h>
#include <sys/socket.h>

#include <string>
#include <thread>
#include <vector>

#include "common/strings/text.h"
#include "network/socket_address.h"
#include "network/unique_socket.h"

namespace barnabas::http {

// Answers each connection with the next of its replies, and closes it. A ~ in a reply is a pause of 50 ms.
// After a reply that ends with ^, the connection stays open for the next request.
class ScriptedServer {
 public:
  static constexpr std::size_t kMaxBodyBytes = 1 << 20;  // a longer body is not read

  explicit ScriptedServer(std::vector<std::string> replies)
      : socket_(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)) {
    auto address = *network::numeric_address("127.0.0.1", 0);
    EXPECT_EQ(::bind(socket_.get(), address.get(), address.size), 0);
    EXPECT_EQ(::listen(socket_.get(), 5), 0);
    ::getsockname(socket_.get(), address.get(), &address.size);
    url = concat("http://127.0.0.1:", address.port());
    thread_ = std::jthread([this, replies = std::move(replies)] {
      for (auto reply = replies.begin(); reply != replies.end();) {
        const network::UniqueSocket client(::accept(socket_.get(), nullptr, nullptr));
        do answer(client, *reply);
        while ((reply++)->ends_with('^') && reply != replies.end());
      }
    });
  }
  ~ScriptedServer() { ::shutdown(socket_.get(), SHUT_RDWR); }

  // Waits for the last reply.
  const std::vector<std::string>& requests() {
    if (thread_.joinable()) thread_.join();
    return requests_;
  }

  std::string url;

 private:
  void answer(const network::UniqueSocket& client, std::string_view reply) {
    std::string& request = requests_.emplace_back();
    for (char letter = 0; !request.ends_with("\r\n\r\n"); request += letter)
      if (::recv(client.get(), &letter, 1, 0) != 1) return;
    constexpr std::string_view kLength = "Content-Length: ";
    const auto at = request.find(kLength);
    std::string body(at == std::string::npos ? 0 : std::stoul(request.substr(at + kLength.size())), 0);
    if (!body.empty() && body.size() <= kMaxBodyBytes)
      ::recv(client.get(), body.data(), body.size(), MSG_WAITALL);
    request += body;
    if (reply.ends_with('^')) reply.remove_suffix(1);
    while (!reply.empty()) {
      const std::string_view piece = reply.substr(0, reply.find('~'));
      if (::send(client.get(), piece.data(), piece.size(), MSG_NOSIGNAL) < 0) return;
      reply.remove_prefix(std::min(piece.size() + 1, reply.size()));
      if (!reply.empty()) std::this_thread::sleep_for(std::chrono::milliseconds(50));
    }
  }

  const network::UniqueSocket socket_;
  std::vector<std::string> requests_;
  std::jthread thread_;
};

}  // namespace barnabas::http
