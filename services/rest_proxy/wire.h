// What the routes of version 2 have in common. Include only in .cc files.
#pragma once

#include <optional>
#include <string_view>

#include "services/admin/json.h"
#include "services/rest_proxy/rest_proxy.h"
#include "services/route_row.h"

namespace barnabas::services::rest_proxy {

// The values of error_code. The first three digits are the status.
enum class Code : std::uint16_t {
  kForbidden = 40301,
  kNoTopic = 40401,
  kNoPartition = 40402,
  kNoInstance = 40403,
  kWrongFormat = 40601,
  kNameTaken = 40902,
  kWrongState = 40903,
  kNoKeySchema = 42201,
  kNoValueSchema = 42202,
  kConversion = 42203,
  kConsumerSetting = 42204,
  kInvalidSchema = 42205,
  kFinal = 50002,  // of one record
  kRetriable = 50003,
};

// A value, or the response that refuses the request.
template <class T>
using Checked = Result<T, Response>;
std::unexpected<Response> refusal(Code code, std::string_view message);
std::unexpected<Response> refusal(const ClusterError& error);
std::unexpected<Response> invalid(std::string_view message);  // 422

// The same error with these words before its message.
Response in_context(std::string_view words, const Response& error);

Response answer_with(const Request& request, const Json& json);
// Refuses a field that is not in `names`, which has commas: a misspelled "value" would make a tombstone.
Checked<void> check_fields(const Json& object, std::string_view names);
// An object with only these fields; an empty one if there is no body.
Checked<Json> body_of(const Request& request, std::string_view names);
// As JsonFields::integer(); the number may also be in a string.
std::optional<std::int64_t> number_in(JsonFields& fields, std::string_view name, std::int64_t min,
                                      std::int64_t max);

// Errors get the media type of version 2, too. `path` is a literal.
void add_route(Router& router, std::string_view method, std::string_view path, Handler handler,
               Audience audience = Audience::kReaders);

// Any thread.
class UserRights : public Rights {
 public:
  UserRights(const Parts& parts, const Request& request) : Rights(parts.service.authorizer(), request) {}

  // The refusal has the words of version 2.
  Checked<void> require(const Right& right, std::string_view name) const;
};

}  // namespace barnabas::services::rest_proxy
