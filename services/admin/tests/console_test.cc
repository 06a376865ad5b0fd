#include "services/admin/tests/support.h"
#include "services/console/files.h"

namespace barnabas::admin {
namespace {

struct ConsoleFiles : ApiTest {
  ConsoleFiles() : ApiTest({.readers = Readers::kNone}) { authorization.clear(); }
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
    EXPECT_EQ(get(path).status, 404) << path;
  EXPECT_EQ(get("/v3/clusters").status, 401);
}

struct ReadOnlyEndpoint : ApiTest {
  ReadOnlyEndpoint() : ApiTest({.is_read_only = true}) {}
};

TEST_F(ReadOnlyEndpoint, RefusesEveryChangeDespiteTheToken) {
  for (const Route& route : router.routes()) {
    if (route.method == "GET") continue;
    expect_error(ask(route.method, route.path), 403, 403, "This endpoint is read-only.");
  }
  EXPECT_EQ(ask("OPTIONS", "/v3/clusters/c/topics").headers.at("allow"), "GET, HEAD, OPTIONS");
  EXPECT_EQ(get("/v3/clusters").status, 200);
}

TEST(ConsoleUrl, NamesLocalhostForAWildcardAddress) {
  EXPECT_EQ(console_url("http://0.0.0.0:9080"), "http://localhost:9080/console/");
  EXPECT_EQ(console_url("https://[::]:1"), "https://localhost:1/console/");
  EXPECT_EQ(console_url("http://10.0.0.7:9080"), "http://10.0.0.7:9080/console/");
}

}  // namespace
}  // namespace barnabas::admin
