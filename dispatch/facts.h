// What broker and proxy need to know about each API, one row each. Versions and listeners are in the schemas.
#pragma once

#include <array>
#include <cstdint>
#include <optional>

#include "protocol/api_key.h"
#include "security/operation.h"

namespace barnabas::dispatch {

enum Trait : std::uint16_t {
  // A broker refuses the whole request without the operation on the cluster. Other handlers check the rights.
  kGuarded = 1 << 0,
  kRelayed = 1 << 1,      // a broker passes it to the controller unread, in an Envelope
  kInEnvelope = 1 << 2,   // the controller takes it in an Envelope, too, but the broker reads it first
  kInternal = 1 << 3,     // only nodes send it: no quota applies, and the proxy does not pass it on
  kNoQuota = 1 << 4,      // clients send it, but no quota applies
  kAnyBroker = 1 << 5,    // clients send it to any broker, such as a bootstrap server, and continue elsewhere
  kReads = 1 << 6,        // changes no topic, group or transaction
  kAddresses = 1 << 7,    // the proxy rewrites the response, and so must know its version
  kCredentials = 1 << 8,  // about passwords or tokens of the cluster; a proxy with its own logins hides it
};

struct ApiFacts {
  using Right = std::optional<security::Operation>;

  protocol::ApiKey key = {};
  unsigned traits = 0;
  // The operation on each kind of resource that the request names, as in Kafka's ACLs.
  Right cluster = {};
  Right topic = {};
  Right group = {};
  Right transactional_id = {};

  constexpr bool has_any(unsigned wanted) const { return (traits & wanted) != 0; }
};

namespace facts_table {

using protocol::ApiKey;
using enum security::Operation;
inline constexpr std::nullopt_t kNo = std::nullopt;

inline constexpr ApiFacts kRows[] = {
    {ApiKey::kProduce, kAddresses, kNo, kWrite, kNo, kWrite},
    {ApiKey::kFetch, kReads | kAddresses, kNo, kRead},
    {ApiKey::kListOffsets, kReads, kNo, kDescribe},
    {ApiKey::kMetadata, kAnyBroker | kAddresses, kNo, kDescribe},
    {ApiKey::kLeaderAndIsr, kInternal},
    {ApiKey::kStopReplica, kInternal},
    {ApiKey::kUpdateMetadata, kInternal},
    {ApiKey::kControlledShutdown, kInternal},
    {ApiKey::kOffsetCommit, 0, kNo, kRead, kRead},
    {ApiKey::kOffsetFetch, kReads, kNo, kDescribe, kDescribe},
    {ApiKey::kFindCoordinator, kAnyBroker | kReads | kAddresses, kNo, kNo, kDescribe, kDescribe},
    {ApiKey::kJoinGroup, 0, kNo, kNo, kRead},
    {ApiKey::kHeartbeat, 0, kNo, kNo, kRead},
    {ApiKey::kLeaveGroup, 0, kNo, kNo, kRead},
    {ApiKey::kSyncGroup, 0, kNo, kNo, kRead},
    {ApiKey::kDescribeGroups, kReads, kNo, kNo, kDescribe},
    {ApiKey::kListGroups, kReads, kNo, kNo, kDescribe},
    {ApiKey::kSaslHandshake, kNoQuota | kReads},
    {ApiKey::kApiVersions, kAnyBroker | kReads | kAddresses},
    {ApiKey::kCreateTopics, kRelayed, kNo, kCreate},
    {ApiKey::kDeleteTopics, kRelayed, kNo, kDelete},
    {ApiKey::kDeleteRecords, 0, kNo, kDelete},
    {ApiKey::kInitProducerId, kAnyBroker, kNo, kNo, kNo, kWrite},
    {ApiKey::kOffsetForLeaderEpoch, kReads, kNo, kDescribe},
    {ApiKey::kAddPartitionsToTxn, 0, kNo, kWrite, kNo, kWrite},
    {ApiKey::kAddOffsetsToTxn, 0, kNo, kNo, kRead, kWrite},
    {ApiKey::kEndTxn, 0, kNo, kNo, kNo, kWrite},
    {ApiKey::kWriteTxnMarkers, kNoQuota, kAlter},
    {ApiKey::kTxnOffsetCommit, 0, kNo, kRead, kRead, kWrite},
    {ApiKey::kDescribeAcls, kGuarded | kReads, kDescribe},
    {ApiKey::kCreateAcls, kGuarded | kRelayed, kAlter},
    {ApiKey::kDeleteAcls, kGuarded | kRelayed, kAlter},
    {ApiKey::kDescribeConfigs, kReads, kDescribeConfigs, kDescribeConfigs, kDescribeConfigs},
    {ApiKey::kAlterConfigs, kInEnvelope, kAlterConfigs, kAlterConfigs, kAlterConfigs},
    {ApiKey::kAlterReplicaLogDirs, kGuarded, kAlter},
    {ApiKey::kDescribeLogDirs, kGuarded | kReads, kDescribe},
    {ApiKey::kSaslAuthenticate, kNoQuota | kReads},
    {ApiKey::kCreatePartitions, kRelayed, kNo, kAlter},
    {ApiKey::kCreateDelegationToken, kInEnvelope | kCredentials},
    {ApiKey::kRenewDelegationToken, kInEnvelope | kCredentials},
    {ApiKey::kExpireDelegationToken, kInEnvelope | kCredentials},
    {ApiKey::kDescribeDelegationToken, kReads | kCredentials},
    {ApiKey::kDeleteGroups, 0, kNo, kNo, kDelete},
    {ApiKey::kElectLeaders, kRelayed, kAlter},
    {ApiKey::kIncrementalAlterConfigs, kInEnvelope, kAlterConfigs, kAlterConfigs, kAlterConfigs},
    {ApiKey::kAlterPartitionReassignments, kGuarded | kRelayed, kAlter},
    {ApiKey::kListPartitionReassignments, kGuarded | kRelayed | kReads, kDescribe},
    {ApiKey::kOffsetDelete, 0, kNo, kRead, kDelete},
    {ApiKey::kDescribeClientQuotas, kGuarded | kReads, kDescribeConfigs},
    {ApiKey::kAlterClientQuotas, kGuarded | kRelayed, kAlterConfigs},
    {ApiKey::kDescribeUserScramCredentials, kGuarded | kReads | kCredentials, kDescribe},
    {ApiKey::kAlterUserScramCredentials, kGuarded | kRelayed | kCredentials, kAlter},
    {ApiKey::kVote, kGuarded | kInternal, kClusterAction},
    {ApiKey::kBeginQuorumEpoch, kGuarded | kInternal, kClusterAction},
    {ApiKey::kEndQuorumEpoch, kGuarded | kInternal, kClusterAction},
    {ApiKey::kDescribeQuorum, kGuarded | kRelayed | kReads | kAddresses, kDescribe},
    {ApiKey::kAlterPartition, kGuarded | kInternal, kClusterAction},
    {ApiKey::kUpdateFeatures, kGuarded | kRelayed, kAlter},
    {ApiKey::kEnvelope, kGuarded | kInternal, kClusterAction},
    {ApiKey::kFetchSnapshot, kGuarded | kInternal, kClusterAction},
    {ApiKey::kDescribeCluster, kAnyBroker | kReads | kAddresses},
    {ApiKey::kDescribeProducers, kReads, kNo, kRead},
    {ApiKey::kBrokerRegistration, kGuarded | kInternal, kClusterAction},
    {ApiKey::kBrokerHeartbeat, kGuarded | kInternal, kClusterAction},
    {ApiKey::kUnregisterBroker, kGuarded | kRelayed, kAlter},
    {ApiKey::kDescribeTransactions, kReads, kNo, kDescribe, kNo, kDescribe},
    {ApiKey::kListTransactions, kReads, kNo, kNo, kNo, kDescribe},
    {ApiKey::kAllocateProducerIds, kGuarded | kInternal, kClusterAction},
    {ApiKey::kConsumerGroupHeartbeat, 0, kNo, kDescribe, kRead},
    {ApiKey::kConsumerGroupDescribe, kReads, kNo, kDescribe, kDescribe},
    {ApiKey::kControllerRegistration, kGuarded | kInternal, kClusterAction},
    {ApiKey::kGetTelemetrySubscriptions, kAnyBroker | kReads},
    {ApiKey::kPushTelemetry, kAnyBroker | kReads},
    {ApiKey::kAssignReplicasToDirs, kGuarded | kInternal, kClusterAction},
    {ApiKey::kListConfigResources, kGuarded | kReads, kDescribeConfigs},
    {ApiKey::kDescribeTopicPartitions, kReads, kNo, kDescribe},
    {ApiKey::kShareGroupHeartbeat, 0, kNo, kDescribe, kRead},
    {ApiKey::kShareGroupDescribe, kReads, kNo, kDescribe, kDescribe},
    {ApiKey::kShareFetch, kAddresses, kNo, kRead, kRead},
    {ApiKey::kShareAcknowledge, kAddresses, kNo, kRead, kRead},
    {ApiKey::kAddRaftVoter, kGuarded | kRelayed, kAlter},
    {ApiKey::kRemoveRaftVoter, kGuarded | kRelayed, kAlter},
    {ApiKey::kUpdateRaftVoter, kGuarded | kInternal, kClusterAction},
    {ApiKey::kInitializeShareGroupState, kGuarded | kInternal, kClusterAction},
    {ApiKey::kReadShareGroupState, kGuarded | kInternal, kClusterAction},
    {ApiKey::kWriteShareGroupState, kGuarded | kInternal, kClusterAction},
    {ApiKey::kDeleteShareGroupState, kGuarded | kInternal, kClusterAction},
    {ApiKey::kReadShareGroupStateSummary, kGuarded | kInternal, kClusterAction},
    {ApiKey::kStreamsGroupHeartbeat, 0, kNo, kDescribe, kRead},
    {ApiKey::kStreamsGroupDescribe, kReads, kNo, kDescribe, kDescribe},
    {ApiKey::kDescribeShareGroupOffsets, kReads, kNo, kDescribe, kDescribe},
    {ApiKey::kAlterShareGroupOffsets, 0, kNo, kRead, kRead},
    {ApiKey::kDeleteShareGroupOffsets, 0, kNo, kRead, kDelete},
    {ApiKey::kStreamsGroupTopologyDescriptionUpdate, 0, kNo, kNo, kRead},
    {ApiKey::kUnregisterController, kGuarded | kRelayed, kAlter},
};

// The last entry stands for unknown keys.
inline constexpr auto kByKey = [] {
  std::array<ApiFacts, 128> all{};
  for (const ApiFacts& row : kRows) all.at(static_cast<std::size_t>(row.key)) = row;
  return all;
}();

}  // namespace facts_table

// An unknown API has no traits and needs no rights.
constexpr const ApiFacts& facts_of(protocol::ApiKey key) {
  const auto index = static_cast<std::size_t>(key);
  return index < facts_table::kByKey.size() ? facts_table::kByKey[index] : facts_table::kByKey.back();
}
constexpr const ApiFacts& facts_of(std::int16_t key) {
  return facts_of(static_cast<protocol::ApiKey>(key));
}

}  // namespace barnabas::dispatch
