// Which clients may do what with which topics, groups and transactions.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "api/operations.h"
#include "common/address_range.h"
#include "common/result.h"
#include "protocol/fields.h"

namespace barnabas::proxy {

// The principal of clients that the proxy does not know.
constexpr std::string_view kAnonymous = "User:ANONYMOUS";

// Who sends a request.
struct Requester {
  std::string client_id;
  std::string address;  // IP address
  std::string principal = std::string(kAnonymous);
};

struct AccessRule {
  std::string text;  // as given
  bool allows = false;
  std::vector<api::Operation> operations = {};  // empty: all
  std::optional<protocol::ApiKey> api = {};     // none: all
  std::optional<api::Resource> resource = {};   // none: all
  std::string name = {};                        // "*" at the end stands for any text
  std::optional<std::string> client_id = {};    // the same; none: every client
  std::optional<AddressRange> address = {};     // none: every address
  std::optional<std::string> principal = {};    // "User:alice"; "*" at the end as above; none: every client
  bool operator==(const AccessRule&) const = default;
};

// Reads "allow|deny [OPERATION...] [topic=NAME | group=NAME | transactional_id=NAME | cluster] [api=API]
// [client=ID] [address=RANGE] [principal=User:NAME]". Also knows the terms of kafka-acls: All, host and
// transactional-id, and operations in upper or lower case. The error is a sentence.
Result<AccessRule, std::string> parse_access_rule(std::string_view text);

// What a name in a message refers to; the cluster for other entities.
api::Resource resource_of(protocol::Entity entity);

struct Access {
  protocol::ApiKey api;
  api::Operation operation;
  api::Resource resource;
  std::string_view name;  // empty for the cluster
};

// The first rule that applies decides. Without one, access is allowed.
bool is_allowed(const std::vector<AccessRule>& rules, const Requester& who, const Access& access);

}  // namespace barnabas::proxy
