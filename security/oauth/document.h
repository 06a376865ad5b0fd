// Reads small documents from an identity provider.
#pragma once

#include <chrono>
#include <memory>
#include <string>
#include <string_view>

#include "common/result.h"
#include "security/tls/tls_context.h"

namespace barnabas::security {

struct DocumentRequest {
  std::string url;                 // file:, http: or https:
  std::string body = {};           // not empty: sent with POST, as a form
  std::string authorization = {};  // the header's value
  std::chrono::milliseconds timeout{10'000};
  std::shared_ptr<const TlsContext> tls = {};  // for https:; null: the system's trusted certificates
};

// For a value in the body of a form.
std::string form_encoded(std::string_view text);

// Up to 1 MiB. Blocks. The error names the address, without a password in it.
Result<std::string, std::string> read_document(const DocumentRequest& request);

// Refuses an address that is missing from -Dorg.apache.kafka.sasl.oauthbearer.allowed.urls in KAFKA_OPTS, if
// that is set.
Result<void, std::string> check_allowed(const std::string& url);

}  // namespace barnabas::security
