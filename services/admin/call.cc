#include "services/admin/call.h"

#include "common/strings/text.h"

namespace barnabas::services {

const Json& Call::document() const {
  static const Json kEmpty = Json::object();
  return json && json->values.front().is_object() ? json->values.front() : kEmpty;
}

std::optional<Response> Call::lapse() const {
  if (service.is_replaced && service.is_replaced())
    return error_response(503, 50003, "The proxy has new settings for this cluster. Try again.");
  return request.lapse();
}

std::string Call::url(std::initializer_list<std::string_view> segments) const {
  std::string text = concat(request.base_url, "/v3/clusters/",
                            percent_encode(cluster.name.empty() ? cluster.cluster_id : cluster.name));
  for (const std::string_view segment : segments) text += "/" + percent_encode(segment);
  return text;
}

Json Call::item(std::string_view kind, std::initializer_list<std::string_view> segments,
                const std::string& name) const {
  return {{"kind", kind},
          {"metadata",
           {{"self", url(segments)}, {"resource_name", concat("crn:///kafka=", cluster.cluster_id, name)}}},
          {"cluster_id", cluster.cluster_id}};
}

Json Call::list(std::string_view kind, std::initializer_list<std::string_view> segments, Json data) const {
  return {
      {"kind", kind}, {"metadata", {{"self", url(segments)}, {"next", nullptr}}}, {"data", std::move(data)}};
}

std::string upper_snake(std::string_view text) {
  std::string upper;
  for (const char letter : text) {
    const bool capital = letter >= 'A' && letter <= 'Z';
    if (capital && !upper.empty()) upper += '_';
    upper += letter >= 'a' && letter <= 'z' ? static_cast<char>(letter - 'a' + 'A') : letter;
  }
  return upper;
}

}  // namespace barnabas::services
