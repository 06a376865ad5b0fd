#include "services/doctor/upkeep_rules.h"

#include <algorithm>

#include "client/admin/cleanup_hold.h"
#include "client/admin/spelling.h"
#include "common/strings/joined.h"
#include "common/strings/text.h"
#include "services/doctor/wording.h"

namespace barnabas::services::doctor {
namespace {

// Programs usually renew a certificate when a third of its life is left, which may be a few hours.
bool ends_within(const security::CertificateTerm& term, std::int64_t now_ms, std::int64_t days,
                 std::int64_t part_of_life) {
  return term.end_ms < now_ms ||
         term.end_ms - now_ms <
             std::min(days * 24 * 60 * kMinuteMs, (term.end_ms - term.start_ms) / part_of_life);
}

Finding expiring_certificate(const security::CertificateTerm& term, const std::vector<std::string>& uses,
                             std::int64_t now_ms) {
  const bool is_own = term.role == security::CertificateTerm::Role::kOwn;
  const bool is_needed = is_own || term.role == security::CertificateTerm::Role::kIssuer;
  const std::int64_t left_ms = term.end_ms - now_ms;
  return {.check = "expiring-certificate",
          .is_error = is_own && left_ms < 0,
          .summary = concat(is_own ? "The certificate '" : "The authority '", term.subject,
                            left_ms < 0 ? concat("' expired ", duration_text(-left_ms), " ago.")
                                        : concat("' expires in ", duration_text(left_ms), ".")),
          .evidence = concat("It is used by ", joined(uses, ", "), "."),
          .cure = is_own      ? "Renew it, and replace the key store's file. That needs no restart."
                  : is_needed ? "Add a new authority to all trust stores. Then replace the certificates that "
                                "the old one has signed."
                              : "If a peer still depends on it, add its successor to the trust store. "
                                "Otherwise remove it there.",
          .is_note = !is_needed || !ends_within(term, now_ms, 7, 10)};
}

}  // namespace

Findings expiring_certificates(const std::map<std::string, security::CertificateTerms>& by_owner,
                               std::int64_t now_ms) {
  struct Shared {
    const security::CertificateTerm* term = nullptr;
    std::vector<std::string> uses;
  };
  std::map<std::pair<std::int64_t, std::string>, Shared> ending;
  for (const auto& [owner, terms] : by_owner) {
    for (const security::CertificateTerm& term : terms) {
      if (!ends_within(term, now_ms, 30, 4)) continue;
      Shared& shared = ending[{term.end_ms, term.subject}];
      if (shared.term == nullptr || term.role < shared.term->role) shared.term = &term;
      std::string use = concat(owner, " (", term.use, ")");
      if (std::ranges::count(shared.uses, use) == 0) shared.uses.push_back(std::move(use));
    }
  }
  Findings findings;
  for (const auto& [key, shared] : ending)
    findings.push_back(expiring_certificate(*shared.term, shared.uses, now_ms));
  return findings;
}

std::optional<Finding> mixed_versions(const cluster::Observations& observed,
                                      const std::set<std::int32_t>& running) {
  std::map<std::string, std::vector<std::string>> by_version;
  for (const auto& [id, node] : observed.nodes)
    by_version[node.version.empty() ? "An older Barnabas" : "Barnabas " + node.version].push_back(concat(id));
  for (const std::int32_t id : running)
    if (!observed.nodes.contains(id) && !observed.failures.contains(id))
      by_version["Apache Kafka or an early Barnabas"].push_back(concat(id));
  if (by_version.size() < 2) return std::nullopt;
  std::string evidence;
  for (const auto& [version, ids] : by_version)
    evidence += concat(evidence.empty() ? "" : " ", version, " runs on node ", joined(ids, ", "), ".");
  return Finding{.check = "mixed-versions",
                 .summary = "The nodes run different versions.",
                 .evidence = std::move(evidence),
                 .cure =
                     "Nothing is wrong during an upgrade or a migration. Otherwise upgrade the older nodes, "
                     "one at a time.",
                 .is_note = true};
}

Findings moves_and_throttles(const cluster::Observations& observed, std::span<const Topic> topics) {
  const auto is_visible = [&](const auto& move) {
    return std::ranges::binary_search(topics, move.first.topic, {}, &Topic::name);
  };
  Findings findings;
  if (const auto first = std::ranges::find_if(observed.moves, is_visible); first != observed.moves.end())
    findings.push_back(
        {.check = "running-moves",
         .summary = "Replicas are moving between brokers.",
         .evidence =
             concat("This affects ", counted(std::ranges::count_if(observed.moves, is_visible), "partition"),
                    ", such as ", first->first, "."),
         .cure = "Wait until the moves end. To see their progress, run: barnabas nodes status",
         .is_note = true});
  for (const std::string& topic : observed.needlessly_throttled)
    findings.push_back(
        {.check = "leftover-throttle",
         .summary = concat("The replication of topic ", topic, " is throttled, but no replica moves."),
         .evidence = "The topic lists throttled replicas, and a broker has a rate for them. So a replica "
                     "that falls behind catches up slowly.",
         .cure = "Unless you want this, run barnabas reassign-partitions --verify with the file of the last "
                 "move. Or delete the topic's leader.replication.throttled.replicas and "
                 "follower.replication.throttled.replicas.",
         .topic = topic,
         .is_note = true});
  return findings;
}

Findings thin_internal_topics(std::span<const Topic> topics, std::int64_t running_brokers) {
  const std::int64_t wanted = std::min<std::int64_t>(running_brokers, 3);
  Findings findings;
  for (const Topic& topic : topics) {
    if (!topic.internal) continue;
    const auto thin = std::ranges::find_if(
        topic.partitions, [wanted](const Partition& one) { return std::ssize(one.replicas) < wanted; });
    if (thin == topic.partitions.end()) continue;
    findings.push_back(
        {.check = "few-internal-replicas",
         .summary = concat("Topic ", topic.name, " has fewer replicas than the cluster could give it."),
         .evidence = concat("Partition ", thin->index, " has ",
                            counted(std::ssize(thin->replicas), "replica"), ", and ", running_brokers,
                            " brokers run. Groups or transactions can stop when one broker fails."),
         .cure =
             concat("Unless you want this, run: barnabas topic set-replicas ", topic.name, " -r ", wanted),
         .topic = topic.name,
         .is_note = true});
  }
  return findings;
}

std::optional<Finding> held_cleanup(const std::vector<std::string>& topics) {
  if (topics.empty()) return std::nullopt;
  return Finding{.check = "held-cleanup",
                 .summary = concat("Retention and compaction are on hold for ",
                                   counted(std::ssize(topics), "topic"), "."),
                 .evidence = concat("A restore sets ", client::kCleanupHold,
                                    ". Such topics grow without a limit, and keep their deleted values."),
                 .cure = "Check the restored records and the topics' settings, and then run: " +
                         client::release_command(topics)};
}

Findings idle_rules(const std::vector<client::AclEntry>& acls, const client::Quotas& quotas,
                    const std::vector<client::ScramUser>& users) {
  Findings findings;
  const auto note = [&findings](std::string summary, std::string fault, bool is_harmless) {
    findings.push_back({.check = "idle-rule",
                        .summary = std::move(summary),
                        .evidence = std::move(fault),
                        .cure = "Create it again with the right spelling, and delete this one.",
                        .is_note = is_harmless});
  };
  for (const client::AclEntry& acl : acls) {
    std::string fault = client::misspelling_in_acl(acl);
    if (fault.empty()) continue;
    const bool denies = acl.permission_type == protocol::acl_code::kDeny;
    note(concat("An ACL for '", acl.principal, "' on '", acl.resource_name, "' probably ",
                denies ? "denies" : "allows", " nothing."),
         std::move(fault), !denies);
  }
  for (const auto& quota : quotas) {
    for (const auto& part : quota.entity) {
      std::string fault =
          part.entity_name ? client::misspelling_in_quota(part.entity_type, *part.entity_name) : "";
      if (!fault.empty())
        note(concat("A quota for '", *part.entity_name, "' probably limits nobody."), std::move(fault),
             false);
    }
  }
  for (const client::ScramUser& user : users)
    if (std::string fault = client::misspelling_in_user(user.name); !fault.empty())
      note(concat("The user '", user.name, "' is probably misspelled."), std::move(fault), true);
  return findings;
}

}  // namespace barnabas::services::doctor
