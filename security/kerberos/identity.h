// Who a program is to Kerberos, and the credentials that prove it.
#pragma once

#include <memory>
#include <string>
#include <type_traits>

#include "common/result.h"
#include "security/kerberos/library.h"
#include "security/sasl/jaas.h"

namespace barnabas::security {

// The options of Krb5LoginModule in a JAAS entry.
struct KerberosIdentity {
  std::string principal = {};  // empty: that of the ticket cache
  std::string keytab = {};     // the file with the principal's keys; empty: none
  bool uses_ticket_cache = false;
  std::string ticket_cache = {};  // empty: the default of the library

  // The error says which option is missing.
  static Result<KerberosIdentity, std::string> read(const KerberosLibrary& library, const JaasEntry& entry);
};

struct ReleaseCredential {
  const KerberosLibrary* library = nullptr;
  void operator()(gss_cred_id_t credential) const {
    OM_uint32 minor = 0;
    library->release_cred(&minor, &credential);
  }
};
using KerberosCredential = std::unique_ptr<std::remove_pointer_t<gss_cred_id_t>, ReleaseCredential>;

struct ReleaseName {
  const KerberosLibrary* library = nullptr;
  void operator()(gss_name_t name) const {
    OM_uint32 minor = 0;
    library->release_name(&minor, &name);
  }
};
using KerberosName = std::unique_ptr<std::remove_pointer_t<gss_name_t>, ReleaseName>;

// "kafka/host@REALM". The error is for the log.
Result<KerberosName, std::string> kerberos_name(const KerberosLibrary& library, const std::string& principal);

// Accepts tickets for the principal. Reads the keytab now, to check it, and for each client, so that new keys
// take effect. Any thread may use it.
Result<KerberosCredential, std::string> accepting_credential(const KerberosLibrary& library,
                                                             const KerberosIdentity& identity);
// Gets tickets for the principal. The library keeps them in `memory_cache`, a name in this process, and gets
// new ones from a KDC after half of their lifetime. Blocks meanwhile.
Result<KerberosCredential, std::string> asking_credential(const KerberosLibrary& library,
                                                          const KerberosIdentity& identity,
                                                          const std::string& memory_cache);

// The realm that krb5.conf names for principals without one; empty: none.
std::string default_realm(const KerberosLibrary& library);

// The mechanism of Kerberos, for the library's calls, which do not change it.
gss_OID kerberos_mechanism();

// Why a call of the library has failed on this thread: "Clock skew too great".
std::string explain(const KerberosLibrary& library, OM_uint32 major, OM_uint32 minor);

}  // namespace barnabas::security
