#include "security/kerberos/identity.h"

#include <array>
#include <span>
#include <utility>

#include "common/strings/letter_case.h"
#include "common/strings/text.h"

namespace barnabas::security {
namespace {

// The object identifiers 1.2.840.113554.1.2.2 and, for the names of its principals, 1.2.840.113554.1.2.2.1
char kMechanism[] = "\x2a\x86\x48\x86\xf7\x12\x01\x02\x02";
char kPrincipalName[] = "\x2a\x86\x48\x86\xf7\x12\x01\x02\x02\x01";
gss_OID_desc kMechanismId = {sizeof kMechanism - 1, kMechanism};
gss_OID_desc kPrincipalNameId = {sizeof kPrincipalName - 1, kPrincipalName};

using Store = std::span<gss_key_value_element_desc>;

Result<KerberosCredential, std::string> acquire(const KerberosLibrary& library, const std::string& principal,
                                                gss_cred_usage_t usage, Store store) {
  KerberosName name(nullptr, {&library});
  if (!principal.empty()) {
    auto imported = kerberos_name(library, principal);
    if (!imported) return unexpected(std::move(imported.error()));
    name = std::move(*imported);
  }
  gss_OID_set_desc mechanisms{1, &kMechanismId};
  const gss_key_value_set_desc values{static_cast<OM_uint32>(store.size()), store.data()};
  gss_cred_id_t credential = nullptr;
  OM_uint32 minor = 0;
  const OM_uint32 major = library.acquire_cred_from(&minor, name.get(), GSS_C_INDEFINITE, &mechanisms, usage,
                                                    &values, &credential, nullptr, nullptr);
  if (GSS_ERROR(major)) return unexpected(explain(library, major, minor));
  return KerberosCredential(credential, {&library});
}

}  // namespace

Result<KerberosIdentity, std::string> KerberosIdentity::read(const KerberosLibrary& library,
                                                             const JaasEntry& entry) {
  const auto is_true = [&](std::string_view name) { return lower_case(entry.option(name)) == "true"; };
  KerberosIdentity identity;
  identity.principal = entry.option("principal");
  identity.uses_ticket_cache = is_true("useTicketCache");
  identity.ticket_cache = entry.option("ticketCache");
  if (!is_true("useKeyTab")) {
    if (identity.uses_ticket_cache) return identity;
    return unexpected(std::string(
        "Krb5LoginModule needs useKeyTab=true with keyTab and principal, or useTicketCache=true"));
  }
  identity.keytab = entry.option("keyTab");
  if (identity.keytab.empty()) {
    with_krb5(library, [&](krb5_context context) {
      std::array<char, 1024> name{};
      if (library.kt_default_name(context, name.data(), static_cast<int>(name.size())) == 0)
        identity.keytab = name.data();
    });
  }
  if (identity.principal.empty())
    return unexpected(std::string("Krb5LoginModule needs the option principal for useKeyTab=true"));
  return identity;
}

Result<KerberosName, std::string> kerberos_name(const KerberosLibrary& library,
                                                const std::string& principal) {
  std::string text = principal;
  gss_buffer_desc buffer{text.size(), text.data()};
  gss_name_t name = nullptr;
  OM_uint32 minor = 0;
  const OM_uint32 major = library.import_name(&minor, &buffer, &kPrincipalNameId, &name);
  if (GSS_ERROR(major))
    return unexpected(
        concat("the principal '", principal, "' is malformed: ", explain(library, major, minor)));
  return KerberosName(name, {&library});
}

Result<KerberosCredential, std::string> accepting_credential(const KerberosLibrary& library,
                                                             const KerberosIdentity& identity) {
  std::array store = {gss_key_value_element_desc{"keytab", identity.keytab.c_str()}};
  auto credential = acquire(library, identity.principal, GSS_C_ACCEPT, store);
  if (!credential)
    return unexpected(concat("cannot use the keys of ", identity.principal, " in the keytab ",
                             identity.keytab, ": ", credential.error()));
  return credential;
}

Result<KerberosCredential, std::string> asking_credential(const KerberosLibrary& library,
                                                          const KerberosIdentity& identity,
                                                          const std::string& memory_cache) {
  Result<KerberosCredential, std::string> credential = unexpected(std::string());
  if (identity.uses_ticket_cache) {
    std::array store = {gss_key_value_element_desc{"ccache", identity.ticket_cache.c_str()}};
    credential = acquire(library, identity.principal, GSS_C_INITIATE,
                         identity.ticket_cache.empty() ? Store() : Store(store));
    if (credential || identity.keytab.empty()) return credential;
  }
  std::array store = {gss_key_value_element_desc{"client_keytab", identity.keytab.c_str()},
                      gss_key_value_element_desc{"ccache", memory_cache.c_str()}};
  return acquire(library, identity.principal, GSS_C_INITIATE, store);
}

std::string default_realm(const KerberosLibrary& library) {
  std::string realm;
  with_krb5(library, [&](krb5_context context) {
    char* name = nullptr;
    if (library.get_default_realm(context, &name) != 0) return;
    realm = name;
    library.free_default_realm(context, name);
  });
  return realm;
}

gss_OID kerberos_mechanism() {
  return &kMechanismId;
}

std::string explain(const KerberosLibrary& library, OM_uint32 major, OM_uint32 minor) {
  OM_uint32 ignored = 0, more = 0;
  gss_buffer_desc text{};
  const bool is_of_mechanism = minor != 0;
  library.display_status(&ignored, is_of_mechanism ? minor : major,
                         is_of_mechanism ? GSS_C_MECH_CODE : GSS_C_GSS_CODE, &kMechanismId, &more, &text);
  std::string reason(static_cast<const char*>(text.value), text.length);
  library.release_buffer(&ignored, &text);
  return reason;
}

}  // namespace barnabas::security
