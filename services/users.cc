#include "services/users.h"

#include <set>
#include <utility>

#include "common/encoding/base64.h"
#include "common/hashing/digest.h"
#include "common/strings/letter_case.h"
#include "common/strings/text.h"
#include "security/sasl/oauthbearer.h"
#include "security/sasl/plain.h"
#include "security/sasl/scram.h"

namespace barnabas::services {
namespace {

constexpr std::int64_t kRememberNs = 10'000'000'000;
constexpr std::size_t kMaxAccepted = 1000;
constexpr std::chrono::milliseconds kFailureDelay(100);  // as after a failed login on a Kafka listener

// Null for a mechanism that cannot use the caller's secret.
using MakeLogin = std::function<std::unique_ptr<security::SaslClient>(std::string_view mechanism)>;

// The value after the scheme, such as "Basic"; empty for another scheme.
std::string_view after_scheme(std::string_view authorization, std::string_view scheme) {
  const std::size_t space = authorization.find(' ');
  if (space == std::string_view::npos || lower_case(authorization.substr(0, space)) != scheme) return {};
  return trim(authorization.substr(space));
}

// Empty if the server refuses the client. It takes a token for a while after its end, but gives it no
// session.
std::string principal_after(security::SaslClient& client, security::SaslServer& server, std::int64_t now_ms) {
  constexpr int kRoundsOfScram = 2;
  Buffer challenge;
  for (int round = 0; round < kRoundsOfScram; ++round) {
    const auto message = client.answer(challenge);
    if (!message) break;
    auto step = server.answer(*message);
    if (!step) break;
    if (step->complete && server.expires_ms() != 0 && server.expires_ms() <= now_ms) break;
    if (step->complete) return concat("User:", server.user());
    challenge = std::move(step->challenge);
  }
  return {};
}

// Tries all mechanisms, so that the time does not tell which of them knows the user.
std::string principal_in(const Realm& realm, const MakeLogin& make, std::int64_t now_ms) {
  std::string principal;
  std::set<std::string> tried;
  for (const auto& login : realm.logins) {
    for (const security::OfferedMechanism& offered : login->mechanisms) {
      const auto client = make(offered.name);
      if (!client || (offered.name.starts_with("SCRAM") && !tried.insert(offered.name).second)) continue;
      if (std::string own = principal_after(*client, *offered.begin(), now_ms); !own.empty())
        principal = std::move(own);
    }
  }
  return principal;
}

// Without a principal if no realm accepts the login.
http::User user_in(const Realms& realms, const MakeLogin& make, std::int64_t now_ms) {
  http::User user;
  for (const Realm& realm : realms) {
    const std::string principal = principal_in(realm, make, now_ms);
    if (user.principal.empty()) user.principal = principal;
    if (!principal.empty() && principal == user.principal) user.realms.push_back(realm.name);
  }
  return user;
}

MakeLogin with_token(std::string_view token) {
  return [token](std::string_view mechanism) -> std::unique_ptr<security::SaslClient> {
    if (mechanism != "OAUTHBEARER" || token.contains('\x01')) return nullptr;  // the message's separator
    return security::oauthbearer_client([token] { return std::string(token); });
  };
}

MakeLogin with_password(const std::string& user, const std::string& password) {
  return [&user, &password](std::string_view mechanism) -> std::unique_ptr<security::SaslClient> {
    for (const security::ScramHash hash : security::kScramHashes)
      if (mechanism == mechanism_of(hash)) return security::scram_client(hash, user, password);
    return mechanism == "PLAIN" ? security::plain_client(user, password) : nullptr;
  };
}

}  // namespace

Users::Users(std::function<Realms()> realms, Scheduler& scheduler, const Clock& clock)
    : realms_(std::move(realms)), scheduler_(scheduler), clock_(clock), key_(security::random_salt()) {}

void Users::check(std::string authorization, http::UserAnswer answer) {
  if (const std::string_view token = after_scheme(authorization, "bearer"); !token.empty())
    return finish(user_in(realms_(), with_token(token), clock_.wall_ms()), std::move(answer));
  const auto decoded = base64_decode(after_scheme(authorization, "basic"), Base64::kStandard);
  const std::string_view text = decoded ? as_text(*decoded) : std::string_view();
  const std::size_t colon = text.find(':');
  if (colon == std::string_view::npos || colon == 0) return finish({}, std::move(answer));
  Waiting login{std::string(text.substr(0, colon)), std::string(text.substr(colon + 1)),
                hmac_sha256(key_, *decoded), std::move(answer)};
  if (http::User user = remembered(realms_(), login.mark); !user.principal.empty())
    return login.answer(std::move(user));
  {
    const MutexLock lock(mutex_);
    waiting_.push_back(std::move(login));
    if (std::exchange(checks_, true)) return;
  }
  scheduler_.run_blocking(work::kLogins, [self = shared_from_this()] { self->check_waiting(); });
}

void Users::check_waiting() {
  for (;;) {
    Waiting login;
    {
      const MutexLock lock(mutex_);
      checks_ = !waiting_.empty();
      if (!checks_) return;
      login = std::move(waiting_.front());
      waiting_.pop_front();
    }
    const Realms realms = realms_();
    http::User user = remembered(realms, login.mark);  // the first requests of a page come together
    if (user.principal.empty()) {
      user = user_in(realms, with_password(login.user, login.password), clock_.wall_ms());
      const MutexLock lock(mutex_);
      if (accepted_.size() >= kMaxAccepted) accepted_.clear();
      if (!user.principal.empty() && realms == accepting_)
        accepted_[login.mark] = {user, clock_.monotonic_ns() + kRememberNs};
    }
    finish(std::move(user), std::move(login.answer));
  }
}

http::User Users::remembered(const Realms& realms, const Buffer& mark) {
  const MutexLock lock(mutex_);
  if (realms != accepting_) {
    accepting_ = realms;
    accepted_.clear();
  }
  const auto found = accepted_.find(mark);
  return found != accepted_.end() && clock_.monotonic_ns() < found->second.until_ns ? found->second.user
                                                                                    : http::User();
}

void Users::finish(http::User user, http::UserAnswer answer) {
  if (!user.principal.empty()) return answer(std::move(user));
  scheduler_.after(kFailureDelay, [own = std::move(answer)]() mutable {
    http::Response refusal =
        http::error_response(401, 40101, "This request needs the name and the password of a user.");
    refusal.headers.emplace_back("WWW-Authenticate", R"(Basic realm="Barnabas", charset="UTF-8")");
    own(unexpected(std::move(refusal)));
  });
}

}  // namespace barnabas::services
