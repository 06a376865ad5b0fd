// The table of compat-tests/guards must have every route, also of the ports without /openapi.json.
#include <gtest/gtest.h>

#include <set>
#include <sstream>

#include "common/settings/file_reader.h"
#include "common/strings/text.h"
#include "services/fuzz/no_cluster.h"
#include "services/registry/service.h"
#include "services/rest_proxy/rest_proxy.h"

namespace barnabas::services {
namespace {

using RouteNames = std::set<std::string>;  // "GET /subjects"

RouteNames routes_in_table(std::string_view section) {
  RouteNames names;
  std::string current;
  for (const std::string& line : split(read_file_text("compat-tests/guards/routes.txt").value(), '\n')) {
    if (line.starts_with('[')) current = line;
    std::string kind, method, path;
    if (current == section && !line.starts_with(' ') && std::istringstream(line) >> kind >> method >> path)
      names.insert(concat(method, " ", path));
  }
  return names;
}

// Without the copies of other routes, whose paths begin with `copies`.
RouteNames routes_of(const Router& router, std::string_view copies) {
  RouteNames names;
  for (const Route& route : router.routes())
    if (!route.path.starts_with(copies)) names.insert(concat(route.method, " ", route.path));
  return names;
}

TEST(RouteTable, HasTheRoutesOfTheRegistry) {
  NoCluster cluster;
  const registry::Service service(cluster, {});
  EXPECT_EQ(routes_of(service.router(), "/contexts/{context}"), routes_in_table("[registry]"));
}

TEST(RouteTable, HasTheRoutesOfTheRestProxy) {
  Workers workers;
  const auto service = service_without_cluster(workers);
  const rest_proxy::RestProxy proxy({.service = *service, .connect = {}});
  EXPECT_EQ(routes_of(proxy.router(), "/v3/"), routes_in_table("[rest]"));
}

}  // namespace
}  // namespace barnabas::services
