// The HTTP endpoint with the users and the ACLs of the broker.
#include <gtest/gtest.h>

#include <nlohmann/json.hpp>

#include "common/encoding/base64.h"
#include "common/strings/text.h"
#include "node/tests/running_server.h"
#include "security/sasl/oauthbearer.h"
#include "security/sasl/plain.h"
#include "services/users.h"

namespace barnabas::node {
namespace {

std::string basic(std::string_view user_and_password) {
  return concat("Basic ", base64_encode(as_bytes(user_and_password), Base64::kStandard));
}

constexpr std::string_view kRoot = "root:root-secret", kAlice = "alice:alice-secret", kBob = "bob:bob-secret";

// alice may read orders, and bob may write them.
class HttpUsersTest : public ::testing::Test {
 protected:
  static void SetUpTestSuite() {
    running = std::make_unique<RunningServer>(broker::ConfigTexts{
        {"listeners", "PLAINTEXT://127.0.0.1:0,SASL_PLAINTEXT://127.0.0.1:0,CONTROLLER://127.0.0.1:0"},
        {"listener.security.protocol.map",
         "PLAINTEXT:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT"},
        {"sasl.enabled.mechanisms", "PLAIN"},
        {"listener.name.sasl_plaintext.plain.sasl.jaas.config",
         "x.PlainLoginModule required user_root=\"root-secret\" user_alice=\"alice-secret\";"},
        {"barnabas.initial.scram.users", "SCRAM-SHA-512=[name=bob,password=bob-secret]"},
        {"admin.authentication", "basic"},
        {"authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer"},
        {"super.users", "User:ANONYMOUS;User:root"}});
    for (const char* topic : {"orders", "salaries"})
      EXPECT_EQ(ask(kRoot, "POST", running->in_cluster("/topics"), {{"topic_name", topic}}).status, 201u);
    allow("User:alice", "READ");
    allow("User:bob", "WRITE");
  }
  static void TearDownTestSuite() { running.reset(); }

  static HttpReply ask(std::string_view user, std::string_view method, const std::string& target,
                       const Json& body = {}) {
    return ask_http_as(running->http_port(), user.empty() ? "" : basic(user), method, target,
                       body.is_null() ? "" : body.dump());
  }
  static HttpReply get(std::string_view user, const std::string& path) {
    return ask(user, "GET", running->in_cluster(path));
  }
  static void allow(std::string_view principal, std::string_view operation) {
    const Json acl{{"resource_type", "TOPIC"}, {"resource_name", "orders"}, {"pattern_type", "LITERAL"},
                   {"principal", principal},   {"host", "127.0.0.1"},       {"operation", operation},
                   {"permission", "ALLOW"}};
    EXPECT_EQ(ask(kRoot, "POST", running->in_cluster("/acls"), acl).status, 201u);
  }
  static std::vector<std::string> topics_of(std::string_view user) {
    std::vector<std::string> names;
    const Json list = get(user, "/topics?include_authorized_operations=true").json();
    for (const Json& topic : list["data"])
      names.push_back(
          concat(topic["topic_name"].get<std::string>(), " ", topic["authorized_operations"].dump()));
    return names;
  }

  static std::unique_ptr<RunningServer> running;
};
std::unique_ptr<RunningServer> HttpUsersTest::running;

TEST_F(HttpUsersTest, NeedAPasswordAlsoOnThisMachine) {
  for (const std::string_view wrong :
       {"", "alice:", "alice:other", "nobody:alice-secret", "bob:alice-secret"}) {
    const HttpReply reply = get(wrong, "/topics");
    EXPECT_EQ(reply.status, 401u) << wrong;
    EXPECT_EQ(reply.authenticate, R"(Basic realm="Barnabas", charset="UTF-8")");
  }
  for (const std::string_view right : {kRoot, kAlice, kBob})
    EXPECT_EQ(get(right, "/topics").status, 200u) << right;
  EXPECT_EQ(ask("", "GET", "/livez").status, 200u);
  EXPECT_EQ(ask("", "GET", "/metrics").status, 200u);
}

TEST_F(HttpUsersTest, SeeWhatTheirAclsAllow) {
  EXPECT_EQ(topics_of(kAlice), std::vector<std::string>{R"(orders ["READ","DESCRIBE"])"});
  EXPECT_EQ(topics_of(kBob), std::vector<std::string>{R"(orders ["WRITE","DESCRIBE"])"});
  EXPECT_EQ(topics_of(kRoot).size(), 2u);
  for (const char* topic : {"salaries", "missing"}) {
    const HttpReply refused = get(kAlice, concat("/topics/", topic));
    EXPECT_EQ(refused.status, 403u);
    EXPECT_EQ(refused.json()["error_code"], 40301);
  }
  EXPECT_EQ(get(kAlice, "/acls").status, 403u);
  EXPECT_EQ(get(kAlice, "/topics/orders/configs").status, 403u);
  EXPECT_EQ(get(kRoot, "/topics/orders/configs").status, 200u);
}

TEST_F(HttpUsersTest, ReadAndWriteWithTheirAcls) {
  const std::string records = running->in_cluster("/topics/orders/records");
  const Json record{{"value", {{"type", "STRING"}, {"data", "first"}}}};
  EXPECT_EQ(ask(kBob, "POST", records, record).status, 200u);
  EXPECT_EQ(ask(kAlice, "POST", records, record).json()["error_code"], 40301);
  EXPECT_EQ(ask(kAlice, "GET", "/barnabas/v1/topics/orders/records?offset=0").json()["data"].size(), 1u);
  EXPECT_EQ(ask(kBob, "GET", "/barnabas/v1/topics/orders/records").status, 403u);
  EXPECT_EQ(ask(kAlice, "DELETE", running->in_cluster("/topics/orders")).status, 403u);
}

TEST_F(HttpUsersTest, TheTokenAllowsEverything) {
  EXPECT_EQ(running->get(running->in_cluster("/topics/salaries")).status, 200u);
  EXPECT_EQ(ask_http(running->http_port(), "wrong", "GET", "/v3/clusters", "").status, 401u);
}

// Runs everything at once, and counts the expensive checks.
class CountingScheduler final : public Scheduler {
 public:
  TimerId after(std::chrono::milliseconds, Task task) override {
    task();
    return 1;
  }
  bool cancel(TimerId) override { return false; }
  void run_blocking(const Work&, Task task) override {
    ++checks;
    task();
  }
  int checks = 0;
};

// A listener with one user for PLAIN and one token for OAUTHBEARER.
std::shared_ptr<const security::ListenerLogin> plain_and_token() {
  const auto passwords =
      std::make_shared<const security::Passwords>(security::Passwords{{"alice", "secret"}});
  const security::CheckToken check =
      [](std::string_view token) -> Result<security::AcceptedToken, std::string> {
    if (token != "right") return unexpected(std::string("unknown"));
    return security::AcceptedToken{.user = "carol"};
  };
  security::ListenerLogin login;
  login.mechanisms.push_back({"PLAIN", [passwords] { return security::plain_server(passwords); }});
  login.mechanisms.push_back({"OAUTHBEARER", [check] { return security::oauthbearer_server(check); }});
  return std::make_shared<const security::ListenerLogin>(std::move(login));
}

class HttpLogins : public ::testing::Test {
 protected:
  // The principal, or "refused".
  std::string ask(const std::string& authorization) {
    std::string principal;
    users->check(authorization, [&](const Result<http::User, http::Response>& answer) {
      principal = answer ? answer->principal : "refused";
    });
    return principal;
  }

  CountingScheduler scheduler;
  ManualClock clock;
  services::Realms realms{{"first", {plain_and_token()}}};
  const std::shared_ptr<services::Users> users =
      std::make_shared<services::Users>([this] { return realms; }, scheduler, clock);
};

TEST_F(HttpLogins, AreRememberedForTenSeconds) {
  EXPECT_EQ(ask(basic("alice:secret")), "User:alice");
  EXPECT_EQ(ask(basic("alice:secret")), "User:alice");
  EXPECT_EQ(scheduler.checks, 1);
  EXPECT_EQ(ask(basic("alice:Secret")), "refused");
  EXPECT_EQ(ask(basic("alice:Secret")), "refused");
  EXPECT_EQ(scheduler.checks, 3);
  clock.advance_ms(10'000);
  EXPECT_EQ(ask(basic("alice:secret")), "User:alice");
  EXPECT_EQ(scheduler.checks, 4);
}

TEST_F(HttpLogins, AreForgottenWhenTheUsersChange) {
  EXPECT_EQ(ask(basic("alice:secret")), "User:alice");
  realms[0].logins[0] = std::make_shared<const security::ListenerLogin>();
  EXPECT_EQ(ask(basic("alice:secret")), "refused");
}

TEST_F(HttpLogins, CanUseATokenOfTheListener) {
  EXPECT_EQ(ask("Bearer right"), "User:carol");
  for (const char* wrong :
       {"Bearer wrong", "Bearer ", "Bearer", "", "Basic", "Basic !", "Basic YQ==", "Digest x"})
    EXPECT_EQ(ask(wrong), "refused") << wrong;
  EXPECT_EQ(ask(concat("Bearer right", '\x01', "auth=Bearer right")), "refused");
}

}  // namespace
}  // namespace barnabas::node
