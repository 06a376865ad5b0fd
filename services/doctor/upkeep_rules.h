// The rules about certificates, versions, moves, internal topics and misspelled rules. See rules.h.
#pragma once

#include "client/admin/acls.h"
#include "client/admin/users.h"
#include "services/doctor/rules.h"

namespace barnabas::services::doctor {

// `by_owner` has keys such as "node 1". A certificate gives one finding, however many use it.
Findings expiring_certificates(const std::map<std::string, security::CertificateTerms>& by_owner,
                               std::int64_t now_ms);
std::optional<Finding> mixed_versions(const cluster::Observations& observed,
                                      const std::set<std::int32_t>& running);
// `topics`: those that the user may see, sorted by name.
Findings moves_and_throttles(const cluster::Observations& observed, std::span<const Topic> topics);
Findings thin_internal_topics(std::span<const Topic> topics, std::int64_t running_brokers);
std::optional<Finding> held_cleanup(const std::vector<std::string>& topics);
// Those whose names are spelled so that they cannot apply as they were meant.
Findings idle_rules(const std::vector<client::AclEntry>& acls, const client::Quotas& quotas,
                    const std::vector<client::ScramUser>& users);

}  // namespace barnabas::services::doctor
