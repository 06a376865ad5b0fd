// The keys are made up, and no request leaves the process. The signatures are those of botocore 1.45, AWS's
// library for Python, at the time of ManualClock.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <future>
#include <map>

#include "common/encoding/base64.h"
#include "security/aws/msk_login.h"
#include "security/oauth/json.h"

namespace barnabas::security::aws {
namespace {

class MskLoginTest : public ::testing::Test {
 protected:
  MskLoginTest() { std::filesystem::create_directories(home + "/.aws"); }
  ~MskLoginTest() override { std::filesystem::remove_all(home); }

  Surroundings around() {
    return {
        [this](const char* name) { return variables.contains(name) ? variables.at(name) : std::string(); },
        [this](http::ClientRequest request) -> Result<http::Response, std::string> {
          asked.push_back(request);
          const auto page = pages.find(request.url.substr(0, request.url.find('?')));
          if (page == pages.end()) return http::Response{403, "<Error><Code>AccessDenied</Code></Error>"};
          return http::Response{200, page->second};
        },
        std::make_shared<const ManualClock>()};
  }
  void set_keys() {
    variables.insert({{"AWS_ACCESS_KEY_ID", "MADEUPID"},
                      {"AWS_SECRET_ACCESS_KEY", "made/up+secret"},
                      {"AWS_SESSION_TOKEN", "made up/token+="}});
  }
  std::string write(const std::string& name, const std::string& text) {
    std::ofstream(home + name) << text;
    return home + name;
  }
  // The client's first message, or the error.
  static std::string message(const BeginLogin& begin,
                             const std::string& host = "b-1.demo.x1.c2.kafka.eu-west-1.amazonaws.com") {
    std::promise<NewLogin> begun;
    auto future = begun.get_future();
    begin(host, [begun = std::move(begun)](NewLogin login) mutable { begun.set_value(std::move(login)); });
    const NewLogin login = future.get();
    return login ? std::string(as_text(*(*login)->answer({}))) : login.error();
  }
  // The id of the keys, or the error.
  std::string found(const JaasEntry& entry = {}) {
    const auto keys = find_keys(entry, around());
    return keys ? keys->secret.id : keys.error();
  }

  const std::string home = concat(::testing::TempDir(), "aws-", ::getpid());
  std::map<std::string, std::string> variables{{"HOME", home},
                                               {"BOTO_CONFIG", home + "/boto"},
                                               {"AWS_ENDPOINT_URL_STS", "http://127.0.0.1:4566"},
                                               {"AWS_EC2_METADATA_SERVICE_ENDPOINT", "http://127.0.0.1:1/"}};
  std::map<std::string, std::string> pages;
  std::vector<http::ClientRequest> asked;
  const std::string role_keys =
      "<R><AccessKeyId>ROLE</AccessKeyId><SecretAccessKey>s</SecretAccessKey><SessionToken>t</SessionToken>"
      "<Expiration>2023-11-14T23:13:20Z</Expiration></R>";
  const std::string local_keys =
      R"({"AccessKeyId":"LOCAL","SecretAccessKey":"s","Token":"t","Expiration":"2023-11-14T23:13:20Z"})";
};

TEST_F(MskLoginTest, SignsTheBrokersNameAsAwsDoes) {
  set_keys();
  variables["AWS_REGION"] = "us-east-2";  // the broker's name goes first
  EXPECT_EQ(Json::parse(message(msk_logins("AWS_MSK_IAM", {}, around()))),
            (Json{{"version", "2020_10_22"},
                  {"host", "b-1.demo.x1.c2.kafka.eu-west-1.amazonaws.com"},
                  {"user-agent", "barnabas"},
                  {"action", "kafka-cluster:Connect"},
                  {"x-amz-algorithm", "AWS4-HMAC-SHA256"},
                  {"x-amz-credential", "MADEUPID/20231114/eu-west-1/kafka-cluster/aws4_request"},
                  {"x-amz-date", "20231114T221320Z"},
                  {"x-amz-expires", "900"},
                  {"x-amz-security-token", "made up/token+="},
                  {"x-amz-signature", "b1b1debfcad624f6fb336804922aa843c87c84945c625f6f6d59bbf87d867952"},
                  {"x-amz-signedheaders", "host"}}));
}

TEST_F(MskLoginTest, TheTokenIsASignedAddress) {
  set_keys();
  EXPECT_EQ(message(msk_logins("OAUTHBEARER", {}, around()), "localhost"),
            "the region of localhost is not known: set AWS_REGION");
  variables["AWS_DEFAULT_REGION"] = "eu-west-1";
  const std::string sent = message(msk_logins("OAUTHBEARER", {}, around()), "localhost");
  const std::string token = sent.substr(sent.find(' ') + 1, sent.size() - sent.find(' ') - 3);
  EXPECT_THAT(std::string(as_text(base64_decode(token, Base64::kUrlSafe).value_or(Buffer()))),
              ::testing::HasSubstr("=d19999fc04578023d65b36c6eb95e646f91d7523df73d3e2574466aa20297bc9&"));
}

TEST_F(MskLoginTest, AssumesARoleWithItsOwnKeys) {
  set_keys();
  const JaasEntry entry{"IAMLoginModule",
                        {{"awsRoleArn", "arn:aws:iam::1:role/r"}, {"awsStsRegion", "eu-west-1"}}};
  EXPECT_EQ(found(entry), "cannot get keys for AWS: STS answers with status 403, AccessDenied");
  pages["http://127.0.0.1:4566/"] = role_keys;
  EXPECT_EQ(found(entry), "ROLE");
  EXPECT_THAT(asked.back().url,
              ::testing::HasSubstr("=b565adbfac1624b2255997b1d11560452d990a17c767247773f3ba8bb1172173"));
}

TEST_F(MskLoginTest, TakesTheFirstSourceThatIsSet) {
  pages = {{"http://127.0.0.1:1/latest/api/token", "session"},
           {"http://127.0.0.1:1/latest/meta-data/iam/security-credentials/", "web\n"},
           {"http://127.0.0.1:1/latest/meta-data/iam/security-credentials/web", local_keys},
           {"http://127.0.0.1:2/keys", local_keys},
           {"http://127.0.0.1:4566/", role_keys}};
  EXPECT_EQ(found(), "LOCAL");
  EXPECT_EQ(asked.front().method, "PUT");
  EXPECT_EQ(asked.back().headers.at(0).second, "session");
  variables["AWS_EC2_METADATA_DISABLED"] = "True";
  EXPECT_THAT(found(), ::testing::HasSubstr("none are set; see AWS_ACCESS_KEY_ID"));
  variables["AWS_CONTAINER_CREDENTIALS_FULL_URI"] = "http://127.0.0.1:2/keys";
  variables["AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE"] = write("/pod", "of the pod\n");
  EXPECT_EQ(found(), "LOCAL");
  EXPECT_EQ(asked.back().headers.at(0).second, "of the pod");
  write(
      "/.aws/credentials",
      "[default]\r\naws_access_key_id = FILE\r\naws_secret_access_key=s\n[ other ]\naws_access_key_id=OTHER\n"
      "aws_secret_access_key=s\n[half]\naws_access_key_id=HALF\n");
  EXPECT_EQ(found(), "FILE");
  variables["AWS_PROFILE"] = "half";
  EXPECT_THAT(found(), ::testing::HasSubstr("has no complete keys"));
  variables["AWS_WEB_IDENTITY_TOKEN_FILE"] = write("/identity", "a.b.c\n");
  variables["AWS_ROLE_ARN"] = "arn:r";
  EXPECT_EQ(found(), "ROLE");
  EXPECT_EQ(asked.back().body,
            "Action=AssumeRoleWithWebIdentity&RoleArn=arn%3Ar&RoleSessionName=barnabas&Version=2011-06-15&"
            "WebIdentityToken=a.b.c");
  set_keys();
  EXPECT_EQ(found(), "MADEUPID");
  EXPECT_EQ(found({"IAMLoginModule", {{"awsProfileName", "other"}}}), "OTHER");
  EXPECT_THAT(found({"IAMLoginModule", {{"awsProfileName", "none"}}}),
              ::testing::HasSubstr("has no profile none"));
}

// compat-tests/proxy/tests/aws_profiles_test.py compares the choice of keys with botocore's.
TEST_F(MskLoginTest, AProfileGivesTheRegionAndTheOptionsOfItsRole) {
  variables.erase("AWS_ENDPOINT_URL_STS");
  pages["http://127.0.0.1:3/"] = role_keys;
  write("/.aws/config",
        "[default]\nregion = eu-north-1\nservices = local\nrole_arn = arn:r\nsource_profile = default\n"
        "external_id = x\nduration_seconds = 900\naws_access_key_id = BASE\naws_secret_access_key = s\n"
        "[services local]\nsts =\n  endpoint_url = http://127.0.0.1:3\n");
  EXPECT_THAT(message(msk_logins("AWS_MSK_IAM", {}, around()), "localhost"),
              ::testing::HasSubstr("ROLE/20231114/eu-north-1/"));
  ASSERT_EQ(asked.size(), 1u);
  EXPECT_THAT(
      asked[0].url,
      ::testing::HasSubstr("DurationSeconds=900&ExternalId=x&RoleArn=arn%3Ar&RoleSessionName=barnabas&"));
  EXPECT_THAT(asked[0].url, ::testing::HasSubstr("BASE%2F20231114%2Feu-north-1%2Fsts"));
}

TEST_F(MskLoginTest, ASourceThatCannotBeUsedEndsTheSearch) {
  variables["AWS_CONTAINER_CREDENTIALS_FULL_URI"] = "http://127.0.0.1:2/keys";
  pages["http://127.0.0.1:2/keys"] = local_keys;
  for (const auto& [text, error] : std::map<std::string, std::string>{
           {"sso_role_name = r", "uses SSO, which is not supported"},
           {"login_session = s", "uses login_session, which is not supported"},
           {"credential_process = false", "uses credential_process, which is not supported"},
           {"role_arn = r\nmfa_serial = 1\ncredential_source = EcsContainer", "uses mfa_serial"},
           {"region = r\n  role_arn = r", "line 3 of " + home + "/.aws/config is indented below a value"},
           {"secret", "line 2 of " + home + "/.aws/config is not like KEY = VALUE"}}) {
    write("/.aws/config", "[default]\n" + text);
    EXPECT_THAT(found(), ::testing::HasSubstr(error));
  }
  write("/.aws/config", "");
  EXPECT_THAT(found({"IAMLoginModule", {{"awsRoleSecretAccessKey", "s"}}}),
              ::testing::HasSubstr("the JAAS entry has no complete keys"));
  variables["AWS_CREDENTIAL_FILE"] = home + "/old";
  EXPECT_THAT(found(), ::testing::HasSubstr("AWS_CREDENTIAL_FILE is not supported"));
  EXPECT_TRUE(asked.empty());
}

TEST_F(MskLoginTest, KeepsKeysOnlyUntilTheyEnd) {
  variables["AWS_CONTAINER_CREDENTIALS_FULL_URI"] = "http://127.0.0.1:2/keys";
  const BeginLogin begin = msk_logins("AWS_MSK_IAM", {}, around());
  for (const std::string answer :
       {"", "[1]", R"({"AccessKeyId":"a","SecretAccessKey":"s","Expiration":"soon"})"}) {
    pages["http://127.0.0.1:2/keys"] = answer;
    EXPECT_THAT(message(begin),
                ::testing::StartsWith("cannot get keys for AWS: the container's endpoint has"));
  }
  for (const char* now : {"2023-11-14T22:13:20Z", "2023-11-15T00:13:20.000+02:00"}) {
    pages["http://127.0.0.1:2/keys"] =
        concat(R"({"AccessKeyId":"ENDING","SecretAccessKey":"s","Expiration":")", now, "\"}");
    EXPECT_THAT(message(begin), ::testing::HasSubstr("ENDING/"));
  }
  pages["http://127.0.0.1:2/keys"] = local_keys;
  EXPECT_THAT(message(begin), ::testing::HasSubstr("LOCAL/"));
  asked.clear();
  EXPECT_THAT(message(begin), ::testing::HasSubstr("LOCAL/"));
  EXPECT_TRUE(asked.empty());
}

}  // namespace
}  // namespace barnabas::security::aws
