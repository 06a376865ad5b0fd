#include "node/http_users.h"

#include <openssl/crypto.h>

#include <utility>

#include "common/base64.h"
#include "common/digest.h"
#include "common/letter_case.h"
#include "common/text.h"
#include "controller/image/metadata_image.h"
#include "controller/managers/scram.h"
#include "network/http/gate.h"
#include "security/sasl/scram.h"

namespace barnabas::node {
namespace {

constexpr std::int64_t kRememberNs = 10'000'000'000;
constexpr std::size_t kMostAccepted = 1000;
constexpr std::chrono::milliseconds kFailureDelay(100);  // as after a failed login on a Kafka listener

// The value after the scheme, such as "Basic"; empty for another scheme.
std::string_view value_of(std::string_view authorization, std::string_view scheme) {
  const std::size_t space = authorization.find(' ');
  if (space == std::string_view::npos || lower_case(authorization.substr(0, space)) != scheme) return {};
  return trim(authorization.substr(space));
}

// The user of a message that is the whole login, if the listeners accept it.
std::optional<std::string> accept(
    const std::vector<std::shared_ptr<const security::ListenerLogin>>& listeners, std::string_view mechanism,
    std::string_view message) {
  std::optional<std::string> user;
  for (const auto& listener : listeners) {
    for (const security::OfferedMechanism& offered : listener->mechanisms) {
      if (offered.name != mechanism) continue;
      const auto exchange = offered.begin();
      const auto step = exchange->answer(as_bytes(message));
      if (step && step->complete) user = exchange->user();
    }
  }
  return user;
}

// An unknown user costs as much time as the next one in the list.
bool has_scram_password(const controller::ScramMap& users, security::ScramHash hash, const std::string& user,
                        const std::string& password) {
  const bool is_short = hash == security::ScramHash::kSha256;
  const controller::ScramKey key(user, is_short ? controller::kScramSha256 : controller::kScramSha512);
  auto place = users.lower_bound(key);
  const bool exists = place != users.end() && place->first == key;
  if (place == users.end()) place = users.begin();
  controller::ScramUpsertion given;
  given.mechanism = key.second;
  if (place != users.end()) given.salt = place->second.salt;
  constexpr std::int32_t kUsualIterations = 4096;
  given.iterations = place == users.end() ? kUsualIterations : place->second.iterations;
  given.salted_password = security::salted_password(hash, password, given.salt, given.iterations);
  const Buffer stored = controller::credential_record(given).stored_key;
  return exists && stored.size() == place->second.stored_key.size() &&
         CRYPTO_memcmp(stored.data(), place->second.stored_key.data(), stored.size()) == 0;
}

http::Response unknown_user() {
  http::Response refusal = http::error_response(
      401, 40101, "This request needs the name and the password of a user of the broker.");
  refusal.headers.emplace_back("WWW-Authenticate", R"(Basic realm="Barnabas", charset="UTF-8")");
  return refusal;
}

}  // namespace

HttpUsers::HttpUsers(std::vector<std::shared_ptr<const security::ListenerLogin>> listeners,
                     Scheduler& scheduler, const Clock& clock, Random& random)
    : listeners_(std::move(listeners)), scheduler_(scheduler), clock_(clock) {
  for (int i = 0; i < 4; ++i) {
    std::uint64_t number = random.next();
    for (int byte = 0; byte < 8; ++byte, number >>= 8) key_.push_back(static_cast<std::uint8_t>(number));
  }
}

void HttpUsers::check(const broker::MetadataCache& metadata, std::string authorization,
                      http::UserAnswer answer) {
  if (const std::string_view token = value_of(authorization, "bearer"); !token.empty()) {
    auto user = user_of_token(token);
    return user ? answer(concat("User:", *user)) : refuse(std::move(answer));
  }
  const auto decoded = base64_decode(value_of(authorization, "basic"), Base64::kStandard);
  const std::string_view text = decoded ? as_text(*decoded) : std::string_view();
  const std::size_t colon = text.find(':');
  if (colon == std::string_view::npos || colon == 0) return refuse(std::move(answer));
  Waiting login{&metadata, std::string(text.substr(0, colon)), std::string(text.substr(colon + 1)),
                std::move(answer)};
  if (remembers(mark_of(login.user, login.password))) return login.answer(concat("User:", login.user));
  {
    const MutexLock lock(mutex_);
    waiting_.push_back(std::move(login));
    if (std::exchange(checks_, true)) return;
  }
  scheduler_.run_blocking([this] { check_waiting(); });
}

void HttpUsers::check_waiting() {
  for (;;) {
    std::optional<Waiting> login;
    {
      const MutexLock lock(mutex_);
      if (waiting_.empty()) {
        checks_ = false;
        return;
      }
      login = std::move(waiting_.front());
      waiting_.pop_front();
    }
    const Buffer mark = mark_of(login->user, login->password);
    if (!remembers(mark)) {  // the first requests of a page come together
      if (!is_right(*login)) {
        refuse(std::move(login->answer));
        continue;
      }
      const MutexLock lock(mutex_);
      if (accepted_.size() >= kMostAccepted) accepted_.clear();
      accepted_[mark] = clock_.monotonic_ns() + kRememberNs;
    }
    login->answer(concat("User:", login->user));
  }
}

bool HttpUsers::remembers(const Buffer& mark) {
  const MutexLock lock(mutex_);
  const auto accepted = accepted_.find(mark);
  return accepted != accepted_.end() && clock_.monotonic_ns() < accepted->second;
}

bool HttpUsers::is_right(const Waiting& login) const {
  bool is_right = accept(listeners_, "PLAIN", concat('\0', login.user, '\0', login.password)).has_value();
  const auto image = login.metadata->get();
  for (const auto hash : {security::ScramHash::kSha256, security::ScramHash::kSha512})
    is_right |= has_scram_password(image->scram_credentials(), hash, login.user, login.password);
  return is_right;
}

std::optional<std::string> HttpUsers::user_of_token(std::string_view token) const {
  constexpr char kSeparator = '\x01';
  if (token.contains(kSeparator)) return std::nullopt;
  return accept(listeners_, "OAUTHBEARER",
                concat("n,,", kSeparator, "auth=Bearer ", token, kSeparator, kSeparator));
}

void HttpUsers::refuse(http::UserAnswer answer) {
  scheduler_.after(kFailureDelay,
                   [answer = std::move(answer)]() mutable { answer(unexpected(unknown_user())); });
}

Buffer HttpUsers::mark_of(const std::string& user, const std::string& password) const {
  return hmac_sha256(key_, as_bytes(concat(user, '\0', password)));
}

}  // namespace barnabas::node
