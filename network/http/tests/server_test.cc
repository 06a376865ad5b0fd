// Access checks, limits and invalid requests.
#include "network/http/server.h"

#include <atomic>
#include <thread>

#include "network/http/gate.h"
#include "network/http/tests/served_test.h"

namespace barnabas::http {
namespace {

constexpr std::string_view kTopics = "/topics";
constexpr std::string_view kNewTopic = R"({"topic_name": "new"})";

// Serves a few routes, and counts the changes that reach them.
struct ApiTest : ServedTest {
  explicit ApiTest(ServerOptions options = {}) {
    const auto add = [this](std::string_view method, std::string_view path, int status, std::string body,
                            Audience audience = Audience::kReaders) {
      const auto handler = [this, status, body](const RequestPtr& request, Responder responder) {
        changes += changes_something(request->method) ? 1 : 0;
        responder.send({.status = status, .body = body});
      };
      router.add({.method = method, .path = path, .handler = handler, .audience = audience});
    };
    add("GET", "/livez", 200, R"({"alive":true})", Audience::kEverybody);
    add("GET", "/metrics", 200, "up 1\n", Audience::kMonitors);
    add("GET", kTopics, 200, "[]");
    add("POST", kTopics, 201, "{}");
    add("DELETE", "/topics/{name}", 204, "");
    options.listeners = {"http://127.0.0.1:0"};
    if (options.access.token.empty()) options.access.token = "test-token";
    authorization = concat("Authorization: Bearer ", options.access.token);
    server = Server::start(std::move(options), router).value();
  }
  std::uint16_t port() const override { return server->ports().front(); }

  std::atomic<int> changes = 0;
  Router router;
  std::unique_ptr<Server> server;
};

using Safety = ApiTest;

TEST_F(Safety, ForeignHostNamesAreRejected) {
  for (const char* host :
       {"Host: evil.example", "Host: evil.example:9080", "Host: localhost.evil.example", "Host:"})
    EXPECT_EQ(ask("GET", kTopics, "", {host}).status, 403) << host;
  for (const char* host :
       {"Host: localhost", "Host: LOCALHOST:1", "Host: 127.0.0.1:9080", "Host: [::1]:9080", "Host: 10.0.0.7"})
    EXPECT_EQ(ask("GET", kTopics, "", {host}).status, 200) << host;
}

TEST_F(Safety, ForeignOriginsAreRejected) {
  for (const char* origin : {"Origin: http://evil.example", "Origin: null", "Origin: http://localhost:1"})
    EXPECT_EQ(ask("GET", "/topics", "", {origin}).status, 403) << origin;
  const auto own = ask("POST", kTopics, kNewTopic, {"Origin: " + url("")});
  EXPECT_EQ(own.status, 201) << own.body;
  EXPECT_FALSE(own.headers.contains("access-control-allow-origin"));
  EXPECT_EQ(own.headers.at("x-content-type-options"), "nosniff");
}

TEST_F(Safety, ChangesMustBeJson) {
  for (const char* type : {"Content-Type: text/plain", "Content-Type: application/x-www-form-urlencoded",
                           "Content-Type: multipart/form-data; boundary=x", "Content-Type:"})
    EXPECT_EQ(ask("POST", kTopics, kNewTopic, {type}).status, 415) << type;
  EXPECT_EQ(changes, 0);
  EXPECT_EQ(ask("POST", kTopics, kNewTopic, {"Content-Type: Application/JSON; charset=utf-8"}).status, 201);
}

struct TokenTest : ApiTest {
  TokenTest()
      : ApiTest({.access = {.token = "secret-token",
                            .token_hint = "It is in a file.",
                            .allowed_hosts = {"broker.internal"}}}) {
    authorization = "";
  }
};

TEST_F(TokenTest, EveryChangeNeedsTheToken) {
  const auto without = ask("POST", kTopics, kNewTopic);
  expect_error(without, 401, 40101,
               "This request needs the header 'Authorization: Bearer TOKEN'. It is in a file.");
  EXPECT_EQ(without.headers.at("www-authenticate"), "Bearer");
  for (const char* wrong :
       {"Authorization: Bearer secret-tokem", "Authorization: Bearer secret-token1", "Authorization: Bearer ",
        "Authorization: Basic secret-token", "Authorization: B"})
    EXPECT_EQ(ask("POST", kTopics, kNewTopic, {wrong}).status, 401) << wrong;
  EXPECT_EQ(ask("DELETE", std::string(kTopics) + "/orders").status, 401);
  EXPECT_EQ(ask("PUT", std::string(kTopics) + "/orders/configs/x", "{}").status, 401);
  EXPECT_EQ(changes, 0);
  EXPECT_EQ(ask("POST", kTopics, kNewTopic, {"Authorization: Bearer secret-token"}).status, 201);
  EXPECT_EQ(get("/topics").status, 200) << "reading from this machine needs no token";
  EXPECT_EQ(ask("GET", kTopics, "", {"Host: Broker.Internal:9080"}).status, 200);
}

TEST_F(Safety, UnknownPathsAndMethods) {
  expect_error(get("/nothing"), 404, 404, "HTTP 404 Not Found");
  expect_error(get("/topics/"), 404, 404, "HTTP 404 Not Found");
  const auto wrong = ask("PUT", kTopics, "{}");
  expect_error(wrong, 405, 405, "HTTP 405 Method Not Allowed");
  EXPECT_EQ(wrong.headers.at("allow"), "GET, POST, HEAD, OPTIONS");
  const auto options = ask("OPTIONS", kTopics);
  EXPECT_EQ(options.status, 204);
  EXPECT_EQ(options.headers.at("allow"), "GET, POST, HEAD, OPTIONS");
  expect_error(get("/livez?a=%zz"), 400, 400, "The URL has an invalid escape.");
  expect_error(get("/topics/%g1"), 400, 400, "The URL has an invalid escape.");
}

TEST_F(Safety, HeadReturnsTheHeaderOfGet) {
  HttpClient client(port());
  const auto head = client.ask("HEAD", "/livez");
  EXPECT_EQ(head.status, 200);
  EXPECT_EQ(head.headers.at("content-length"), "14");
  EXPECT_EQ(client.ask("GET", "/livez").body, "{\"alive\":true}") << "HEAD sent no body";
}

TEST_F(Safety, PipelinedRequestsAreAnsweredInOrder) {
  HttpClient client(port());
  for (int round = 0; round < 5; ++round) EXPECT_EQ(client.ask("GET", "/livez").status, 200);
  client.send(
      "GET /livez HTTP/1.1\r\nHost: localhost\r\n\r\nGET /nothing HTTP/1.1\r\nHost: localhost\r\n\r\n"
      "GET /metrics HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n");
  EXPECT_EQ(client.read().status, 200);
  EXPECT_EQ(client.read().status, 404);
  EXPECT_EQ(client.read().body, "up 1\n");
  EXPECT_TRUE(client.closed());
}

TEST_F(Safety, ExpectContinueIsAnswered) {
  HttpClient client(port());
  client.send(concat("POST ", kTopics, " HTTP/1.1\r\nHost: localhost\r\n", authorization,
                     "\r\nContent-Type: application/json\r\n"
                     "Expect: 100-continue\r\nContent-Length: ",
                     kNewTopic.size(), "\r\n\r\n"));
  EXPECT_EQ(client.read().status, 100);
  client.send(kNewTopic);
  EXPECT_EQ(client.read().status, 201);
}

TEST_F(Safety, NonHttpInputIsRejected) {
  HttpClient client(port());
  client.send("\x16\x03\x01\x02 not http\r\n\r\n");
  EXPECT_EQ(client.read().status, 400);
  EXPECT_TRUE(client.closed());
}

struct LimitsTest : ApiTest {
  LimitsTest()
      : ApiTest({.header_bytes_max = 1024,
                 .body_bytes_max = 1000,
                 .connections_max = 3,
                 .idle_timeout = std::chrono::milliseconds(300),
                 .request_timeout = std::chrono::milliseconds(300),
                 .answer_timeout = std::chrono::milliseconds(200)}) {}
};

TEST_F(LimitsTest, HeadersAndBodiesHaveLimits) {
  EXPECT_EQ(ask("GET", "/livez", "", {"X: " + std::string(2000, 'x')}).status, 431);
  EXPECT_EQ(ask("POST", kTopics, std::string(1001, ' ')).status, 413);
  EXPECT_EQ(ask("POST", kTopics, R"({"topic_name": ")" + std::string(900, 'x') + "\"}").status, 201);
}

TEST_F(LimitsTest, IdleAndSlowConnectionsAreClosed) {
  HttpClient idle(port()), slow(port());
  slow.send("GET /livez HT");
  EXPECT_TRUE(idle.closed());
  EXPECT_TRUE(slow.closed());
}

TEST_F(Safety, UnexpectedBodyIsRejected) {
  for (const char* method : {"GET", "DELETE", "OPTIONS"}) {
    const auto reply = ask(method, kTopics, "{}");
    expect_error(reply, 400, 400, concat("A ", method, " request has no body."));
  }
  HttpClient chunked(port());
  chunked.send("GET /livez HTTP/1.1\r\nHost: localhost\r\nTransfer-Encoding: chunked\r\n\r\n");
  EXPECT_EQ(chunked.read().status, 400) << "without waiting for it";
}

// Larger than the socket buffers, so the client blocks while sending until the server reads.
TEST_F(Safety, ErrorReachesClientThatIsStillSending) {
  const std::size_t limit = ServerOptions().body_bytes_max;
  const auto send = [&](std::string_view type, std::size_t bytes, int status) {
    HttpClient client(port());
    EXPECT_TRUE(client.send(concat("POST ", kTopics, " HTTP/1.1\r\nHost: localhost\r\n", authorization,
                                   "\r\nContent-Type: ", type, "\r\nContent-Length: ", bytes, "\r\n\r\n",
                                   std::string(bytes, ' '))));
    EXPECT_EQ(client.read().status, status);
    EXPECT_TRUE(client.closed());
  };
  send("text/plain", limit, 415);
  send("application/json", limit + 1, 413);
}

struct FewConnections : ApiTest {
  FewConnections() : ApiTest({.connections_max = 3}) {}
};

TEST_F(FewConnections, NewConnectionReplacesTheLongestIdleOne) {
  HttpClient a(port()), b(port()), c(port());
  for (HttpClient* client : {&a, &b, &c, &a}) EXPECT_EQ(client->ask("GET", "/livez").status, 200);
  HttpClient late(port());
  EXPECT_EQ(late.ask("GET", "/livez").status, 200);
  EXPECT_EQ(b.ask("GET", "/livez").status, 0) << "the longest-idle one";
  for (HttpClient* client : {&a, &c}) EXPECT_EQ(client->ask("GET", "/livez").status, 200);
}

// Responses that clients do not read use memory. Above the limit, large ones are rejected and small ones are
// not.
TEST(HeldAnswers, AreBounded) {
  Router router;
  router.add({.method = "GET",
              .path = "/large",
              .operation_id = "large",
              .summary = "",
              .handler = [](RequestPtr, Responder responder) {
                responder.send({.status = 200, .body = std::string(32 * 1024 * 1024, 'x')});
              }});
  router.add({.method = "POST",
              .path = "/change",
              .operation_id = "change",
              .summary = "",
              .handler = [](RequestPtr, Responder responder) {
                responder.send({.status = 200, .body = std::string(128 * 1024, 'x')});
              }});
  router.add({.method = "GET",
              .path = "/small",
              .operation_id = "small",
              .summary = "",
              .handler = [](RequestPtr, Responder responder) { responder.send({.status = 200}); }});
  const auto server = *Server::start(
      {.listeners = {"http://127.0.0.1:0"}, .access = {.token = "t"}, .held_bytes_max = 1}, router);
  const std::uint16_t port = server->ports().front();
  {
    HttpClient unread(port);
    unread.send("GET /large HTTP/1.1\r\nHost: localhost\r\n\r\n");
    EXPECT_EQ(unread.read(true).status, 200) << "a single response may exceed the limit";
    EXPECT_EQ(HttpClient(port).ask("GET", "/large").status, 503);
    EXPECT_EQ(HttpClient(port).ask("GET", "/small").status, 200);
    EXPECT_EQ(HttpClient(port).ask("POST", "/change", "{}", {"Authorization: Bearer t"}).status, 200)
        << "the change has been made";
  }
  for (int attempt = 0; HttpClient(port).ask("GET", "/large").status != 200; ++attempt)
    ASSERT_LT(attempt, 1000) << "the memory of closed connections is still reserved";
}

struct SlowAnswers : testing::Test {
  SlowAnswers() {
    router.add(
        {.method = "GET",
         .path = "/never",
         .operation_id = "never",
         .summary = "",
         .handler = [this](RequestPtr, Responder responder) { kept.push_back(std::move(responder)); }});
    router.add({.method = "GET",
                .path = "/dropped",
                .operation_id = "dropped",
                .summary = "",
                .handler = [](RequestPtr, Responder) {}});
    auto started = Server::start({.listeners = {"http://127.0.0.1:0", "http://127.0.0.1:0"},
                                  .answer_timeout = std::chrono::milliseconds(100)},
                                 router);
    server = std::move(*started);
  }
  std::vector<Responder> kept;
  Router router;
  std::unique_ptr<Server> server;
};

TEST_F(SlowAnswers, TimeOutAndLateOnesAreDropped) {
  ASSERT_EQ(server->ports().size(), 2u);
  EXPECT_EQ(HttpClient(server->ports()[0]).ask("GET", "/never").status, 504);
  const auto dropped = HttpClient(server->ports()[1]).ask("GET", "/dropped");
  EXPECT_EQ(dropped.status, 500);
  HttpClient gone(server->ports()[0]);
  gone.send("GET /never HTTP/1.1\r\nHost: localhost\r\n\r\n");
  EXPECT_EQ(gone.read().status, 504);
  server->stop();
  server.reset();
  ASSERT_EQ(kept.size(), 2u);
  kept[0].send({.status = 200});  // the client has left
}

TEST(Server, StartErrorNamesTheListener) {
  const Router router;
  EXPECT_EQ(Server::start({.listeners = {"https://127.0.0.1:0"}}, router).error(),
            "https://127.0.0.1:0: there is no certificate for https");
  for (const char* bad : {"ftp://127.0.0.1:1", "127.0.0.1:9080", "http://127.0.0.1", "http://127.0.0.1:x"})
    EXPECT_EQ(Server::start({.listeners = {bad}}, router).error(),
              concat("'", bad, "' is not of the form http://host:port or https://host:port"));
  const auto first = Server::start({.listeners = {"http://127.0.0.1:0"}}, router);
  const std::string taken = concat("http://127.0.0.1:", (*first)->ports()[0]);
  EXPECT_EQ(Server::start({.listeners = {taken}}, router).error(),
            concat("Cannot listen on ", taken, ": Address already in use"));
}

struct GuardedReading : ApiTest {
  GuardedReading() : ApiTest({.access = {.readers = Readers::kNone}}) { authorization.clear(); }
};

TEST_F(GuardedReading, OnlyTheRoutesForEverybodyAreOpen) {
  for (const char* path : {"/livez", "/metrics"}) EXPECT_EQ(get(path).status, 200) << path;
  for (const char* path : {"/topics", "/livez/", "//metrics", "/nothing"})
    EXPECT_EQ(get(path).status, 401) << path;
}

TEST(Server, TellsItsAddressesWithTheChosenPorts) {
  const Router router;
  const auto server =
      Server::start({.listeners = {"http://127.0.0.1:0", "http://localhost:0/"}}, router).value();
  EXPECT_EQ(server->addresses(), (std::vector{concat("http://127.0.0.1:", server->ports()[0]),
                                              concat("http://localhost:", server->ports()[1])}));
}

TEST(RouterTable, DecodesAndChecksTheQuery) {
  Router router;
  const auto echo = [](const RequestPtr& request, Responder responder) {
    responder.send({.body = request->query_value("text").value_or("none")});
  };
  router.add({.method = "GET", .path = "/a", .handler = echo, .query = {{"text", "string", ""}}});
  const auto ask = [&router](std::string target) {
    return router.ask({.method = "GET", .path = std::move(target)});
  };
  EXPECT_EQ(ask("/a?&text=a+b%2B%00=%C3%A4&").body, std::string("a b+\0=\xc3\xa4", 8));
  EXPECT_EQ(ask("/a?text").body, "");
  EXPECT_EQ(ask("/a?").body, "none");
  for (const char* target : {"/a?text=%", "/a?text=%4", "/a?text=1&text=2", "/a?other=1"})
    EXPECT_EQ(ask(target).status, 400) << target;
}

TEST(RouterTable, LiteralSegmentsWin) {
  Router router;
  const Handler none = [](RequestPtr, Responder) {};
  router.add({.method = "GET", .path = "/a/{x}/c", .operation_id = "1", .summary = "", .handler = none});
  router.add({.method = "GET", .path = "/a/-/c", .operation_id = "2", .summary = "", .handler = none});
  EXPECT_EQ(router.match("GET", "/a/-/c").route->operation_id, "2");
  const auto match = router.match("HEAD", "/a/b%20b/c");
  EXPECT_EQ(match.route->operation_id, "1");
  EXPECT_EQ(match.parameters.at("x"), "b b");
  EXPECT_EQ(router.match("GET", "/a//c").allowed, "");
  EXPECT_EQ(router.match("GET", "/a").allowed, "");
  EXPECT_TRUE(router.match("GET", "/a/%/c").broken_path);
}

}  // namespace
}  // namespace barnabas::http
