#include "services/admin/service.h"

#include "security/client_security.h"
#include "services/admin/cluster/sampling/watch.h"
#include "services/admin/scan/stored_schemas.h"

namespace barnabas::services {

std::vector<OwnLogin> login_of(const security::ClientSecurity* security, std::string_view holder) {
  if (security == nullptr || (security->mechanism.empty() && !security->make_transport))
    return {{"User:ANONYMOUS", holder}};
  if (security->user.empty()) return {};
  return {{"User:" + security->user, holder}};
}

Service::Service(ServiceParts parts)
    : ServiceParts(parts),
      watch(std::make_shared<cluster::Watch>(std::move(parts))),
      producer(cluster::make_producer(*sender, kRecordsTimeout, producing)),
      schema_topic(std::make_shared<scan::SchemaTopicReader>(unfiltered != nullptr ? *unfiltered : *sender)) {
}

// The response may end the last other owner of the service.
void Service::run(std::chrono::milliseconds timeout, std::move_only_function<void(Requester&)> work) {
  workers->run([kept = shared_from_this(), requester = Requester(*sender, timeout, unfiltered),
                own = std::move(work)]() mutable {
    requester.tell_stalls(Workers::note_stall);
    own(requester);
  });
}

}  // namespace barnabas::services
