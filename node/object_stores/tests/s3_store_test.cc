// compat-tests/tiered has the tests with a real server, which also checks the signatures.
#include "node/object_stores/s3_store.h"

#include <gmock/gmock.h>

#include "common/encoding/hex.h"
#include "common/hashing/digest.h"
#include "network/http/tests/scripted_server.h"
#include "node/object_stores/s3_requests.h"
#include "node/object_stores/tests/store_calls.h"

namespace barnabas::node {
namespace {

using ::testing::HasSubstr;
using ::testing::MatchesRegex;
using ::testing::StartsWith;

struct S3StoreTest : ::testing::Test, StoreCalls {
  ~S3StoreTest() override { store.reset(); }  // the server waits for its connection

  void serve(std::vector<std::string> replies, int silence_ms = 10'000) {
    store.reset();
    server.emplace(std::move(replies));
    const auto variable = [id = key_id](std::string_view name) -> std::string {
      if (name == "AWS_ACCESS_KEY_ID") return concat("id", id->load());
      return name == "AWS_SECRET_ACCESS_KEY" || name == "AWS_SESSION_TOKEN" ? "hidden" : "";
    };
    store = *s3_store({.uses_tls = false,
                       .host = is_proxy ? "127.0.0.1:1" : server->url.substr(7),
                       .path = "/b",
                       .region = "here",
                       .headers = {{"x-amz-request-payer", "requester"}},
                       .upload_headers = {{"x-amz-acl", "private"}},
                       .proxy = is_proxy ? concat("http://u:p%40@", server->url.substr(7)) : "",
                       .most_silence = std::chrono::milliseconds(silence_ms)},
                      "p/", {variable, {}, std::make_shared<SystemClock>()});
  }
  // A reply after which the connection ends.
  static std::string reply(int status, const std::string& body = "", const std::string& header = "A: b") {
    return concat("HTTP/1.0 ", status, " X\r\n", header, "\r\nContent-Length: ", body.size(), "\r\n\r\n",
                  body);
  }
  static std::string refusal(int status, const char* code) {
    return reply(status, concat("<Error><Code>", code, "</Code><Message>hidden</Message></Error>"));
  }
  static std::string part(const char* range, const char* body) {
    return reply(206, body, concat("Content-Range: bytes ", range));
  }
  static std::string page(const char* key, std::string_view token) {
    return reply(
        200, concat("<ListBucketResult><IsTruncated>", !token.empty(), "</IsTruncated><Key>", key,
                    "</Key><NextContinuationToken>", token, "</NextContinuationToken></ListBucketResult>"));
  }

  std::optional<http::ScriptedServer> server;
  bool is_proxy = false;
  std::shared_ptr<std::atomic<int>> key_id = std::make_shared<std::atomic<int>>(1);
};

TEST_F(S3StoreTest, APutHasItsHashAndIsRepeatedAfterPassingErrors) {
  serve({refusal(503, "SlowDown"), "", reply(200)});
  const std::string bytes = std::string(300'000, 'x') + "end";
  ASSERT_EQ(put("t/a b=", bytes), "ok");
  const std::string& request = server->requests().at(2);
  EXPECT_TRUE(request.ends_with(bytes));
  EXPECT_THAT(request.substr(0, 1000),
              AllOf(StartsWith("PUT /b/p/t/a%20b%3D "), HasSubstr(to_hex(sha256(as_bytes(bytes)))),
                    HasSubstr("/here/s3/aws4_request"), HasSubstr("x-amz-security-token: hidden")));
}

TEST_F(S3StoreTest, OnlyAServerThatAnswersOtherRequestsGetsMoreThanThreeAttempts) {
  const std::string error = refusal(500, "InternalError");
  serve({error, error, error, reply(200, "a"), error, "", error, error, reply(200, "b"),
         refusal(507, "XMinioStorageFull"), reply(200, "c")});
  EXPECT_THAT(get("x"), HasSubstr("InternalError"));
  EXPECT_EQ(get("x"), "a");
  EXPECT_EQ(get("x"), "b");
  EXPECT_THAT(get("x"), HasSubstr("507"));
  EXPECT_EQ(get("x"), "c");
}

TEST_F(S3StoreTest, ThrottlingSlowsEvenTheFirstRequestWhateverItsStatus) {
  serve({refusal(400, "ThrottlingException"), "", refusal(400, "KMS.ThrottlingException"),
         refusal(503, "SlowDown"), reply(200, "a")});
  EXPECT_EQ(get("x"), "a");
}

TEST_F(S3StoreTest, ARequestThatTimesOutIsRepeatedIfTheServerAnswersOthers) {
  serve({reply(200, "a"), "~~~~~~~~~~~~", reply(200, "b")}, 400);
  ASSERT_EQ(get("x"), "a");
  EXPECT_EQ(get("x"), "b");
}

TEST_F(S3StoreTest, WaitsAsLongAsTheServerAsks) {
  serve({reply(503, "", "x-amz-retry-after: 400"), reply(200, "a")});
  const auto begun = std::chrono::steady_clock::now();
  EXPECT_EQ(get("x"), "a");
  EXPECT_GE(std::chrono::steady_clock::now() - begun, std::chrono::milliseconds(400));
}

TEST_F(S3StoreTest, NamesAWrongClock) {
  serve({refusal(403, "RequestTimeTooSkewed")});
  EXPECT_THAT(get("x"), HasSubstr("clock"));
}

TEST_F(S3StoreTest, APutReportsItsSourceChangedBytesAndAnEarlyRefusal) {
  serve(std::vector(3, refusal(400, "XAmzContentSHA256Mismatch")));
  EXPECT_EQ(put_unreadable("x"), "corrupt: the source");
  EXPECT_THAT(put("x", "1"), StartsWith("corrupt"));
  serve({refusal(403, "AccessDenied")});
  EXPECT_THAT(put("x", std::string(16 << 20, 'x')),
              MatchesRegex("unavailable: cannot write x.*403, AccessDenied.*"));
}

TEST_F(S3StoreTest, ReadsRangesUpToTheEnd) {
  serve({part("2-4/9", "cde"), part("7-8/9", "hi"), refusal(416, "InvalidRange"), reply(200, "abcdefghi"),
         "HTTP/1.1 206 X\r\nContent-Range: bytes 1-2/9\r\nTransfer-Encoding: "
         "chunked\r\n\r\n1\r\nb\r\n~1\r\nc\r\n0\r\n\r\n"});
  EXPECT_EQ(get("x", 2, 3), "cde");
  EXPECT_EQ(get("x", 7), "hi");
  EXPECT_EQ(get("x", 9), "");
  EXPECT_EQ(get("x", 0, 2), "ab");
  EXPECT_EQ(get("x", 1, 2), "bc");
  EXPECT_THAT(server->requests().at(0), HasSubstr("bytes=2-4\r\n"));
}

TEST_F(S3StoreTest, RefusesOtherRangesAndCutReplies) {
  const std::string whole = part("2-4/9", "cde");
  for (const std::string& wrong :
       {reply(200, "abcdefghi"), part("0-2/9", "abc"), part("2-3/9", "cd"), part("2-4/9", "cd"),
        reply(206, "cde"), reply(204), whole.substr(0, whole.size() - 1)}) {
    serve(std::vector(3, wrong));
    EXPECT_THAT(get("x", 2, 3), MatchesRegex("unavailable.*(the range|incomplete).*")) << wrong;
  }
  serve({"HTTP/1.0 200 OK\r\n\r\nab"});
  EXPECT_THAT(get("x"), StartsWith("unavailable"));
}

TEST_F(S3StoreTest, OnlyAMissingKeyIsMissing) {
  serve({refusal(404, "NoSuchKey"), refusal(404, "NoSuchKey"), refusal(404, "NoSuchBucket"), reply(404)});
  EXPECT_THAT(get("x"), StartsWith("missing"));
  EXPECT_EQ(remove("x"), "ok");
  EXPECT_THAT(get("x"), MatchesRegex("unavailable.*NoSuchBucket"));
  EXPECT_THAT(remove("x"), StartsWith("unavailable"));
}

TEST_F(S3StoreTest, NamesTheRightRegionAndAnUnusableRedirect) {
  serve({reply(301, "", "X-Amz-Bucket-Region: there"), reply(400, "<Region>there</Region>"),
         reply(307, "", "Location: /y")});
  EXPECT_THAT(get("x"), HasSubstr("in the region there, but the configured one is here"));
  EXPECT_THAT(list(), HasSubstr("in the region there"));
  EXPECT_THAT(get("x"), HasSubstr("redirect is not followed"));
}

TEST_F(S3StoreTest, TakesTheRightRangeWithStatus200) {
  serve(std::vector(3, reply(200, "cde", "Content-Range: bytes 2-4/9")));
  EXPECT_EQ(get("x", 2, 3), "cde");
  EXPECT_THAT(get("x", 3, 3), HasSubstr("the range"));
  EXPECT_THAT(get("x", 0, 3), HasSubstr("the range"));
}

TEST_F(S3StoreTest, FollowsATemporaryRedirectForOneRequest) {
  http::ScriptedServer other({reply(200)});
  serve({reply(307, "", concat("Location: ", other.url, "/b/p/x")), reply(200, "first")});
  ASSERT_EQ(put("x", "body"), "ok");
  EXPECT_THAT(other.requests().at(0), AllOf(HasSubstr(other.url.substr(7)), HasSubstr("\r\n\r\nbody")));
  EXPECT_EQ(get("x"), "first");
}

TEST_F(S3StoreTest, TrustsNoRedirectToAForeignHostOrWithoutTls) {
  const S3Bucket bucket{.host = "b.s3.r.amazonaws.com", .region = "r"};
  EXPECT_EQ(trusted_redirect(bucket, "https://b.s3-r.amazonaws.com/x"), "b.s3-r.amazonaws.com");
  for (const char* wrong :
       {"http://b.s3.r.amazonaws.com/x", "https://c.s3.r.amazonaws.com/x", "https://b.s3.s3.amazonaws.com",
        "https://b.elb.amazonaws.com", "https://b.s3.r.amazonaws.com.example",
        "https://b.s3.r.amazonaws.com:1@example", "https://example#b.s3.r.amazonaws.com", ""})
    EXPECT_FALSE(trusted_redirect(bucket, wrong)) << wrong;
  EXPECT_FALSE(trusted_redirect({.host = "own.example"}, "https://other.example/"));
}

TEST_F(S3StoreTest, RenewsKeysThatTheServerCallsExpired) {
  serve({reply(200, "a"), refusal(400, "ExpiredToken"), reply(200, "b")});
  ASSERT_EQ(get("x"), "a");
  *key_id = 2;
  ASSERT_EQ(get("x"), "b");
  EXPECT_THAT(server->requests().at(2), HasSubstr("Credential=id2/"));
}

TEST_F(S3StoreTest, OnlyTheProxyGetsItsPassword) {
  is_proxy = true;
  serve(std::vector(3, reply(407)));
  ASSERT_THAT(get("x"), AllOf(HasSubstr("opens no tunnel: status 407"), Not(HasSubstr("u:p"))));
  serve({"HTTP/1.1 200 OK\r\n\r\n^", reply(200, "a")});
  ASSERT_EQ(get("x"), "a");
  EXPECT_THAT(server->requests().at(0), AllOf(StartsWith("CONNECT 127.0.0.1:1 "), HasSubstr("Basic dTpwQA=="),
                                              Not(HasSubstr("hidden"))));
  EXPECT_THAT(server->requests().at(1), AllOf(StartsWith("GET /b/p/x "), Not(HasSubstr("Basic"))));
}

TEST_F(S3StoreTest, SendsTheHeadersThatTheBucketDemands) {
  serve({reply(400, "Content-MD5 is required"), reply(200), reply(200, "a")});
  ASSERT_EQ(put("x", "123456789"), "ok");
  ASSERT_EQ(get("x"), "a");
  EXPECT_THAT(server->requests().at(0), AllOf(HasSubstr(";x-amz-acl;"), Not(HasSubstr("crc32c"))));
  EXPECT_THAT(server->requests().at(1), HasSubstr("x-amz-checksum-crc32c: 4waSgw=="));
  EXPECT_THAT(server->requests().at(2), AllOf(HasSubstr("payer: requester"), Not(HasSubstr("x-amz-acl"))));
}

TEST_F(S3StoreTest, OnlyARefusedWrongHashShowsThatUploadsAreVerified) {
  serve({refusal(503, "SlowDown"), refusal(400, "XAmzContentSHA256Mismatch")});
  for (const bool is_known : {false, true, true}) EXPECT_EQ(store->verifies_uploads(), is_known);
  serve({refusal(400, "InvalidRequest")});
  EXPECT_FALSE(store->verifies_uploads());
  serve({reply(200), reply(204)});
  ASSERT_FALSE(store->verifies_uploads());
  EXPECT_THAT(server->requests().at(1), StartsWith("DELETE /b/p/barnabas-checksum-probe "));
}

TEST_F(S3StoreTest, DeletesTheFormerHeartbeatOnlyIfTheServerKeepsVersions) {
  const auto version = [](int id) { return reply(200, "", concat("x-amz-version-id: ", id)); };
  serve({version(1), version(2), reply(200, "a"), reply(204), version(3), reply(200, "c"), version(4)});
  for (const char* bytes : {"a", "b", "c", "d"}) ASSERT_EQ(put("barnabas-brokers/x", bytes), "ok");
  EXPECT_THAT(server->requests().at(3), StartsWith("DELETE /b/p/barnabas-brokers/x?versionId=1 "));
  EXPECT_THAT(server->requests().at(6), StartsWith("PUT "));
}

TEST_F(S3StoreTest, ListsAllPagesOrFails) {
  serve({page("p/t/a&amp;&#x3c;", "1&#43;"), page("p/t/folder/", "2"), page("p/t/b", "")});
  ASSERT_EQ(list("t/"), "t/a&<,t/b");
  EXPECT_THAT(server->requests().at(1),
              StartsWith("GET /b?continuation-token=1%2B&list-type=2&prefix=p%2Ft%2F "));
  serve({page("p/a", "1"), page("p/a", "1"), reply(200, "<html></html>")});
  EXPECT_THAT(list(), HasSubstr("complete list"));
  EXPECT_THAT(list(), HasSubstr("complete list"));
}

TEST_F(S3StoreTest, KeepsItsConnectionUntilTheServerClosesIt) {
  const std::string kept = "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\no~k";
  serve({kept + "^", kept + "^", kept, kept});
  for (int request = 0; request < 4; ++request) ASSERT_EQ(get("x"), "ok");
}

TEST_F(S3StoreTest, WaitsWhileBytesArriveButNotForASilentServer) {
  serve({"HTTP/1.0 200 OK\r\nContent-Length: 8\r\n\r\n~~1~~2~~3~~4~~5~~6~~7~~8"}, 600);
  EXPECT_EQ(get("x"), "12345678");
  EXPECT_THAT(put("x", std::string(8 << 20, 'x')), HasSubstr("does not answer in time"));
}

TEST_F(S3StoreTest, CancelEndsRunningAndLaterCalls) {
  serve({}, 3'600'000);
  const std::jthread other([this] {
    std::this_thread::sleep_for(std::chrono::milliseconds(100));
    store->cancel();
  });
  for (const std::string& outcome : {get("x"), put("x", "1"), remove("x"), list()})
    EXPECT_THAT(outcome, HasSubstr("cancelled"));
}

}  // namespace
}  // namespace barnabas::node
