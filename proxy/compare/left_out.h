// The fields that are not compared, because they differ between two clusters that both work correctly.
#pragma once

#include <optional>
#include <span>
#include <string_view>

#include "protocol/api_key.h"
#include "proxy/compare/value.h"

namespace barnabas::proxy::compare {

struct LeftOut {
  std::string_view fields;  // names, separated by spaces
  std::string_view reason;
  protocol::Entity entity = protocol::Entity::kNone;  // also all fields that refer to one of these
  std::optional<protocol::ApiKey> api = {};           // none: of all responses
};

std::span<const LeftOut> left_out();
bool is_left_out(protocol::ApiKey api, const Field& field);

// Whether an array may have more items on one side, or be absent: a Fetch response has what arrived in time.
bool may_be_partial(protocol::ApiKey api);

}  // namespace barnabas::proxy::compare
