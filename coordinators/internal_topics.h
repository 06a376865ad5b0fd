// Names of the internal topics.
#pragma once

#include <string_view>

namespace barnabas {

inline constexpr std::string_view kGroupMetadataTopic = "__consumer_offsets";
inline constexpr std::string_view kTransactionStateTopic = "__transaction_state";
inline constexpr std::string_view kShareGroupStateTopic = "__share_group_state";
// As in Kafka, this one does not count as internal: brokers write to it as ordinary producers.
inline constexpr std::string_view kRemoteLogMetadataTopic = "__remote_log_metadata";

constexpr bool is_internal_topic(std::string_view topic) {
  return topic == kGroupMetadataTopic || topic == kTransactionStateTopic || topic == kShareGroupStateTopic;
}

}  // namespace barnabas
