#include "security/tls/certificate_watch.h"

#include <algorithm>
#include <ctime>
#include <map>

#include "common/monitoring/metrics.h"
#include "security/tls/renewed_tls.h"
#include "security/tls/subject.h"

namespace barnabas::security {
namespace {

CertificateTerm term_of_certificate(const X509& certificate, CertificateTerm::Role role) {
  const auto ms_of = [](const ASN1_TIME* time) -> std::int64_t {
    std::tm parts{};
    return ASN1_TIME_to_tm(time, &parts) == 1 ? ::timegm(&parts) * 1000 : 0;
  };
  return {.role = role,
          .subject = subject_of(certificate),
          .start_ms = ms_of(X509_get0_notBefore(&certificate)),
          .end_ms = ms_of(X509_get0_notAfter(&certificate))};
}

// A context has one certificate for each type of key. Adds the rest of their chains to `authorities`.
std::vector<const X509*> installed_certificates(SSL_CTX& context, std::vector<const X509*>& authorities) {
  std::vector<const X509*> own;
  X509* const preferred = SSL_CTX_get0_certificate(&context);
  for (long step = SSL_CERT_SET_FIRST; SSL_CTX_set_current_cert(&context, step) == 1;
       step = SSL_CERT_SET_NEXT) {
    own.push_back(SSL_CTX_get0_certificate(&context));
    STACK_OF(X509)* chain = nullptr;
    SSL_CTX_get0_chain_certs(&context, static_cast<void*>(&chain));
    for (int i = 0; i < sk_X509_num(chain); ++i) authorities.push_back(sk_X509_value(chain, i));
  }
  SSL_CTX_ctrl(&context, SSL_CTRL_SELECT_CURRENT_CERT, 0, preferred);
  return own;
}

}  // namespace

std::string_view CertificateTerm::role_name() const {
  return role == Role::kOwn ? "own" : role == Role::kIssuer ? "issuer" : "trusted";
}

CertificateTerms certificate_terms(SSL_CTX& context, bool with_trusted) {
  std::vector<const X509*> authorities;
  std::vector<const X509*> path = installed_certificates(context, authorities);
  const std::size_t own_count = path.size();
  const auto* stored = X509_STORE_get0_objects(SSL_CTX_get_cert_store(&context));
  for (int i = 0; with_trusted && i < sk_X509_OBJECT_num(stored); ++i)
    if (const X509* one = X509_OBJECT_get0_X509(sk_X509_OBJECT_value(stored, i))) authorities.push_back(one);
  std::map<std::string, const X509*> latest;
  for (const X509* one : authorities) {
    const X509*& kept = latest[subject_of(*one)];
    if (kept == nullptr || ASN1_TIME_compare(X509_get0_notAfter(one), X509_get0_notAfter(kept)) > 0)
      kept = one;
  }
  CertificateTerms terms;
  for (std::size_t at = 0; at < path.size(); ++at) {
    terms.push_back(term_of_certificate(
        *path[at], at < own_count ? CertificateTerm::Role::kOwn : CertificateTerm::Role::kIssuer));
    const auto issuer = std::ranges::find_if(latest, [&](const auto& entry) {
      return X509_NAME_cmp(X509_get_subject_name(entry.second), X509_get_issuer_name(path[at])) == 0;
    });
    if (issuer == latest.end()) continue;
    if (X509_cmp(issuer->second, path[at]) != 0) path.push_back(issuer->second);
    latest.erase(issuer);
  }
  for (const auto& [subject, one] : latest)
    terms.push_back(term_of_certificate(*one, CertificateTerm::Role::kTrusted));
  return terms;
}

void write_certificate_metrics(MetricsWriter& writer, std::span<const CertificateTerm> terms,
                               std::int64_t now_ms) {
  const auto rank = [now_ms](const CertificateTerm& term) {
    return std::pair(term.role == CertificateTerm::Role::kTrusted && term.end_ms < now_ms, term.end_ms);
  };
  std::map<MetricLabels, const CertificateTerm*> first;
  for (const CertificateTerm& term : terms) {
    const CertificateTerm*& kept =
        first[MetricLabels{{"role", std::string(term.role_name())}, {"use", term.use}}];
    if (kept == nullptr || rank(term) < rank(*kept)) kept = &term;
  }
  for (const auto& [labels, term] : first) {
    writer.gauge("barnabas_certificate_end_time_seconds",
                 "End of the first certificate to expire, in seconds since 1970.", labels,
                 static_cast<double>(term->end_ms) / 1000);
    writer.gauge("barnabas_certificate_start_time_seconds",
                 "Start of the first certificate to expire, in seconds since 1970.", labels,
                 static_cast<double>(term->start_ms) / 1000);
  }
}

void CertificateWatch::add(std::string use, const std::shared_ptr<RenewedTls>& tls) {
  const MutexLock lock(mutex_);
  watched_.emplace_back(std::move(use), tls);
  std::erase_if(watched_, [](const auto& entry) { return entry.second.expired(); });
}

CertificateTerms CertificateWatch::terms() const {
  ReleasableLock lock(mutex_);
  const Watched watched = watched_;
  lock.unlock();
  CertificateTerms all;
  for (const auto& [use, weak] : watched) {
    const auto tls = weak.lock();
    if (!tls) continue;
    const auto context = tls->for_next_connection();
    for (const CertificateTerm& term : context->terms()) all.emplace_back(term).use = use;
  }
  return all;
}

}  // namespace barnabas::security
