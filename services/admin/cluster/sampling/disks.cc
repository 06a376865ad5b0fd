#include "services/admin/cluster/sampling/disks.h"

#include "client/admin/replicas.h"
#include "services/admin/cluster/cluster.h"

namespace barnabas::services::cluster {

Outcome<std::map<DiskName, DiskUse>> disk_uses(Requester& requester) {
  const auto brokers = broker_ids(requester);
  if (!brokers) return unexpected(brokers.error());
  std::map<DiskName, DiskUse> uses;
  const auto describe = [](std::int32_t broker) { return client::describe_log_dirs(broker); };
  for (const auto& [broker, found] :
       requester.within(std::chrono::seconds(3)).call_each(*brokers, describe)) {
    if (!found && found.error().kind == client::Error::Kind::kRefused) return unexpected(found.error());
    if (!found) continue;
    for (const client::LogDir& directory : *found) {
      if (directory.error_code != 0 || directory.usable_bytes < 0) continue;
      DiskUse& use = uses[{broker, directory.log_dir}] = {directory.usable_bytes, directory.total_bytes};
      for (const auto& topic : directory.topics)
        for (const auto& replica : topic.partitions) use.log_bytes += replica.partition_size;
    }
  }
  return uses;
}

}  // namespace barnabas::services::cluster
