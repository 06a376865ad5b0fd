#include "security/aws/msk_login.h"

#include <algorithm>
#include <utility>

#include "common/encoding/base64.h"
#include "common/encoding/json.h"
#include "common/logging.h"
#include "common/strings/letter_case.h"
#include "common/strings/text.h"
#include "security/oauth/json.h"
#include "security/sasl/message.h"
#include "security/sasl/oauthbearer.h"

namespace barnabas::security::aws {
namespace {

const Logger login_logger("security.MskLogin");

constexpr std::string_view kOwnMechanism = "AWS_MSK_IAM";
constexpr std::string_view kUserAgent = "barnabas";

// One message, which the broker accepts or refuses.
class MskClient final : public SaslClient {
 public:
  explicit MskClient(std::string message) : message_(std::move(message)) {}
  Result<Buffer, std::string> answer(ByteView) override { return message_of(message_); }
  bool is_complete(ByteView) override { return true; }

 private:
  const std::string message_;
};

// Brokers have names such as b-1.NAME.ID.c2.kafka.REGION.amazonaws.com. Empty for other names.
std::string region_in(const std::string& host) {
  const std::vector<std::string> labels = split(lower_case(host), '.');
  const auto aws = std::ranges::find(labels, "amazonaws");
  if (aws == labels.end() || aws - labels.begin() < 2 || !aws[-2].starts_with("kafka")) return {};
  return aws[-1];
}

Query connect_query(const std::string& host, const std::string& region, const Keys& keys,
                    std::int64_t now_ms) {
  return sign({{"Action", "kafka-cluster:Connect"}}, {host, region, "kafka-cluster"}, keys, now_ms);
}

NewLogin own_login(const std::string& host, const std::string& region, const Keys& keys,
                   std::int64_t now_ms) {
  Json message{{"version", "2020_10_22"}, {"host", host}, {"user-agent", kUserAgent}};
  for (const auto& [name, value] : connect_query(host, region, keys, now_ms))
    message[lower_case(name)] = value;
  return std::make_unique<MskClient>(json::print(message));
}

// The token is a signed address, which nobody requests.
NewLogin token_login(const std::string& region, const Keys& keys, std::int64_t now_ms) {
  const std::string host = concat("kafka.", region, ".amazonaws.com");
  const std::string url = concat("https://", host, "/?", text_of(connect_query(host, region, keys, now_ms)),
                                 "&User-Agent=", kUserAgent);
  return oauthbearer_client([token = base64_encode(as_bytes(url), Base64::kUrlSafe)] { return token; });
}

}  // namespace

bool is_msk_login(std::string_view mechanism, const SettingLookup& settings) {
  const auto names_handler = [&settings](std::string_view name) {
    return trim(setting_or(settings, name)).ends_with(".IAMOAuthBearerLoginCallbackHandler");
  };
  return mechanism == kOwnMechanism ||
         (mechanism == "OAUTHBEARER" && names_handler("sasl.login.callback.handler.class"));
}

BeginLogin msk_logins(std::string_view mechanism, JaasEntry entry, Surroundings around) {
  std::string usual_region = default_region(entry, around);
  const auto source = std::make_shared<Renewed<Keys>>([entry = std::move(entry), around] {
    auto keys = find_keys(entry, around);
    if (!keys) login_logger.warn(keys.error());
    return keys;
  });
  return [source, is_own = mechanism == kOwnMechanism, usual_region = std::move(usual_region),
          around = std::move(around)](const std::string& host, LoginBegun done) {
    std::string region = region_in(host);
    if (region.empty()) region = usual_region;
    if (region.empty())
      return done(unexpected(concat("the region of ", host, " is not known: set AWS_REGION")));
    source->get([is_own, host, region, clock = around.clock,
                 done = std::move(done)](const Result<Keys, std::string>& keys) mutable {
      if (!keys) return done(unexpected(keys.error()));
      const std::int64_t now_ms = clock->wall_ms();
      done(is_own ? own_login(host, region, *keys, now_ms) : token_login(region, *keys, now_ms));
    });
  };
}

}  // namespace barnabas::security::aws
