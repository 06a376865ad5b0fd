// Which credentials the proxy uses at the brokers for which of its clients.
#pragma once

#include <memory>
#include <string_view>
#include <vector>

#include "common/result.h"
#include "proxy/login/identity_rule.h"
#include "proxy/login/login_context.h"
#include "proxy/login/login_rules.h"
#include "security/tls/certificate_watch.h"

namespace barnabas::proxy {

// Immutable; any thread.
class Identities {
 public:
  // Reads the files. The error names the rule.
  static Result<std::shared_ptr<const Identities>, std::string> read(const std::vector<IdentityRule>& rules);

  // By the first rule that applies; null without one.
  std::shared_ptr<const UpstreamCredentials> find(std::string_view principal) const;
  void watch_certificates(const std::string& use, security::CertificateWatch& watch) const;

 private:
  struct Entry {
    std::string principal;
    std::shared_ptr<const UpstreamCredentials> credentials;
  };
  std::vector<Entry> entries_;
};

// The same rules, except that a login with SASL fails for clients without credentials.
ListenerLoginPtr only_known(const ListenerLoginPtr& rules, std::shared_ptr<const Identities> identities);

}  // namespace barnabas::proxy
