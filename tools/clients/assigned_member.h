// A member of a consumer group whose coordinator assigns the partitions (KIP-848).
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "common/uuid.h"
#include "protocol/messages/consumer_group_heartbeat_request.h"
#include "protocol/messages/consumer_group_heartbeat_response.h"
#include "tools/clients/group_client.h"

namespace barnabas::tools {

// Not thread-safe. Takes and gives up partitions in one step: after heartbeat() has returned false, join()
// returns the new ones and confirms them.
class AssignedMember : public GroupClient {
 public:
  explicit AssignedMember(GroupSettings settings);
  ~AssignedMember() override;

  CommittedOffsets join(const std::set<std::string>& topics) override;
  bool keeps(const TopicPartition& partition) const override { return kept_.contains(partition); }
  bool heartbeat() override;

 private:
  using Request = protocol::ConsumerGroupHeartbeatRequest;
  using Response = protocol::ConsumerGroupHeartbeatResponse;

  // Nullopt if the member has to join again. Throws Failure for errors that do not pass.
  std::optional<Response> send(Request request);
  // Sends a heartbeat with `owned_`. False if the member has to join again.
  bool report();
  void find_topics(const std::set<std::string>& names);
  std::vector<TopicPartition> owned() const;

  std::set<std::string> topics_;
  std::map<Uuid, std::string> names_;
  std::map<Uuid, std::set<std::int32_t>> assigned_, owned_;  // by the coordinator; at the last join()
  std::set<TopicPartition> held_;                            // owned without a break since the last join()
  std::set<TopicPartition> kept_;                            // those of them that were left at its end
};

// The client for the protocol in the settings.
std::unique_ptr<GroupClient> make_group_client(GroupSettings settings);

}  // namespace barnabas::tools
