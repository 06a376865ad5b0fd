// The responses to requests and items that the proxy refuses, in the form that a broker gives them.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "common/function_ref.h"
#include "protocol/error_code.h"
#include "proxy/filters/message.h"
#include "proxy/filters/names.h"

namespace barnabas::proxy {

struct Refusal {
  protocol::ErrorCode code = protocol::ErrorCode::kNone;
  std::string message = {};  // empty: the usual one for the code
  // For the audit log. Without a rule, the refusal is a matter of the protocol and is not logged.
  std::string rule = {};
  std::string_view operation = {};
  std::string_view resource = {};  // "topic"
  std::string name = {};
  bool reports_only = false;     // the request passes
  std::string_view logged = {};  // in the place of a message that only the client may see
};

// Adds the answer to one item of a request to `response`, and returns it.
Field add_refused_item(Message& response, const Name& name, const Refusal& why);
// Makes `response`, which may have refused items already, the answer to all of `request`.
void refuse_whole(Message& response, Message& request, const Refusal& why);
// Moves the items of `refused` into the broker's response.
void merge_refused_items(Message& refused, Message& response);

}  // namespace barnabas::proxy
