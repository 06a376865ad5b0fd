#include <array>
#include <utility>

#include "common/strings/text.h"
#include "security/kerberos/context.h"
#include "security/kerberos/identity.h"
#include "security/sasl/gssapi_logins.h"

namespace barnabas::security {
namespace {

// The layers that protect what follows the login. As in Kafka, there is none: TLS does that.
constexpr std::uint8_t kNoLayer = 1;
constexpr std::size_t kChoiceBytes = 4;  // the layer, and the size of its messages

// What the logins of a listener share. Immutable; any thread.
struct Service {
  const KerberosLibrary& library;
  KerberosCredential credential;
  NameRules rules;
};

class GssapiServer final : public SaslServer {
 public:
  explicit GssapiServer(std::shared_ptr<const Service> service)
      : service_(std::move(service)), context_(service_->library) {}

  Result<Step, Refusal> answer(ByteView message) override {
    if (!context_.is_established()) return take_ticket(message);
    if (has_offered_) return take_choice(message);
    if (!message.empty()) return refuse("the client sends a token after the last one");
    return offer_layers();
  }
  const std::string& user() const override { return user_; }

 private:
  Result<Step, Refusal> take_ticket(ByteView message) {
    auto token = context_.accept(service_->credential.get(), message, principal_);
    if (!token) return refuse(token.error());
    // Without an answer for the client, the next step follows in the same message.
    if (token->empty() && context_.is_established()) return offer_layers();
    return Step{std::move(*token), false};
  }

  Result<Step, Refusal> offer_layers() {
    auto offer = context_.wrap(std::array<std::uint8_t, kChoiceBytes>{kNoLayer});
    if (!offer) return refuse(offer.error());
    has_offered_ = true;
    return Step{std::move(*offer), false};
  }

  // The layer, the size of its messages and the name of a user, which Kafka ignores.
  Result<Step, Refusal> take_choice(ByteView message) {
    const auto choice = context_.unwrap(message);
    if (!choice) return refuse(choice.error());
    if (choice->size() < kChoiceBytes || choice->front() != kNoLayer)
      return refuse("the client wants a security layer, which is not offered");
    auto user = service_->rules.name_of(principal_);
    if (!user) return refuse(user.error());
    user_ = std::move(*user);
    return Step{{}, true};
  }

  static std::unexpected<Refusal> refuse(std::string_view reason) {
    return std::unexpected(
        Refusal{concat("Authentication failed during authentication due to invalid credentials with SASL ",
                       "mechanism GSSAPI"),
                std::string(reason)});
  }
  // Another attempt may succeed after some failures. Kafka then closes the connection without an answer,
  // which clients take for a failure of the network.
  std::unexpected<Refusal> refuse(const KerberosContext::Failure& failure) const {
    auto refusal =
        refuse(concat(failure.reason, principal_.empty() ? "" : concat(", principal ", principal_)));
    const auto code = static_cast<krb5_error_code>(failure.code);
    if (code == KRB5KRB_AP_ERR_TKT_NYV || code == KRB5KRB_AP_ERR_REPEAT) refusal.error().told.clear();
    return refusal;
  }

  const std::shared_ptr<const Service> service_;
  KerberosContext context_;
  std::string principal_;
  bool has_offered_ = false;
  std::string user_;
};

}  // namespace

Result<std::function<std::unique_ptr<SaslServer>()>, std::string> gssapi_servers(const JaasEntry& entry,
                                                                                 std::string_view rules) {
  const auto library = kerberos_library();
  if (!library) return unexpected(library.error());
  const auto identity = KerberosIdentity::read(**library, entry);
  if (!identity) return unexpected(identity.error());
  if (identity->keytab.empty())
    return unexpected(
        std::string("a listener needs useKeyTab=true and keyTab in its entry of Krb5LoginModule"));
  auto names = NameRules::parse(rules, default_realm(**library));
  if (!names) return unexpected(concat("sasl.kerberos.principal.to.local.rules: ", names.error()));
  auto credential = accepting_credential(**library, *identity);
  if (!credential) return unexpected(std::move(credential.error()));
  const std::shared_ptr<const Service> service(
      new Service{**library, std::move(*credential), std::move(*names)});
  return [service] { return std::make_unique<GssapiServer>(service); };
}

}  // namespace barnabas::security
