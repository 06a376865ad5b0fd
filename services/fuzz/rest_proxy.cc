// Fuzzes version 2 of the REST Proxy, with a cluster that never answers and a registry that accepts all. Each
// line is a request, "METHOD TARGET<tab>FORMAT<tab>BODY". Every request must get one answer, in JSON.
#include "services/rest_proxy/rest_proxy.h"

#include <future>

#include "common/assert.h"
#include "common/text.h"
#include "services/admin/cluster/backend.h"
#include "services/rest_proxy/formats.h"

namespace barnabas::admin::rest {
namespace {

class NoCluster final : public client::Sender {
 public:
  void send(client::Target, std::unique_ptr<client::Call>) override {}  // fails the call
  void after(std::chrono::milliseconds, client::Callback<void>) override {}
};

Result<http::Response, std::string> any_schema(const std::string&, const std::string&, const std::string&) {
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
  if (const auto known = format_named(format)) (void)decode(parts, *known, as_bytes(line), {}, "t-value");
  const std::string_view path = target.substr(0, target.find('?'));
  auto match = proxy.router().match(method, path);
  auto query = parse_query(target.substr(std::min(path.size() + 1, target.size())));
  if (match.route == nullptr || match.broken_path || !query || match.route->path.starts_with("/v3/")) return;
  const std::string type = concat("application/vnd.kafka.", format, ".v2+json");
  std::promise<Response> promise;
  auto answer = promise.get_future();
  match.route->handler(std::make_shared<Request>(Request{.method = std::string(method),
                                                         .path = std::string(path),
                                                         .parameters = std::move(match.parameters),
                                                         .query = std::move(*query),
                                                         .body = std::string(line),
                                                         .accept = type,
                                                         .content_type = type}),
                       Responder([own = std::move(promise)](Response response) mutable {
                         own.set_value(std::move(response));
                       }));
  const Response response = answer.get();
  ASSERT(response.status == 204 || parse_json(response.body).has_value());
}

}  // namespace
}  // namespace barnabas::admin::rest

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace barnabas;
  const auto cluster = std::make_shared<admin::rest::NoCluster>();
  const auto backend =
      admin::cluster::make_backend({.sender = cluster, .run_blocking = [](Task task) { task(); }});
  client::RegistryClient registry(admin::rest::any_schema);
  const admin::rest::Parts parts{*backend, *cluster, [cluster] { return cluster; }, &registry};
  const admin::rest::RestProxy proxy(parts);
  for (const std::string& line : split(as_text({data, size}), '\n')) admin::rest::ask(proxy, parts, line);
  return 0;
}
