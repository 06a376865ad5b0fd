#include "security/tls/algorithms.h"

#include <openssl/err.h>

#include <algorithm>

#include "common/strings/text.h"

namespace barnabas::security {
namespace {

struct Version {
  std::string_view name;
  std::uint64_t switch_off;  // 0: never used
};
constexpr Version kVersions[] = {{"SSLv2Hello", 0},
                                 {"SSLv3", 0},
                                 {"TLSv1", SSL_OP_NO_TLSv1},
                                 {"TLSv1.1", SSL_OP_NO_TLSv1_1},
                                 {"TLSv1.2", SSL_OP_NO_TLSv1_2},
                                 {"TLSv1.3", SSL_OP_NO_TLSv1_3}};

std::string set_versions(SSL_CTX& context, const std::vector<std::string>& wanted) {
  SSL_CTX_set_min_proto_version(&context, wanted.empty() ? TLS1_2_VERSION : TLS1_VERSION);
  if (wanted.empty()) return {};
  for (const std::string& name : wanted)
    if (std::ranges::count(kVersions, name, &Version::name) == 0)
      return concat("ssl.enabled.protocols contains '", name, "'; use TLSv1.2 and TLSv1.3");
  bool has_any = false;
  for (const Version& version : kVersions) {
    const bool is_wanted = std::ranges::count(wanted, version.name) > 0;
    has_any |= is_wanted && version.switch_off != 0;
    if (!is_wanted) SSL_CTX_set_options(&context, version.switch_off);
  }
  return has_any ? "" : "ssl.enabled.protocols contains no version of TLS; use TLSv1.2 and TLSv1.3";
}

// Takes Java's names, which are IANA's, and OpenSSL's.
std::string set_ciphers(SSL_CTX& context, const std::vector<std::string>& wanted) {
  if (wanted.empty()) return {};
  std::string older, newest;  // up to TLS 1.2, and for TLS 1.3
  for (const std::string& name : wanted) {
    if (name.ends_with("_SCSV")) continue;  // a signal, which OpenSSL sends by itself
    const char* known = OPENSSL_cipher_name(name.c_str());
    const bool is_known = known != std::string_view("(NONE)");
    std::string& list = is_known && name == known ? newest : older;
    list += concat(list.empty() ? "" : ":", is_known ? known : name.c_str());
  }
  const bool has_newest = !newest.empty() && SSL_CTX_set_ciphersuites(&context, newest.c_str()) == 1;
  const bool has_older = !older.empty() && SSL_CTX_set_cipher_list(&context, older.c_str()) == 1;
  ERR_clear_error();
  if (!has_older && !has_newest) return "ssl.cipher.suites contains no cipher suite that can be used";
  if (!has_older) SSL_CTX_set_min_proto_version(&context, TLS1_3_VERSION);
  if (!has_newest) SSL_CTX_set_max_proto_version(&context, TLS1_2_VERSION);
  SSL_CTX_set_dh_auto(&context, 1);  // for the suites with DHE
  return {};
}

}  // namespace

std::string choose_algorithms(SSL_CTX& context, const TlsSettings& settings) {
  const std::string wrong = set_versions(context, settings.protocols);
  return wrong.empty() ? set_ciphers(context, settings.ciphers) : wrong;
}

}  // namespace barnabas::security
