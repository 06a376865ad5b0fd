// Converts an image into metadata records, the content of a snapshot.
#pragma once

#include <functional>

#include "controller/image/metadata_image.h"
#include "controller/record.h"

namespace barnabas::controller {

// Passes the records to `take` in Kafka's order: features (metadata.version determines the record versions),
// brokers, controllers, topics with their partitions, configs, quotas, producer ids, ACLs, SCRAM credentials
// and delegation tokens.
void write_image(const MetadataImage& image, const std::function<void(const MetadataRecord&)>& take);

// Also used by the controller's managers.
protocol::PartitionRecord to_record(const Uuid& topic_id, std::int32_t number,
                                    const PartitionImage& partition);
protocol::RegisterBrokerRecord to_record(const BrokerRegistration& broker);
protocol::RegisterControllerRecord to_record(const ControllerRegistration& controller);
protocol::AccessControlEntryRecord to_record(const Uuid& id, const AclEntry& entry);
protocol::UserScramCredentialRecord to_record(const ScramKey& key, const ScramCredential& credential);
protocol::DelegationTokenRecord to_record(const std::string& id, const DelegationToken& token);
// Without a value, the record removes the quota.
protocol::ClientQuotaRecord to_record(const QuotaEntity& entity, const std::string& key,
                                      std::optional<double> value);

}  // namespace barnabas::controller
