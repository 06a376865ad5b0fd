// Tells the metrics and the doctor when the certificates in use expire.
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "common/mutex.h"

struct ssl_ctx_st;

namespace barnabas {
class MetricsWriter;
}

namespace barnabas::security {

class RenewedTls;

struct CertificateTerm {
  // An issuer has signed an own certificate, directly or not. DescribeCluster carries these numbers.
  enum class Role : std::uint8_t { kOwn, kIssuer, kTrusted };
  std::string use = {};  // such as "listener SSL"
  Role role = Role::kOwn;
  std::string subject = {};
  std::int64_t start_ms = 0, end_ms = 0;  // since 1970

  std::string_view role_name() const;
};
using CertificateTerms = std::vector<CertificateTerm>;

// Leaves `use` empty. Of several authorities with one name, only the last to expire counts. No other thread
// may use the context meanwhile.
CertificateTerms certificate_terms(ssl_ctx_st& context, bool with_trusted);

// Writes the first certificate to expire for each use and role. Trust stores often keep expired authorities,
// so these count only if no other is left. Subjects can name users, and are left out.
void write_certificate_metrics(MetricsWriter& writer, std::span<const CertificateTerm> terms,
                               std::int64_t now_ms);

// Owned by a node, a proxy or a virtual cluster. Any thread.
class CertificateWatch {
 public:
  // Watches it for as long as the pointer has other owners. It may be null.
  void add(std::string use, const std::shared_ptr<RenewedTls>& tls);
  CertificateTerms terms() const;

 private:
  using Watched = std::vector<std::pair<std::string, std::weak_ptr<RenewedTls>>>;
  mutable Mutex mutex_;
  Watched watched_ GUARDED_BY(mutex_);
};

}  // namespace barnabas::security
