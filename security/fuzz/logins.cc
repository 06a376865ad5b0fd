// Fuzzes what clients send before they are authenticated, and the files and settings of logins. The first
// byte chooses the reader.
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>

#include "common/clock.h"
#include "security/aws/xml.h"
#include "security/kerberos/name_rules.h"
#include "security/oauth/key_set.h"
#include "security/oauth/token.h"
#include "security/sasl/jaas.h"
#include "security/sasl/plain.h"
#include "security/sasl/scram.h"
#include "security/tls/pem.h"
#include "security/tls/store_content.h"
#include "security/tls/subject.h"

namespace {

using namespace barnabas;            // NOLINT: one short program
using namespace barnabas::security;  // NOLINT

// Sends the input in two messages, divided at the first 0xFF. Nobody may get in.
void log_in(SaslServer& server, ByteView bytes) {
  std::size_t end = 0;
  while (end < bytes.size() && bytes[end] != 0xFF) ++end;
  auto first = server.answer(bytes.first(end));
  if (first && !first->complete && end < bytes.size()) first = server.answer(bytes.subspan(end + 1));
  if (first && first->complete) __builtin_trap();
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  static const SystemClock clock;
  if (size < 1) return 0;
  const ByteView bytes(data + 1, size - 1);
  switch (data[0] % 10) {
    case 0:
      log_in(*plain_server(std::make_shared<const Passwords>(Passwords{{"a", "not to be guessed: 5f2b"}})),
             bytes);
      break;
    case 1:
      log_in(
          *scram_server(ScramHash::kSha256, [](const std::string&) { return ScramKeys{.iterations = 4096}; }),
          bytes);
      break;
    case 2:
      log_in(*oauthbearer_server(check_unsecured({.issuer = "not to be guessed: 5f2b"}, clock)), bytes);
      break;
    case 3:
      (void)parse_jaas(as_text(bytes));
      break;
    case 4:
      (void)parse_jaas_file(as_text(bytes));
      break;
    case 5:
      (void)read_java_key_store(bytes, "", "secret");
      (void)read_pkcs12_store(bytes, "", std::nullopt);
      break;
    case 6:
      (void)parse_pem(as_text(bytes));
      break;
    case 7:
      (void)parse_key_set(as_text(bytes));
      (void)aws::Xml(as_text(bytes)).text("Key");
      break;
    case 9:
      if (const auto rules = NameRules::parse(as_text(bytes), "R")) (void)rules->name_of("a/b@R");
      break;
    default:
      if (const auto rules = SubjectRules::parse(as_text(bytes))) (void)rules->name_of("CN=a,O=b");
  }
  return 0;
}
