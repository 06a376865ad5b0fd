#include "network/http/message.h"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "common/assert.h"
#include "common/encoding/json.h"
#include "common/strings/letter_case.h"
#include "network/http/urls.h"

namespace barnabas::http {

const std::string& Request::parameter(std::string_view name) const {
  const auto found = parameters.find(name);
  ASSERT(found != parameters.end());
  return found->second;
}

std::optional<std::string> Request::query_value(std::string_view name) const {
  for (const auto& [key, value] : query) {
    if (key == name) return value;
  }
  return std::nullopt;
}

std::vector<std::string> Request::query_values(std::string_view name) const {
  std::vector<std::string> values;
  for (const auto& [key, value] : query) {
    if (key == name) values.push_back(value);
  }
  return values;
}

std::string Request::query_without(std::initializer_list<std::string_view> names) const {
  std::string text;
  for (const auto& [key, value] : query) {
    if (std::ranges::count(names, key) == 0) text += '&' + percent_encode(key) + '=' + percent_encode(value);
  }
  return text;
}

Responder::~Responder() {
  if (sink_) send(error_response(500, "The request was dropped without an answer."));
}

void Responder::send(Response response) {
  if (auto sink = std::exchange(sink_, nullptr)) sink(std::move(response));
}

Response error_response(int status, int code, std::string_view message) {
  json::Value body{{"error_code", code}, {"message", message}};
  Response response;
  response.status = status;
  // Messages may quote the client's input: invalid UTF-8 is replaced.
  response.body = json::print(body);
  return response;
}

std::optional<bool> parse_flag(std::string_view text) {
  const std::string word = lower_case(text);
  if (word == "true" || word == "false") return word == "true";
  return std::nullopt;
}

}  // namespace barnabas::http
