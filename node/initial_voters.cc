#include "node/initial_voters.h"

#include <optional>

#include "broker/configs/listeners.h"
#include "broker/configs/live_configs.h"
#include "broker/options/all_options.h"
#include "common/host_port.h"
#include "common/strings/text.h"
#include "common/uuid.h"
#include "node/machine_name.h"

namespace barnabas::node {
namespace {

// "1@host:9093:DIRECTORY_ID"; an IPv6 address is in brackets.
std::optional<controller::Voter> parse_voter(std::string_view text, const std::string& listener) {
  const auto at = text.find('@');
  const auto last = text.rfind(':');
  if (at == std::string_view::npos || last == std::string_view::npos || last < at) return std::nullopt;
  const auto address = parse_host_port(text.substr(at + 1, last - at - 1));
  const auto id = parse_number<std::int32_t>(text.substr(0, at));
  const auto directory = Uuid::parse(text.substr(last + 1));
  if (!id || *id < 0 || !address || !directory || directory->is_zero() || address->host.empty())
    return std::nullopt;
  controller::Voter voter;
  voter.key = {*id, *directory};
  auto& endpoint = voter.endpoints.emplace_back();
  endpoint.listener = listener;
  endpoint.host = address->host;
  endpoint.port = address->port;
  return voter;
}

}  // namespace

Result<controller::Voter, std::string> own_voter(const broker::ConfigTexts& settings, std::int32_t node_id) {
  const OptionRegistry registry = broker::all_options();
  const broker::LiveConfigs configs(registry, settings);
  const auto listeners = broker::parse_listeners(*configs.layers());
  if (!listeners) return unexpected(listeners.error());
  if (listeners->advertised_controller.empty())
    return unexpected(std::string("The configuration has no controller listener"));
  controller::Voter voter;
  voter.key.id = node_id;
  for (const broker::ListenerEndpoint& own : listeners->advertised_controller) {
    auto& endpoint = voter.endpoints.emplace_back();
    endpoint.listener = own.name;
    endpoint.host = own.host.empty() ? machine_name() : own.host;
    endpoint.port = own.port;
  }
  return voter;
}

Result<controller::VoterSet, std::string> parse_initial_controllers(std::string_view text,
                                                                    const std::string& listener) {
  controller::VoterSet voters;
  for (const std::string& part : split(text, ',')) {
    const auto voter = parse_voter(trim(part), listener);
    if (!voter)
      return unexpected(concat("Invalid initial controller ", part, ": the expected form is ",
                               "ID@HOST:PORT:DIRECTORY_ID"));
    if (voters.find(voter->key.id) != nullptr)
      return unexpected(concat("Node ", voter->key.id, " is twice among the initial controllers"));
    voters = voters.with(*voter);
  }
  return voters;
}

}  // namespace barnabas::node
