#include "dispatch/introduction.h"

#include <algorithm>
#include <cctype>

#include "common/monitoring/client_events.h"

namespace barnabas::dispatch {
namespace {

std::string family_of(std::string_view id) {
  const auto is_of_word = [](unsigned char letter) { return std::isalnum(letter) != 0; };
  std::string family;
  while (!id.empty()) {
    const auto length = std::max<std::ptrdiff_t>(std::ranges::find_if_not(id, is_of_word) - id.begin(), 1);
    const std::string_view word = id.substr(0, static_cast<std::size_t>(length));
    family += word.find_first_of("0123456789") == std::string_view::npos ? word : "*";
    id.remove_prefix(word.size());
  }
  return family;
}

}  // namespace

network::Introduction introduction_of(std::string_view client_id) {
  const std::string id(client_id.substr(0, ClientEvents::kMaxTextBytes));
  if (is_of_node(id)) return {id, id, true};
  return {id, family_of(id), id.starts_with("barnabas-") || id.starts_with("adminclient-")};
}

}  // namespace barnabas::dispatch
