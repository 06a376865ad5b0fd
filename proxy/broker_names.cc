#include "proxy/broker_names.h"

#include <algorithm>
#include <limits>

#include "common/strings/letter_case.h"
#include "common/strings/text.h"

namespace barnabas::proxy {
namespace {

constexpr std::string_view kId = "{id}";
constexpr std::size_t kMaxName = 253;  // of DNS
constexpr std::size_t kMaxLabel = 63;

bool is_letter(char letter) {
  return (letter >= 'a' && letter <= 'z') || (letter >= 'A' && letter <= 'Z');
}

}  // namespace

bool is_host_name(std::string_view name) {
  if (name.empty() || name.size() > kMaxName) return false;
  std::size_t begin = 0;
  for (std::size_t end = 0; end != name.size(); begin = end + 1) {
    end = std::min(name.find('.', begin), name.size());
    const std::string_view label = name.substr(begin, end - begin);
    const auto is_allowed = [](char letter) {
      return is_letter(letter) || (letter >= '0' && letter <= '9') || letter == '-' || letter == '_';
    };
    if (label.empty() || label.size() > kMaxLabel || label.starts_with('-') || label.ends_with('-') ||
        !std::ranges::all_of(label, is_allowed))
      return false;
  }
  return std::ranges::any_of(name.substr(name.rfind('.') + 1), is_letter);
}

std::optional<std::int32_t> BrokerNames::find(std::string_view server_name) const {
  const auto at = pattern.find(kId);
  if (at == std::string::npos) return std::nullopt;
  const std::string name = lower_case(server_name);
  const std::string before = lower_case(pattern.substr(0, at));
  const std::string after = lower_case(pattern.substr(at + kId.size()));
  if (name.size() <= before.size() + after.size() || !name.starts_with(before) || !name.ends_with(after))
    return std::nullopt;
  const std::string digits = name.substr(before.size(), name.size() - before.size() - after.size());
  const auto id = parse_number<std::int32_t>(digits);
  return id && *id >= 0 && std::to_string(*id) == digits ? id : std::nullopt;
}

std::string BrokerNames::name_of(std::int32_t id) const {
  return std::string(pattern).replace(pattern.find(kId), kId.size(), std::to_string(id));
}

Result<BrokerNames, std::string> parse_broker_names(std::string_view text) {
  BrokerNames names;
  const auto colon = text.find(':');
  names.pattern = text.substr(0, colon);
  if (colon != std::string_view::npos) {
    const auto port = parse_number<std::uint16_t>(text.substr(colon + 1));
    if (!port || *port == 0) return unexpected(concat("'", text, "' has no valid port after its colon"));
    names.port = *port;
  }
  const auto at = names.pattern.find(kId);
  if (at == std::string::npos || names.pattern.find(kId, at + 1) != std::string::npos)
    return unexpected(concat("'", text, "' needs {id} once, in the place of the broker's id"));
  if (!is_host_name(names.name_of(std::numeric_limits<std::int32_t>::max())))
    return unexpected(concat("'", text, "' is not a host name such as broker-{id}.kafka.example"));
  return names;
}

}  // namespace barnabas::proxy
