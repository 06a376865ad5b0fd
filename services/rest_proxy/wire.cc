#include "services/rest_proxy/wire.h"

#include <algorithm>

#include "common/strings/text.h"
#include "services/admin/cluster/errors.h"

namespace barnabas::services::rest_proxy {
namespace {

std::string media_type_for(const Request& request) {
  const bool wants_plain =
      request.accept.contains("application/json") && !request.accept.contains("vnd.kafka");
  return wants_plain ? "application/json" : "application/vnd.kafka.v2+json";
}

}  // namespace

std::unexpected<Response> refusal(Code code, std::string_view message) {
  const int number = static_cast<int>(code);
  return std::unexpected(error_response(code == Code::kRetriable ? 503 : number / 100, number, message));
}

std::unexpected<Response> refusal(const ClusterError& error) {
  if (error.kind == ClusterError::Kind::kUnknownTopicOrPartition)
    return refusal(Code::kNoTopic, "The topic does not exist.");
  return std::unexpected(response_of(error));
}

std::unexpected<Response> invalid(std::string_view message) {
  return std::unexpected(error_response(422, message));
}

Response in_context(std::string_view words, const Response& error) {
  const Json body = json::parse_or_null(error.body);
  return error_response(error.status, body["error_code"].get<int>(),
                        concat(words, body["message"].get_ref<const std::string&>()));
}

Response answer_with(const Request& request, const Json& json) {
  return {.body = to_text(json), .content_type = media_type_for(request)};
}

Checked<void> check_fields(const Json& object, std::string_view names) {
  const std::vector<std::string> known = split(names, ',');
  for (auto field = object.begin(); object.is_object() && field != object.end(); ++field)
    if (!field->is_null() && std::ranges::count(known, field.key()) == 0)
      return invalid(concat("The field '", field.key().substr(0, 100), "' is unknown.",
                            names.empty() ? "" : " Known fields: ", names, names.empty() ? "" : "."));
  return {};
}

std::optional<std::int64_t> number_in(JsonFields& fields, std::string_view name, std::int64_t min,
                                      std::int64_t max) {
  if (const Json* given = fields.any(name); given != nullptr && given->is_string()) {
    const auto number = parse_number<std::int64_t>(given->get_ref<const std::string&>());
    if (number ? *number >= min && *number <= max : *given == "") return number;
  }
  return fields.integer(name, min, max);
}

Checked<Json> body_of(const Request& request, std::string_view names) {
  if (trim(request.body).empty()) return Json::object();
  auto body = parse_json(request.body, DuplicateFields::kLastCounts);
  if (!body) return unexpected(error_response(400, body.error()));
  if (body->is_null()) return Json::object();
  if (!body->is_object()) return invalid("A JSON object is expected.");
  if (auto known = check_fields(*body, names); !known) return unexpected(std::move(known.error()));
  return std::move(*body);
}

void add_route(Router& router, std::string_view method, std::string_view path, Handler handler,
               Audience audience) {
  auto typed = [inner = std::move(handler)](RequestPtr request, Responder responder) {
    Responder with_type(
        [type = media_type_for(*request), own = std::move(responder)](Response response) mutable {
          if (response.status >= 400) response.content_type = std::move(type);
          own.send(std::move(response));
        });
    inner(std::move(request), std::move(with_type));
  };
  router.add({.method = method,
              .path = path,
              .handler = std::move(typed),
              .audience = audience,
              .ignores_unknown_query = true});
}

Checked<void> UserRights::require(const Right& right, std::string_view name) const {
  if (allows(right, name)) return {};
  return refusal(Code::kForbidden,
                 concat("Not authorized to access ", right.type == ResourceType::kGroup ? "group " : "topic ",
                        name, "."));
}

}  // namespace barnabas::services::rest_proxy
