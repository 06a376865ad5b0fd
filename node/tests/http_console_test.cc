#include <gmock/gmock.h>

#include "node/tests/api_test.h"
#include "services/console/files.h"
#include "services/console/routes.h"

namespace barnabas::services {
namespace {

struct ConsoleFiles : ApiTest {
  ConsoleFiles() : ApiTest(broker::ConfigTexts{{"admin.authentication", "basic"}}) { authorization.clear(); }
};

TEST_F(ConsoleFiles, NeedNoTokenAndForbidInlineAndForeignCode) {
  ASSERT_GT(console::files().size(), 20u);
  for (const console::File& file : console::files()) {
    const Reply reply = get(concat("/console/", file.name));
    EXPECT_EQ(reply.body, file.content) << file.name;
    const std::string& policy = reply.headers.at("content-security-policy");
    EXPECT_TRUE(policy.starts_with("default-src 'none'") && !policy.contains("unsafe")) << policy;
  }
  EXPECT_EQ(get("/console/").headers.at("content-type"), "text/html; charset=utf-8");
  EXPECT_EQ(get("/console").headers.at("location"), "console/");
}

TEST_F(ConsoleFiles, LeadToNothingElse) {
  for (const char* path :
       {"/console/missing.js", "/console/../v3/clusters", "/console/../metrics", "/console//"})
    EXPECT_THAT(get(path).status, testing::AnyOf(401, 404)) << path;
  EXPECT_EQ(get("/v3/clusters").status, 401);
}

struct ReadOnlyEndpoint : ApiTest {
  ReadOnlyEndpoint() : ApiTest(broker::ConfigTexts{{"admin.read.only", "true"}}) {}
};

TEST_F(ReadOnlyEndpoint, RefusesEveryChangeDespiteTheToken) {
  for (const Row& route : all_rows()) {
    if (route.method == "GET") continue;
    expect_error(ask(route.method, route.path), 403, 403, "This endpoint is read-only.");
  }
  EXPECT_EQ(ask("OPTIONS", "/v3/clusters/c/topics").headers.at("allow"), "GET, HEAD, OPTIONS");
  EXPECT_EQ(get("/v3/clusters").status, 200);
}

TEST(ConsoleUrl, NamesLocalhostForAWildcardAddress) {
  EXPECT_EQ(console::url_of("http://0.0.0.0:9080"), "http://localhost:9080/console/");
  EXPECT_EQ(console::url_of("https://[::]:1"), "https://localhost:1/console/");
  EXPECT_EQ(console::url_of("http://10.0.0.7:9080"), "http://10.0.0.7:9080/console/");
}

}  // namespace
}  // namespace barnabas::services
