// Master keys in the transit engine of HashiCorp Vault.
#include <algorithm>
#include <nlohmann/json.hpp>

#include "common/encoding/base64.h"
#include "common/encoding/json.h"
#include "common/strings/text.h"
#include "network/http/client.h"
#include "proxy/encryption/key_service.h"
#include "security/tls/renewed_tls.h"

namespace barnabas::proxy {
namespace {

// Safe in a header and in a string of JSON.
bool is_vault_word(std::string_view text) {
  return !text.empty() && std::ranges::all_of(text, [](char one) {
    return one > ' ' && one <= '~' && one != '"' && one != '\\';
  });
}

bool is_wrapped_by_vault(std::string_view text) {
  constexpr std::size_t kMaxLetters = 1024;
  return text.starts_with("vault:") && text.size() <= kMaxLetters && is_vault_word(text);
}

// Only Vault's own 400 is definite. A gateway, a missing engine or an expired token says nothing about the
// key.
FoundKey vault_failure(int status, const json::Value& body) {
  using enum CryptError::Kind;
  constexpr std::size_t kMaxShown = 200;
  const json::Value* errors = json::member(body, "errors");
  auto failure =
      crypt_error(status == 400 && errors != nullptr ? kKeyLost
                  : status > 500                     ? kServiceDown
                                                     : kKeyDelayed,
                  concat("Vault answers with status ", status,
                         errors != nullptr ? concat(" ", json::print(*errors).substr(0, kMaxShown)) : ""));
  failure.error().is_outage = status >= 500 || status == 429;
  return failure;
}

FoundKey ask_vault(http::ClientRequest request, const KeyId& id) {
  using enum CryptError::Kind;
  const bool is_new = id.wrapped.empty();
  if (!is_new && !is_wrapped_by_vault(id.wrapped))
    return crypt_error(kKeyLost, "the record's key is not from Vault");
  request.url += concat(is_new ? "/datakey/plaintext/" : "/decrypt/", id.master);
  request.body = is_new ? R"({"bits":256})" : concat(R"({"ciphertext":")", id.wrapped, R"("})");
  const auto response = http::fetch(std::move(request));
  if (!response)
    return unexpected(CryptError{.kind = kServiceDown, .reason = response.error(), .is_outage = true});
  const json::Value body = json::parse_or_null(response->body);
  if (response->status != 200) return vault_failure(response->status, body);
  const auto field = [data = json::member(body, "data")](std::string_view name) {
    const std::string* text = data != nullptr ? json::text_member(*data, name) : nullptr;
    return text != nullptr ? *text : std::string();
  };
  auto bytes = base64_decode(field("plaintext"), Base64::kStandard);
  KeyId found{id.master, is_new ? field("ciphertext") : id.wrapped};
  if (!bytes || bytes->size() != kKeyBytes || !is_wrapped_by_vault(found.wrapped))
    return crypt_error(kKeyDelayed, "Vault's answer has no data key of 256 bits");
  return std::make_shared<DataKey>(std::move(found), std::move(*bytes));
}

}  // namespace

Result<KeyService, std::string> open_vault_keys(const SettingsReader& settings) {
  std::string url(trim(settings("vault.url").value_or("")));
  while (url.ends_with('/')) url.pop_back();
  const bool is_secure = url.starts_with("https://");
  if (!(is_secure || url.starts_with("http://")) || !url.contains("/v1/") || !is_vault_word(url) ||
      url.find_first_of("?#@") != std::string::npos)
    return unexpected("vault.url is not like https://HOST:8200/v1/transit");
  const std::string token(trim(settings("vault.token").value_or("")));
  if (!is_vault_word(token)) return unexpected("vault.token is missing, or is not a token");
  // Unlike X-Vault-Token, this header does not follow a redirect to another server.
  http::ClientRequest request{.url = url,
                              .method = "POST",
                              .headers = {{"Authorization", "Bearer " + token},
                                          {"Content-Type", "application/json"},
                                          {"X-Vault-Request", "true"}},
                              .timeout = std::chrono::seconds(5),
                              .most_body_bytes = 64 * 1024};
  if (is_secure) {
    auto tls =
        security::RenewedTls::for_client([read = security::read_tls_settings(settings)] { return read; });
    if (!tls) return unexpected(concat("TLS to Vault: ", tls.error()));
    request.secure = [tls = std::move(*tls)](int socket, const std::string& host) {
      return tls->connect(socket, host);
    };
  }
  return [request = std::move(request)](const KeyId& id) { return ask_vault(request, id); };
}

}  // namespace barnabas::proxy
