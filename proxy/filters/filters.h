// The filters, in the order in which requests pass them. Their arguments outlive them.
#pragma once

#include <atomic>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/clock.h"
#include "dispatch/faults/faults.h"
#include "proxy/filters/filter.h"
#include "proxy/filters/filter_settings.h"
#include "proxy/filters/limits.h"
#include "proxy/filters/policies.h"
#include "proxy/filters/timeline.h"
#include "proxy/filters/topic_lookup.h"

namespace barnabas::proxy {

class KeyRing;
struct Translation;

// The resource_type of a broker, or of the defaults of all brokers, in messages about settings.
constexpr std::int64_t kBrokerResource = 4;

using FilterPtr = std::unique_ptr<Filter>;
using AccessRules = std::vector<AccessRule>;

// Observers: they see requests as clients send them, and responses as clients get them.
FilterPtr make_timeline_filter(std::shared_ptr<Timeline> timeline, std::shared_ptr<TopicLookup> topics,
                               const Clock& clock);
FilterPtr make_trace_filter(std::string cluster, const std::atomic<bool>& is_on, const Clock& clock);
FilterPtr make_fault_filter(dispatch::Faults& faults, TopicLookup& topics);
FilterPtr make_limit_filter(const std::vector<LimitRule>& rules, const Clock& clock);

// Guards: they decide what reaches the upstream.
FilterPtr make_topic_id_filter(TopicLookup& topics);
FilterPtr make_access_filter(const AccessRules& rules, TopicLookup& topics);
FilterPtr make_tenant_filter();
FilterPtr make_policy_filter(const Policies& policies);
FilterPtr make_order_filter();
FilterPtr make_repeat_filter(const Translation& translation, const TopicLookup& topics, const Clock& clock);
FilterPtr make_validation_filter(const FilterSettings& settings, TopicLookup& topics);
FilterPtr make_encryption_filter(const FilterSettings& settings, TopicLookup& topics,
                                 std::shared_ptr<KeyRing> ring);
FilterPtr make_size_filter(const FilterSettings& settings, TopicLookup& topics, const Clock& clock);
FilterPtr make_decryption_filter(const FilterSettings& settings, TopicLookup& topics,
                                 std::shared_ptr<KeyRing> ring);
FilterPtr make_creation_filter(const AccessRules& rules, const Policies& policies, TopicLookup& topics);
FilterPtr make_session_filter();
FilterPtr make_fetch_size_filter(bool reads_all_responses);
FilterPtr make_change_filter(const AccessRules& rules, TopicLookup& topics);
FilterPtr make_prefix_filter(TopicLookup& topics);
// After a switch. It changes a response before the lookups of the other filters.
FilterPtr make_translation_filter(const Translation& translation, TopicLookup& topics, const Clock& clock);

// What the rules have against an operation of the context's client.
std::optional<Refusal> access_refusal(const AccessRules& rules, const FilterContext& context,
                                      dispatch::Operation operation, dispatch::Resource resource,
                                      std::string_view name);
// Tells the order filter that the batch of this partition in Produce is refused, and will be repeated.
void await_batch(FilterContext& context, const Name& topic, const Field& partition);
// Gives the size filter the size of a batch in a request that still waits.
void note_encrypted_size(FilterContext& context, std::size_t bytes);
// Whether a connection needs the order filter, even if no rule is left.
bool awaits_batch(Notes& lasting_notes);
// Requests that only brokers may send, although their APIs are for clients, too.
bool is_of_broker(Message& request);
// Requests of group members: a member with fewer topics than it has asked for would be another member.
bool is_heartbeat_with_topics(protocol::ApiKey api);
FilterPtr make_write_count_filter(const FilterSettings& settings, TopicLookup& topics, WritesByRule& writes);

}  // namespace barnabas::proxy
