#include "network/http/client.h"

#include <gmock/gmock.h>
#include <sys/socket.h>

#include <thread>

#include "common/text.h"
#include "network/http/urls.h"
#include "network/socket_address.h"
#include "network/unique_socket.h"

namespace barnabas::http {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;
using ::testing::StartsWith;

constexpr const char* kOk = "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok";

// Answers each connection with the next of its replies, and closes it. A ~ in a reply is a pause of 50 ms.
class ScriptedServer {
 public:
  explicit ScriptedServer(std::vector<std::string> replies)
      : socket_(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)) {
    auto address = *network::numeric_address("127.0.0.1", 0);
    EXPECT_EQ(::bind(socket_.get(), address.get(), address.size), 0);
    EXPECT_EQ(::listen(socket_.get(), 5), 0);
    ::getsockname(socket_.get(), address.get(), &address.size);
    url = concat("http://127.0.0.1:", address.port());
    thread_ = std::jthread([this, replies = std::move(replies)] {
      for (const std::string& reply : replies) answer(reply);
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
  void answer(std::string_view reply) {
    const network::UniqueSocket client(::accept(socket_.get(), nullptr, nullptr));
    std::string& request = requests_.emplace_back();
    for (char letter = 0; !request.ends_with(request.starts_with("POST") ? "=1" : "\r\n\r\n");
         request += letter)
      if (::recv(client.get(), &letter, 1, 0) != 1) return;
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

std::string outcome_of(ClientRequest request) {
  const auto response = fetch(std::move(request));
  return response ? concat(response->status, " ", response->body) : response.error();
}

std::string outcome_after(const std::string& reply) {
  const ScriptedServer server({reply});
  return outcome_of({.url = server.url});
}

std::string redirect(int status, std::string_view to) {
  return concat("HTTP/1.1 ", status, " Moved\r\nLocation: ", to, "\r\nContent-Length: 0\r\n\r\n");
}

TEST(HttpClient, ReadsEveryFormOfABody) {
  EXPECT_EQ(outcome_after(kOk), "200 ok");
  EXPECT_EQ(outcome_after("HTTP/1.0 404 Not Found\r\n\r\nuntil ~the end"), "404 until the end");
  EXPECT_EQ(
      outcome_after("HTTP/1.1 200 OK\r\nTransfer-Encoding: chu~nked\r\n\r\n1\r\no\r\n~1\r~\nk\r\n0\r\n\r\n"),
      "200 ok");
  EXPECT_EQ(outcome_after(concat("HTTP/1.1 100 Continue\r\n\r\n", kOk)), "200 ok");
  EXPECT_EQ(outcome_after(concat("HTTP/1.1 200 OK\r\nCookie: ", std::string(60'000, 'x'), "\r\n\r\nok")),
            "200 ok");
}

TEST(HttpClient, ReportsEmptyAndCutReplies) {
  EXPECT_THAT(outcome_after(""), HasSubstr("closed the connection without a response"));
  const std::string whole = kOk;
  for (std::size_t size = 1; size < whole.size(); ++size)
    EXPECT_THAT(outcome_after(whole.substr(0, size)), HasSubstr("the response is incomplete")) << size;
  EXPECT_THAT(outcome_after("HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nok\r\n"),
              HasSubstr("incomplete"));
  EXPECT_THAT(outcome_after("SSH-2.0\r\n\r\n"), HasSubstr("malformed"));
}

TEST(HttpClient, RefusesHugeReplies) {
  const std::string filler(2 << 20, 'x');
  for (const char* head :
       {"Content-Length: 2097152\r\n\r\n", "\r\n", "Transfer-Encoding: chunked\r\n\r\n200000\r\n",
        "Content-Length: 999999999999999\r\n\r\n", "Cookie: "})
    EXPECT_THAT(outcome_after(concat("HTTP/1.1 200 OK\r\n", head, filler)), HasSubstr("more than")) << head;
  EXPECT_THAT(outcome_after(concat("HTTP/1.1 200 OK\r\nCookie: ", filler.substr(0, 70'000), "\r\n\r\n")),
              HasSubstr("more than 64 KiB"));
}

TEST(HttpClient, TheTimeLimitCoversTheWholeResponse) {
  std::string slow = "HTTP/1.1 200 OK\r\n\r\n";
  for (int piece = 0; piece < 200; ++piece) slow += "x~";
  const ScriptedServer server({slow});
  EXPECT_THAT(outcome_of({.url = server.url, .timeout = std::chrono::milliseconds(300)}),
              HasSubstr("does not answer in time"));
}

TEST(HttpClient, FollowsRedirectsAndKeepsCredentialsAtTheFirstServer) {
  ScriptedServer other({kOk});
  ScriptedServer first({redirect(307, "../c?d"), redirect(302, other.url + "/e f")});
  EXPECT_EQ(outcome_of({.url = first.url + "/a/b/x",
                        .method = "POST",
                        .headers = {{"Authorization", "secret"}},
                        .body = "a=1"}),
            "200 ok");
  EXPECT_THAT(first.requests().at(1), AllOf(StartsWith("POST /a/c?d "), HasSubstr("secret")));
  EXPECT_THAT(other.requests().at(0), AllOf(StartsWith("GET /e%20f "), Not(HasSubstr("secret"))));
}

TEST(HttpClient, RefusesEndlessAndForeignRedirects) {
  const ScriptedServer server(std::vector(kMostRedirects + 1, redirect(301, "/")));
  EXPECT_THAT(outcome_of({.url = server.url}), HasSubstr("redirects more than"));
  EXPECT_THAT(outcome_after(redirect(302, "file:///keys")), HasSubstr("does not begin with https://"));
}

TEST(HttpClient, RefusesOtherAddressesWithoutShowingThem) {
  for (const char* url : {"", "keys", "ftp://a:secret@127.0.0.1", "http://",
                          "http://a:secret@127.0.0.1:99999", "http://[secret"})
    EXPECT_THAT(outcome_of({.url = url}), AllOf(HasSubstr("the address"), Not(HasSubstr("secret")))) << url;
}

TEST(Urls, FileAddressesAreDecoded) {
  for (const char* url : {"file:/a b", "file:///a%20b", "FILE://localhost/a b"})
    EXPECT_EQ(path_of_file_url(url), "/a b");
  EXPECT_EQ(path_of_file_url("/a"), std::nullopt);
  EXPECT_EQ(percent_encode("a b/é~"), "a%20b%2F%C3%A9~");
}

}  // namespace
}  // namespace barnabas::http
