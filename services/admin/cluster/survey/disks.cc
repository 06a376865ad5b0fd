#include "services/admin/cluster/survey/disks.h"

#include "protocol/messages/describe_log_dirs_request.h"
#include "protocol/messages/describe_log_dirs_response.h"
#include "services/admin/cluster/cluster.h"
#include "services/admin/cluster/errors.h"

namespace barnabas::admin::cluster {

Outcome<std::map<DiskName, DiskUse>> disk_uses(Requester& requester) {
  using Response = protocol::DescribeLogDirsResponse;
  const auto brokers = ask_for_brokers(requester).get();
  if (!brokers) return unexpected(brokers.error());
  protocol::DescribeLogDirsRequest request;
  request.topics.reset();
  Requester brief = requester.within(std::chrono::seconds(3));
  std::map<std::int32_t, Pending<Response>> asked;
  for (const auto& broker : brokers->brokers)
    asked.emplace(broker.node_id, brief.to_node<Response>(broker.node_id, request));
  std::map<DiskName, DiskUse> uses;
  for (auto& [broker, pending] : asked) {
    const auto response = pending.get();
    if (!response) continue;
    if (response->error_code != 0) return refuse(response->error_code);
    for (const auto& directory : response->results) {
      if (directory.error_code != 0 || directory.usable_bytes < 0) continue;
      DiskUse& use = uses[{broker, directory.log_dir}] = {directory.usable_bytes, directory.total_bytes};
      for (const auto& topic : directory.topics)
        for (const auto& replica : topic.partitions) use.log_bytes += replica.partition_size;
    }
  }
  return uses;
}

}  // namespace barnabas::admin::cluster
