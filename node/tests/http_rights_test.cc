// Goes over all rows of the admin API as a user who has no right.
#include "common/encoding/base64.h"
#include "node/tests/api_test.h"

namespace barnabas::services {
namespace {

struct RowRights : ApiTest {
  RowRights()
      : ApiTest(broker::ConfigTexts{
            {"listeners", "PLAINTEXT://127.0.0.1:0,SASL_PLAINTEXT://127.0.0.1:0,CONTROLLER://127.0.0.1:0"},
            {"listener.security.protocol.map",
             "PLAINTEXT:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT"},
            {"sasl.enabled.mechanisms", "PLAIN"},
            {"listener.name.sasl_plaintext.plain.sasl.jaas.config",
             "x.PlainLoginModule required user_eve=\"secret\";"},
            {"admin.authentication", "basic"}}) {
    make_groups();
    write_text("orders", 0, "a");
    authorization = "Authorization: Basic " + base64_encode(as_bytes("eve:secret"), Base64::kStandard);
  }
};

TEST_F(RowRights, ARouteWithARightRefusesTheUser) {
  for (const Row& row : all_rows()) {
    if (!row.right.operation) continue;
    const Reply reply = ask(row.method, path_of(row.path), row.request_schema.empty() ? "" : "{}");
    EXPECT_EQ(reply.json()["error_code"], 40301) << row.id << ": " << reply.body;
  }
}

TEST_F(RowRights, TheOtherRoutesNameNoTopicAndNoGroup) {
  for (const Row& row : all_rows()) {
    if (row.right.operation || row.method != "GET") continue;
    const std::string body = get(path_of(row.path)).body;
    for (const char* name : {"orders", "payments", "group/1", "shared", "words"})
      EXPECT_FALSE(body.contains(name)) << row.id << ": " << body;
  }
}

TEST_F(RowRights, TheOtherRoutesChangeNothing) {
  const std::map<std::string_view, std::string_view> bodies = {
      {"createTopic", R"({"topic_name": "new"})"},
      {"produceRecord", "{}"},
      {"produceRecordsBatch", R"({"entries": [{"id": "1"}]})"},
      {"registerSchema", R"({"schema": "1"})"},
      {"abortTransaction", R"({"transactional_id": "t"})"}};
  for (const Row& row : all_rows()) {
    if (row.right.operation || row.method == "GET") continue;
    ASSERT_TRUE(bodies.contains(row.id)) << row.id << " has no right in its row, so it needs a body here";
    const Reply reply = ask(row.method, path_of(row.path), bodies.at(row.id));
    EXPECT_TRUE(reply.body.contains(R"("error_code":40301)")) << row.id << ": " << reply.body;
  }
}

}  // namespace
}  // namespace barnabas::services
