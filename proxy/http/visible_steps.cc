#include "proxy/http/visible_steps.h"

#include <algorithm>
#include <set>

namespace barnabas::proxy {
namespace {

bool hides_name(const FilterChain& filters, const Requester& who, protocol::ApiKey api,
                dispatch::Resource resource, std::string_view name) {
  return !is_allowed(filters.settings().access, who, {api, security::Operation::kDescribe, resource, name});
}

bool hides_topic(const FilterChain& filters, const Requester& who, const ClientEvent& step) {
  return !step.topic.empty() &&
         hides_name(filters, who, protocol::ApiKey::kMetadata, dispatch::Resource::kTopic, step.topic);
}

bool hides_subject(const FilterChain& filters, const Requester& who, const ClientEvent& step) {
  using dispatch::Resource;
  using enum protocol::ApiKey;
  if (step.about() == ClientEvent::About::kGroup)
    return hides_name(filters, who, kDescribeGroups, Resource::kGroup, step.subject);
  return step.about() == ClientEvent::About::kTransaction &&
         hides_name(filters, who, kDescribeTransactions, Resource::kTransactionalId, step.subject);
}

// The host of a tenant's step reads like "10.0.0.7 (ann.)", where "ann." is the tenant's prefix. If a long
// text has lost its end, the result begins with " (", so that it matches no tenant.
std::string_view prefix_in(std::string_view host) {
  const std::size_t open = host.find(" (");
  if (open == std::string_view::npos) return {};
  return host.ends_with(')') ? host.substr(open + 2, host.size() - open - 3) : host.substr(open);
}

void add_prefix(ClientEvent& step) {
  const std::string_view prefix = prefix_in(step.host);
  if (!step.topic.empty()) step.topic.insert(0, prefix);
  if (step.about() != ClientEvent::About::kListener) step.subject.insert(0, prefix);
}

}  // namespace

services::Outcome<std::vector<ClientEvent>> visible_steps(const std::shared_ptr<FilterChain>& filters,
                                                          const Requester& who, std::int64_t since_ms) {
  using services::ClusterError;
  if (who.principal != kHttpPrincipal)
    return unexpected(
        ClusterError(ClusterError::Kind::kUnauthorized, "This request needs the token of admin_token."));
  if (!filters->timeline().is_on)
    return unexpected(ClusterError(ClusterError::Kind::kUnsupported,
                                   "The proxy keeps no timeline. Start it with --timeline true, or send PUT "
                                   "/barnabas/v1/proxy/timeline?on=true."));
  std::vector<ClientEvent> steps;
  filters->timeline().steps.copy_to(steps, since_ms);
  std::erase_if(steps, [&](const ClientEvent& step) {
    return hides_topic(*filters, who, step) || hides_subject(*filters, who, step);
  });
  return steps;
}

std::vector<ClientEvent> tenant_steps(const std::shared_ptr<FilterChain>& filters, const Requester& who) {
  const FilterSettings& settings = filters->settings();
  const std::string own = prefix_of(settings.tenants, settings.prefix, who.principal).value_or("");
  if (!filters->timeline().is_on || (own.empty() && who.principal != kHttpPrincipal)) return {};
  std::vector<ClientEvent> steps;
  filters->timeline().steps.copy_to(steps, 0);
  if (own.empty())
    std::ranges::for_each(steps, add_prefix);
  else
    std::erase_if(steps, [&](const ClientEvent& step) { return prefix_in(step.host) != own; });
  // Without its group, the fetches of a client would look like those of a client that has none.
  std::set<std::pair<std::string, std::string>> hidden;
  for (const ClientEvent& step : steps)
    if (hides_subject(*filters, who, step)) hidden.emplace(step.client_id, step.host);
  std::erase_if(steps, [&](const ClientEvent& step) {
    return hides_topic(*filters, who, step) || hidden.contains({step.client_id, step.host});
  });
  return steps;
}

}  // namespace barnabas::proxy
