#include "services/doctor/bundle.h"

#include <gtest/gtest.h>

#include "services/admin/json.h"
#include "services/doctor/rules.h"

namespace barnabas::services::doctor {
namespace {

report::Reply reply_with_planted_secrets(const std::string& target) {
  if (target == "/v3/clusters") return {200, R"({"data":[{"metadata":{"self":"http://h/v3/clusters/c"}}]})"};
  if (target.ends_with("/findings")) {
    const ByteView key = as_bytes(std::string_view("planted"));
    const std::vector<std::optional<Buffer>> keys(1, Buffer(key.begin(), key.end()));
    cluster::Skew skew;
    skew.of_partition = skew.of_topic = 100;
    const Finding hot = hot_partition({"t"}, skew, 0, keys);
    EXPECT_TRUE(hot.evidence.contains("planted"));
    const Finding invalid =
        finding_of_mistake({.kind = ClientEvent::Kind::kRefusedRecords, .detail = "planted"}, {}).value();
    EXPECT_TRUE(invalid.evidence.contains("planted"));
    Json found = Json::array();
    for (const Finding* one : {&hot, &invalid})
      found.push_back({{"check", one->check}, {"evidence", one->evidence}});
    return {200, to_text({{"data", found}, {"check", hot.check}})};
  }
  if (target.ends_with("/configs?second"))
    return {200, R"({"data":["s3://u:planted@host/a?k=planted","s3://u:planted?@h/?m=a@planted"]})"};
  if (target.contains("/configs")) return {200, R"({"data":[],"metadata":{"next":"http://h/x?second"}})"};
  if (target.ends_with("/quorum")) return {503, R"({"message":"No leader."})"};
  return {200, "{}"};
}

TEST(SupportBundles, FollowPagesAndHideKeysAndLogins) {
  const Bundle bundle =
      make_bundle(std::vector{BundleSource{"", reply_with_planted_secrets}}, "/findings").value();
  EXPECT_FALSE(bundle.json.contains("planted")) << bundle.json;
  EXPECT_TRUE(bundle.json.contains("s3://(hidden)@host/a?(hidden)"));
  EXPECT_TRUE(bundle.json.contains("It got 100%"));
  EXPECT_EQ(bundle.gaps, std::vector<std::string>{"/barnabas/v1/clusters/c/quorum: No leader."});
}

}  // namespace
}  // namespace barnabas::services::doctor
