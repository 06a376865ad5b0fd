#include "network/http/gate.h"

#include <gtest/gtest.h>

namespace barnabas::http {
namespace {

RequestHead from_elsewhere(Audience audience, const std::string& authorization = "") {
  return {.method = "GET", .audience = audience, .host = "10.0.0.7:9080", .authorization = authorization};
}

// 0 if the request is allowed.
int refusal_of(const Access& options, const RequestHead& head) {
  return Gate(options).check(head).value_or(Response{.status = 0}).status;
}

constexpr Audience kOpenAudiences[] = {Audience::kEverybody, Audience::kMonitors, Audience::kProbes};

TEST(Gate, AllowsNamesThatNoOtherSiteCanHave) {
  const Access options{.allowed_hosts = {"<local>", "*.svc"}};
  for (const char* host : {"kafka:9080", "Kafka", "kafka.default.SVC:9080", "kafka.default.svc."})
    EXPECT_EQ(refusal_of(options, {.method = "GET", .host = host}), 0) << host;
  for (const char* host : {"example.com:9080", "kafka.", "a.svc.example.com", "example.notsvc", ""})
    EXPECT_EQ(refusal_of(options, {.method = "GET", .host = host}), 403) << host;
  EXPECT_EQ(refusal_of({.allowed_hosts = {"*"}}, {.method = "GET", .host = "any.name"}), 0);
}

TEST(Gate, ProgramsButNoPagesMonitorUnderAnyName) {
  std::vector<RequestHead> heads = {{.method = "GET", .is_scrape = true}};
  for (const Audience audience : kOpenAudiences) heads.push_back({.method = "GET", .audience = audience});
  for (RequestHead& head : heads) {
    EXPECT_EQ(refusal_of({}, head), 0) << "a probe of HTTP/1.0 names no host";
    head.host = "kafka-1.example.com:9080";
    EXPECT_EQ(refusal_of({}, head), 0);
    RequestHead browser = head, disguised = head, script = head, change = head;
    browser.user_agent = "Mozilla/5.0 (X11; Linux x86_64)";
    disguised.has_headers_of_page = true;
    script.origin = "http://" + head.host;
    change.method = "POST";
    for (const RequestHead& other : {browser, disguised, script, change})
      EXPECT_EQ(refusal_of({}, other), 403);
  }
  EXPECT_EQ(refusal_of({.readers = Readers::kNone}, heads.front()), 401) << "the name grants no right";
}

TEST(Gate, ARouteForProgramsIsClosedToPages) {
  RequestHead head{.method = "DELETE", .audience = Audience::kPrograms, .host = "localhost"};
  EXPECT_EQ(refusal_of({}, head), 0);
  EXPECT_EQ(refusal_of({.is_read_only = true}, head), 403);
  EXPECT_TRUE(Gate({.check_user = [](std::string, UserAnswer) {}}).needs_user(head));
  head.origin = "http://localhost";
  EXPECT_EQ(refusal_of({}, head), 401);
}

TEST(Gate, AnotherProductsApiTakesAnyHostOnlyIfAPageCannotUseThat) {
  Access access;
  allow_private_hosts(access);
  for (const char* host : {"schema-registry:8081", "localhost", "registry.kafka.svc.cluster.local", ""})
    EXPECT_FALSE(Gate(access, true).check({.method = "GET", .host = host})) << host;
  EXPECT_TRUE(Gate(access, true).check({.method = "GET", .host = "example.com"}));
  EXPECT_FALSE(Gate(access, true).check({.method = "GET", .host = "example.com", .is_encrypted = true}));
  access.check_user = [](std::string, UserAnswer) {};
  EXPECT_FALSE(Gate(access, true).check({.method = "GET", .host = "example.com"}));
}

TEST(Gate, AnotherProductsApiOnTheNetworkChecksOnlyTheHostsOfBrowsers) {
  RequestHead head{.method = "GET", .host = "registry.streaming:8081", .listener_is_local = false};
  EXPECT_EQ(refusal_of({}, head), 403) << "our own API checks every host";
  const Gate gate({}, true);
  for (const char* program : {"", "Java/17.0.15", "node", "Mozilla/5.0 (Windows NT) WindowsPowerShell/5.1"}) {
    head.user_agent = program;
    EXPECT_FALSE(gate.check(head)) << program;
  }
  head.user_agent = "Mozilla/5.0 (X11; Linux x86_64) Gecko/20100101 Firefox/140.0";
  EXPECT_TRUE(gate.check(head));
  head.user_agent = "a page has chosen this";
  head.has_headers_of_page = true;
  EXPECT_TRUE(gate.check(head));
  head.has_headers_of_page = false;
  head.origin = "http://registry.streaming:8081";
  EXPECT_TRUE(gate.check(head));
}

TEST(Gate, HidesNamesOfTopicsFromOtherMachines) {
  Access options{.token = "secret", .readers = Readers::kNone, .hides_names = true};
  RequestHead metrics = from_elsewhere(Audience::kMonitors), readiness = from_elsewhere(Audience::kProbes);
  EXPECT_EQ(refusal_of(options, metrics), 401);
  EXPECT_EQ(refusal_of(options, from_elsewhere(Audience::kMonitors, "Bearer secret")), 0);
  EXPECT_EQ(refusal_of(options, readiness), 0);
  readiness.has_query = true;
  EXPECT_EQ(refusal_of(options, readiness), 401);
  options.check_user = [](std::string, UserAnswer) {};
  EXPECT_TRUE(Gate(options).needs_user(metrics));
  metrics.peer_is_local = true;
  EXPECT_FALSE(Gate(options).needs_user(metrics));
}

TEST(Gate, ReadersDecideWhoNeedsTheToken) {
  for (const Readers readers : {Readers::kEverybody, Readers::kThisMachine, Readers::kNone}) {
    const Access options{.token = "secret", .readers = readers};
    for (const Audience audience : kOpenAudiences)
      EXPECT_EQ(refusal_of(options, from_elsewhere(audience)), 0);
    RequestHead head = from_elsewhere(Audience::kReaders, "Bearer other");
    EXPECT_EQ(refusal_of(options, head), readers == Readers::kEverybody ? 0 : 401);
    head.peer_is_local = true;
    EXPECT_EQ(refusal_of(options, head), readers == Readers::kNone ? 401 : 0);
    EXPECT_EQ(refusal_of(options, from_elsewhere(Audience::kReaders, "bearer secret")), 0);
  }
}

TEST(Gate, ChangesNeedTheTokenFromEverywhere) {
  for (const bool is_local : {false, true}) {
    RequestHead head{
        .method = "DELETE", .audience = Audience::kEverybody, .host = "localhost", .peer_is_local = is_local};
    EXPECT_EQ(refusal_of({.token = "secret"}, head), 401);
    head.authorization = "Bearer ";
    EXPECT_EQ(refusal_of({}, head), 401) << "without a token, changes are not possible";
  }
}

TEST(Gate, NoUserReplacesTheTokenOfItsHolders) {
  const Access options{.token = "secret", .check_user = [](std::string, UserAnswer) {}};
  EXPECT_EQ(refusal_of(options, from_elsewhere(Audience::kTokenHolders, "Basic YTpi")), 401);
  EXPECT_EQ(refusal_of(options, from_elsewhere(Audience::kTokenHolders, "Bearer secret")), 0);
}

TEST(Gate, ReadsAddresses) {
  EXPECT_TRUE(is_loopback_address("127.8.8.8"));
  EXPECT_TRUE(is_loopback_address("::ffff:127.0.0.1"));
  EXPECT_FALSE(is_loopback_address("128.0.0.1"));
  EXPECT_EQ(host_name_of("[::1]:9"), "::1");
  EXPECT_EQ(host_name_of("::1"), "::1");
  EXPECT_EQ(host_name_of("[::1"), "");
}

}  // namespace
}  // namespace barnabas::http
