#include "security/sasl/scram.h"

#include <openssl/crypto.h>
#include <openssl/rand.h>

#include <algorithm>
#include <array>
#include <utility>

#include "common/encoding/base64.h"
#include "common/strings/letter_case.h"
#include "common/strings/text.h"
#include "security/sasl/message.h"

namespace barnabas::security {
namespace {

constexpr std::string_view kNoBinding = "n,,";  // the client's header: without channel binding
constexpr std::string_view kTokenExtension = "tokenauth";

Buffer combined(Buffer left, ByteView right) {
  for (std::size_t i = 0; i < left.size() && i < right.size(); ++i) left[i] ^= right[i];
  return left;
}

std::string nonce() {
  std::array<std::uint8_t, 24> bytes;
  RAND_bytes(bytes.data(), static_cast<int>(bytes.size()));
  return base64_encode(bytes, Base64::kUrlSafe);
}

// The attribute NAME=value of a message such as "r=...,s=...,i=...".
std::optional<std::string_view> attribute(std::string_view message, std::string_view name) {
  while (!message.empty()) {
    const std::string_view part = message.substr(0, message.find(','));
    if (part.starts_with(name) && part.substr(name.size()).starts_with('='))
      return part.substr(name.size() + 1);
    message.remove_prefix(std::min(part.size() + 1, message.size()));
  }
  return std::nullopt;
}

// Names have "=2C" for a comma and "=3D" for an equals sign.
std::optional<std::string> decoded_name(std::string_view text) {
  std::string name;
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text[i] != '=') {
      name += text[i];
      continue;
    }
    const std::string_view code = text.substr(i + 1, 2);
    if (code != "2C" && code != "3D") return std::nullopt;
    name += code == "2C" ? ',' : '=';
    i += 2;
  }
  return name;
}

std::string encoded_name(std::string_view name) {
  std::string text;
  for (const char letter : name) {
    if (letter == ',')
      text += "=2C";
    else if (letter == '=')
      text += "=3D";
    else
      text += letter;
  }
  return text;
}

std::string standard(ByteView bytes) {
  return base64_encode(bytes, Base64::kStandard);
}

class ScramServer final : public SaslServer {
 public:
  ScramServer(ScramHash hash, FindScramKeys find, FindTokenKeys find_token)
      : hash_(hash), find_(std::move(find)), find_token_(std::move(find_token)) {}

  Result<Step, Refusal> answer(ByteView message) override {
    return nonce_.empty() ? first(as_text(message)) : last(as_text(message));
  }
  const std::string& user() const override { return token_ ? token_->owner : user_; }
  std::int64_t expires_ms() const override { return token_ ? token_->expires_ms : 0; }
  bool has_token() const override { return token_.has_value(); }

 private:
  Result<Step, Refusal> first(std::string_view message) {
    // Channel binding (y, p=...) is not offered. An authorization id may follow the first comma.
    const std::size_t header_end = message.starts_with("n,") ? message.find(',', 2) : std::string_view::npos;
    if (header_end == std::string_view::npos) return refuse("the first message is malformed");
    header_ = message.substr(0, header_end + 1);
    client_first_ = message.substr(header_end + 1);
    const auto name = attribute(client_first_, "n");
    const auto client_nonce = attribute(client_first_, "r");
    const auto user = name ? decoded_name(*name) : std::nullopt;
    if (!user || user->empty() || !client_nonce || client_nonce->empty())
      return refuse("the first message is malformed");
    user_ = *user;
    const std::string_view authorization = std::string_view(header_).substr(2, header_.size() - 3);
    if (!authorization.empty() && authorization != concat("a=", *name))
      return refuse("the client asks for another user's rights");
    find_keys();
    client_nonce_ = *client_nonce;
    nonce_ = concat(client_nonce_, nonce());
    server_first_ = concat("r=", nonce_, ",s=", standard(keys_.salt), ",i=", keys_.iterations);
    return Step{message_of(server_first_), false};
  }

  Result<Step, Refusal> last(std::string_view message) {
    const std::size_t proof_at = message.rfind(",p=");
    if (proof_at == std::string_view::npos) return refuse("the last message is malformed");
    const std::string_view without_proof = message.substr(0, proof_at);
    // librdkafka before 2.6.1 sends its own part twice. The server's part still prevents a replay.
    const auto repeated = attribute(without_proof, "r");
    if (repeated != nonce_ && repeated != concat(client_nonce_, nonce_))
      return refuse("the last message has another nonce");
    if (attribute(without_proof, "c") != standard(as_bytes(header_)))
      return refuse("the last message has another header");
    const auto proof = base64_decode(message.substr(proof_at + 3), Base64::kStandard);
    const std::string signed_text = concat(client_first_, ",", server_first_, ",", without_proof);
    const Buffer signature = scram_hmac(hash_, keys_.stored_key, signed_text);
    if (!proof || proof->size() != signature.size()) return refuse("the proof is malformed");
    const Buffer stored = scram_digest(hash_, combined(signature, *proof));
    const bool is_right = stored.size() == keys_.stored_key.size() &&
                          CRYPTO_memcmp(stored.data(), keys_.stored_key.data(), stored.size()) == 0;
    if (!is_right || !exists_) return refuse(exists_ ? "the password is wrong" : "there is no such user");
    return Step{message_of(concat("v=", standard(scram_hmac(hash_, keys_.server_key, signed_text)))), true};
  }

  // An unknown user gets invented keys, the same each time, and causes the same work as a known one.
  void find_keys() {
    const Buffer invented = scram_hmac(hash_, as_bytes(secret()), user_);
    keys_ = {salt_from(invented), invented, invented, kScramIterations};
    std::optional<ScramKeys> found;
    if (lower_case(attribute(client_first_, kTokenExtension).value_or("")) != "true") {
      found = find_(user_);
    } else if (find_token_) {
      token_ = find_token_(user_);
      if (token_) found = token_->keys;
    }
    exists_ = found.has_value();
    if (found) keys_ = std::move(*found);
  }

  // Differs between processes, so that nobody can compute the salt of an unknown user.
  static const std::string& secret() {
    static const std::string value = nonce();
    return value;
  }

  std::unexpected<Refusal> refuse(std::string_view reason) const {
    return std::unexpected(Refusal{
        concat("Authentication failed during authentication due to invalid credentials with SASL mechanism ",
               mechanism_of(hash_)),
        concat(reason, user_.empty() ? "" : concat(", user '", user_.substr(0, 200), "'"))});
  }

  const ScramHash hash_;
  const FindScramKeys find_;
  const FindTokenKeys find_token_;  // may be empty
  std::string user_;                // or the id of a token
  std::optional<TokenKeys> token_;
  ScramKeys keys_;
  bool exists_ = false;
  std::string header_;
  std::string client_first_;  // without its header
  std::string server_first_;
  std::string client_nonce_;
  std::string nonce_;  // of both sides
};

class ScramClient final : public SaslClient {
 public:
  ScramClient(ScramHash hash, std::string user, std::string password, bool has_token)
      : hash_(hash), user_(std::move(user)), password_(std::move(password)), has_token_(has_token) {}

  Result<Buffer, std::string> answer(ByteView challenge) override {
    if (first_.empty()) {
      nonce_ = nonce();
      first_ = concat("n=", encoded_name(user_), ",r=", nonce_);
      if (has_token_) first_ += concat(",", kTokenExtension, "=true");
      return message_of(concat(kNoBinding, first_));
    }
    if (!expected_.empty()) return unexpected(std::string("the server does not know the password either"));
    const std::string_view message = as_text(challenge);
    const auto all = attribute(message, "r"), salt_text = attribute(message, "s"),
               count = attribute(message, "i");
    const auto salt = salt_text ? base64_decode(*salt_text, Base64::kStandard) : std::nullopt;
    const auto iterations = count ? parse_number<std::int32_t>(*count) : std::nullopt;
    constexpr std::int32_t kMaxIterations = 1'000'000;  // a server must not keep this thread busy
    if (!all || !all->starts_with(nonce_) || !salt || !iterations || *iterations < 1 ||
        *iterations > kMaxIterations)
      return unexpected(std::string("the server's SCRAM message is malformed"));
    const Buffer salted = salted_password(hash_, password_, *salt, *iterations);
    const Buffer client_key = scram_hmac(hash_, salted, "Client Key");
    const std::string last = concat("c=", standard(as_bytes(kNoBinding)), ",r=", *all);
    const std::string signed_text = concat(first_, ",", message, ",", last);
    const Buffer signature = scram_hmac(hash_, scram_digest(hash_, client_key), signed_text);
    expected_ =
        concat("v=", standard(scram_hmac(hash_, scram_hmac(hash_, salted, "Server Key"), signed_text)));
    return message_of(concat(last, ",p=", standard(combined(client_key, signature))));
  }
  // The server must know the keys of the password, too.
  bool is_complete(ByteView challenge) override {
    return !expected_.empty() && as_text(challenge) == expected_;
  }

 private:
  const ScramHash hash_;
  const std::string user_;
  const std::string password_;
  const bool has_token_;
  std::string nonce_;
  std::string first_;
  std::string expected_;  // the server's last message
};

}  // namespace

std::unique_ptr<SaslServer> scram_server(ScramHash hash, FindScramKeys find, FindTokenKeys find_token) {
  return std::make_unique<ScramServer>(hash, std::move(find), std::move(find_token));
}

std::unique_ptr<SaslClient> scram_client(ScramHash hash, std::string user, std::string password,
                                         bool has_token) {
  return std::make_unique<ScramClient>(hash, std::move(user), std::move(password), has_token);
}

}  // namespace barnabas::security
