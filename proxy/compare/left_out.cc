#include "proxy/compare/left_out.h"

#include <algorithm>
#include <array>

namespace barnabas::proxy::compare {
namespace {

using protocol::ApiKey;

constexpr std::array kLeftOut{
    LeftOut{"brokers node_endpoints host port rack client_host cluster_id",
            "each cluster has its own addresses"},
    LeftOut{"leader_epoch committed_leader_epoch current_leader observers voters",
            "each cluster places and elects leaders and replicas itself", protocol::Entity::kBroker},
    LeftOut{"throttle_time_ms heartbeat_interval_ms push_interval_ms", "depends on the load, or is random"},
    LeftOut{"error_message batch_index_error_message", "a text for people; the error code is compared"},
    LeftOut{"log_start_offset", "depends on the time of the retention, and on the age of the topic"},
    LeftOut{"high_watermark last_stable_offset", "moves on while the request is on its way",
            protocol::Entity::kNone, ApiKey::kFetch},
    LeftOut{"log_append_time_ms last_timestamp last_fetch_timestamp last_caught_up_timestamp "
            "transaction_start_time_ms issue_timestamp_ms expiry_timestamp_ms max_timestamp_ms",
            "the time of the broker"},
    LeftOut{"finalized_features_epoch", "counts changes of each cluster"},
    LeftOut{"results", "disks have different paths and sizes", protocol::Entity::kNone,
            ApiKey::kDescribeLogDirs},
    LeftOut{"config_source is_default synonyms documentation",
            "the same value may be a default of one cluster and a setting of the other"},
    LeftOut{"auth_bytes session_lifetime_ms hmac token_id", "credentials, which are made for one connection"},
};

bool is_word_of(std::string_view words, std::string_view word) {
  for (std::size_t at = words.find(word); at != std::string_view::npos; at = words.find(word, at + 1)) {
    const std::size_t end = at + word.size();
    if ((at == 0 || words[at - 1] == ' ') && (end == words.size() || words[end] == ' ')) return true;
  }
  return false;
}

}  // namespace

std::span<const LeftOut> left_out() {
  return kLeftOut;
}

bool is_left_out(ApiKey api, const Field& field) {
  return std::ranges::any_of(kLeftOut, [&](const LeftOut& row) {
    if (row.api && row.api != api) return false;
    return is_word_of(row.fields, field.name()) ||
           (row.entity != protocol::Entity::kNone && row.entity == field.entity());
  });
}

bool may_be_partial(ApiKey api) {
  return api == ApiKey::kFetch || api == ApiKey::kShareFetch;
}

}  // namespace barnabas::proxy::compare
