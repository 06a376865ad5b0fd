#include "security/kerberos/ticket_cache.h"

#include "common/strings/text.h"

namespace barnabas::security {
namespace {

std::string new_name() {
  static std::atomic<std::uint64_t> created{0};
  return concat("MEMORY:barnabas-", ++created);
}

}  // namespace

TicketCache::TicketCache(const KerberosLibrary& library) : library_(library), name_(new_name()) {}

TicketCache::~TicketCache() {
  with_krb5(library_, [&](krb5_context context) {
    krb5_ccache cache = nullptr;
    if (library_.cc_resolve(context, name_.c_str(), &cache) == 0) library_.cc_destroy(context, cache);
  });
}

}  // namespace barnabas::security
