// Requests that several parts of a round send. Each throws a Setback if it fails.
#pragma once

#include "node/simulation/clients/client.h"
#include "protocol/messages/describe_quorum_response.h"
#include "protocol/messages/fetch_request.h"

namespace barnabas::node::simulation {

enum class Resource : std::int8_t { kTopic = 2, kBroker = 4, kGroup = 32 };
inline constexpr std::int64_t kLatestOffset = -1, kEarliestOffset = -2, kEarliestLocalOffset = -4;
inline constexpr std::int16_t kFetchVersion = 16;

Uuid create_topic(Client& client, const std::string& name, const std::vector<Ids>& replicas,
                  const Settings& settings);
void configure(Client& client, Resource kind, const std::string& name, const std::string& key,
               const std::string& value);
protocol::DescribeQuorumResponse::PartitionData describe_quorum(Client& client);
// Does nothing unless `node` is an observer that has caught up.
void add_voter(Client& client, const protocol::DescribeQuorumResponse::PartitionData& quorum, int node);
enum class Election : std::int8_t { kPreferred, kUnclean };
void elect_leaders(Client& client, Election kind);

std::int64_t list_offset(Client& client, const Partition& partition, std::int64_t timestamp);
// With read_committed, and without partitions.
protocol::FetchRequest new_fetch(std::int32_t wait_ms);
void add_to_fetch(protocol::FetchRequest& request, const Partition& partition, std::int64_t offset,
                  std::int32_t bytes);
Ledger::Fetched fetch(Client& client, int node, const Partition& partition, std::int64_t offset,
                      std::int32_t bytes);

// These concern partition 0 of kPlain. A group without an offset has -1.
void commit_offset(Client& client, const std::string& group, std::int64_t offset,
                   const std::string& member = {}, std::int32_t epoch = -1);
// Without `node`, asks the coordinator.
std::int64_t committed_offset(Client& client, const std::string& group, std::optional<int> node = {},
                              const char* topic = kPlain);

}  // namespace barnabas::node::simulation
