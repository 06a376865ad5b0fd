#include "security/kerberos/library.h"

#include <dlfcn.h>

#include "common/strings/text.h"

namespace barnabas::security {
namespace {

constexpr const char* kFile = "libgssapi_krb5.so.2";

Result<KerberosLibrary, std::string> load() {
  void* file = ::dlopen(kFile, RTLD_NOW | RTLD_LOCAL);
  if (file == nullptr)
    return unexpected(concat("Kerberos needs the Debian package libgssapi-krb5-2: ", ::dlerror()));
  KerberosLibrary library;
  std::string missing;
  const auto find = [&]<class Function>(const char* name, Function*& function) {
    function = reinterpret_cast<Function*>(::dlsym(file, name));
    if (function == nullptr) missing = name;
  };
  find("gss_accept_sec_context", library.accept_sec_context);
  find("gss_acquire_cred_from", library.acquire_cred_from);
  find("gss_delete_sec_context", library.delete_sec_context);
  find("gss_display_name", library.display_name);
  find("gss_display_status", library.display_status);
  find("gss_import_name", library.import_name);
  find("gss_init_sec_context", library.init_sec_context);
  find("gss_release_buffer", library.release_buffer);
  find("gss_release_cred", library.release_cred);
  find("gss_release_name", library.release_name);
  find("gss_unwrap", library.unwrap);
  find("gss_wrap", library.wrap);
  // These are in libkrb5.so.3, which the file above loads.
  find("krb5_cc_destroy", library.cc_destroy);
  find("krb5_cc_resolve", library.cc_resolve);
  find("krb5_free_context", library.free_context);
  find("krb5_free_default_realm", library.free_default_realm);
  find("krb5_free_host_realm", library.free_host_realm);
  find("krb5_get_default_realm", library.get_default_realm);
  find("krb5_get_host_realm", library.get_host_realm);
  find("krb5_init_context", library.init_context);
  find("krb5_kt_default_name", library.kt_default_name);
  if (!missing.empty()) return unexpected(concat(kFile, " has no function ", missing));
  return library;
}

}  // namespace

Result<const KerberosLibrary*, std::string> kerberos_library() {
  static const auto kLoaded = load();
  if (!kLoaded) return unexpected(kLoaded.error());
  return &*kLoaded;
}

}  // namespace barnabas::security
