// Fuzzes version 2 of the REST Proxy, with a cluster that never answers and a registry that accepts all. Each
// line is a request, "METHOD TARGET<tab>FORMAT<tab>BODY". Every request must get one answer, in JSON, and
// must keep to the budget of memory.
#include "services/rest_proxy/rest_proxy.h"

#include <future>

#include "common/assert.h"
#include "common/strings/text.h"
#include "serde/fuzz/memory_budget.h"
#include "services/fuzz/no_cluster.h"
#include "services/rest_proxy/formats.h"

namespace barnabas::services::rest_proxy {
namespace {

Result<http::Response, std::string> any_schema(const std::string&, const std::string& target,
                                               const std::string&) {
  if (target.contains("/ids/2"))  // its default makes each record large
    return http::Response{200, concat(R"({"schema":"{\"type\":\"record\",\"name\":\"R\",\"fields\":[)",
                                      R"({\"name\":\"a\",\"type\":\"string\",\"default\":\")",
                                      std::string(200'000, 'x'), R"(\"}]}"})")};
  return http::Response{
      200, R"({"id":1,"schema":"[\"null\",\"string\",{\"type\":\"map\",\"values\":\"long\"}]"})"};
}

void ask(const RestProxy& proxy, const Parts& parts, std::string_view line) {
  const auto take = [&line](char end) {
    const std::string_view part = line.substr(0, line.find(end));
    line.remove_prefix(std::min(line.size(), part.size() + 1));
    return part;
  };
  const std::string_view method = take(' '), target = take('\t'), format = take('\t');
  const serde::MemoryBudget budget;
  const Rights rights(nullptr, http::Request());
  CallerSchemas schemas(parts.service, rights);
  if (const auto known = format_named(format)) (void)decode(schemas, *known, as_bytes(line), {}, "t-value");
  if (target.starts_with("/v3/") || target.starts_with("v3/")) return;
  const std::string type = concat("application/vnd.kafka.", format, ".v2+json");
  const Response response = proxy.router().ask({.method = std::string(method),
                                                .path = std::string(target),
                                                .body = std::string(line),
                                                .accept = type,
                                                .content_type = type});
  ASSERT(response.status == 204 || parse_json(response.body).has_value());
  // The payloads of a request, and their copies in the batches.
  budget.check("A request", 3 * Conversions::most_bytes());
}

}  // namespace
}  // namespace barnabas::services::rest_proxy

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace barnabas;
  services::Workers workers;
  const auto service = services::service_without_cluster(
      workers, std::make_shared<client::RegistryClient>(services::rest_proxy::any_schema));
  const services::rest_proxy::Parts parts{.service = *service,
                                          .connect = [sender = service->sender] { return sender; }};
  const services::rest_proxy::RestProxy proxy(parts);
  for (const std::string& line : split(as_text({data, size}), '\n'))
    services::rest_proxy::ask(proxy, parts, line);
  workers.stop();
  return 0;
}
