#include "network/http/client.h"

#include <gmock/gmock.h>

#include "common/strings/text.h"
#include "network/http/tests/scripted_server.h"
#include "network/http/urls.h"

namespace barnabas::http {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;
using ::testing::StartsWith;

constexpr const char* kOk = "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok";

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
  const ScriptedServer server(std::vector(kMaxRedirects + 1, redirect(301, "/")));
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
