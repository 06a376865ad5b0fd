// Lists that a process makes of its own state, with the filter and the pages of all other lists.
#pragma once

#include <cstdint>
#include <functional>
#include <nlohmann/json_fwd.hpp>
#include <string>
#include <vector>

#include "common/encoding/json.h"
#include "services/http.h"

namespace barnabas::services {

// The name and the number identify it. `json` is called when the client is ready for the item.
struct OwnItem {
  std::string name;
  std::int64_t number = 0;
  std::function<json::Value()> json;
};

// Gives `route` its handler and its parameters. `head`: the fields besides data and metadata; at least kind.
Route own_list(Route route, const json::Value& head, std::function<std::vector<OwnItem>()> items);

}  // namespace barnabas::services
