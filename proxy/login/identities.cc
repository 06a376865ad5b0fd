#include "proxy/login/identities.h"

#include <algorithm>
#include <utility>

#include "common/strings/text.h"
#include "proxy/filters/rule_text.h"
#include "proxy/login/properties_file.h"

namespace barnabas::proxy {
namespace {

class KnownUsersOnly final : public security::SaslServer {
 public:
  KnownUsersOnly(std::unique_ptr<SaslServer> server, std::shared_ptr<const Identities> identities)
      : server_(std::move(server)), identities_(std::move(identities)) {}

  Result<Step, Refusal> answer(ByteView message) override {
    auto step = server_->answer(message);
    if (!step || !step->complete || identities_->find(concat("User:", user()))) return step;
    return unexpected(Refusal{"Authentication failed: the proxy has no access to the cluster for this user",
                              concat("upstream_identities has no credentials for User:", user())});
  }
  const std::string& user() const override { return server_->user(); }
  std::int64_t expires_ms() const override { return server_->expires_ms(); }

 private:
  const std::unique_ptr<SaslServer> server_;
  const std::shared_ptr<const Identities> identities_;
};

}  // namespace

Result<std::shared_ptr<const Identities>, std::string> Identities::read(
    const std::vector<IdentityRule>& rules) {
  const auto identities = std::make_shared<Identities>();
  for (const IdentityRule& rule : rules) {
    auto security = read_upstream_file(rule.file);
    if (!security) return unexpected(concat(rule.principal, ": ", security.error()));
    auto credentials = std::make_shared<UpstreamCredentials>();
    credentials->file = rule.file;
    credentials->security = std::move(*security);
    identities->entries_.push_back({rule.principal, std::move(credentials)});
  }
  return identities;
}

std::shared_ptr<const UpstreamCredentials> Identities::find(std::string_view principal) const {
  const auto found =
      std::ranges::find_if(entries_, [&](const Entry& entry) { return matches(entry.principal, principal); });
  return found == entries_.end() ? nullptr : found->credentials;
}

void Identities::watch_certificates(const std::string& use, security::CertificateWatch& watch) const {
  for (const Entry& entry : entries_)
    if (entry.credentials->security) watch.add(use, entry.credentials->security->tls);
}

ListenerLoginPtr only_known(const ListenerLoginPtr& rules, std::shared_ptr<const Identities> identities) {
  security::ListenerLogin known = *rules;
  for (security::OfferedMechanism& mechanism : known.mechanisms) {
    mechanism.begin = [begin = std::move(mechanism.begin), identities] {
      return std::make_unique<KnownUsersOnly>(begin(), identities);
    };
  }
  return std::make_shared<const security::ListenerLogin>(std::move(known));
}

}  // namespace barnabas::proxy
