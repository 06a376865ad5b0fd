// `barnabas reset`: the test controls that shell scripts need between their tests.
#include <cstdlib>
#include <string>

#include "apps/endpoint.h"
#include "apps/programs.h"
#include "network/http/urls.h"
#include "tools/admin/foreign_cluster.h"
#include "tools/admin/own_connection.h"
#include "tools/framework/print.h"
#include "tools/tools.h"

namespace barnabas::apps {
namespace {

int reset_cluster(tools::Arguments arguments) {
  const tools::Options options = endpoint_options(
      "Erases all data of a cluster with barnabas.test.controls=true, and applies its seed again. Asks the "
      "HTTP endpoint, with the token in the environment variable BARNABAS_TOKEN.",
      {{"empty", {}, "Only deletes the records. Topics, groups and connections stay."},
       {"keep", "topic", "A topic that is not emptied. May be repeated."}},
      arguments);
  if (options.has("keep") && !options.has("empty")) options.refuse("--keep needs --empty.");
  // The default endpoint may belong to another cluster than the named brokers.
  if (asks_brokers(options) || options.has(tools::kCommandConfig.name))
    options.refuse(
        "Brokers cannot be reset through Kafka's protocol. Name their endpoint with --url or BARNABAS_URL.");
  std::string target = options.has("empty") ? "/barnabas/v1/test/empty" : "/barnabas/v1/test/reset";
  for (const std::string& topic : options.values("keep"))
    target += concat(target.contains('?') ? '&' : '?', "keep=", http::percent_encode(topic));
  // The test controls take no password, so the token goes in place of a login.
  const auto response =
      ask_endpoint({endpoint_of(options).url}, "POST", target, ". --url names another endpoint.");
  if (response && response->status == 200) return EXIT_SUCCESS;
  tools::print_error_line("The reset has failed: ",
                          response ? tools::reason_of(*response) : response.error());
  if (response && response->status == 404 && !response->body.contains("There is no topic"))
    tools::print_error_line("It needs the endpoint of a broker with barnabas.test.controls=true.");
  return EXIT_FAILURE;
}

}  // namespace

int run_reset(tools::Arguments arguments) {
  const tools::Tool tool{"reset", {}, {}, reset_cluster};
  return tools::run({&tool, {arguments.begin(), arguments.end()}});
}

}  // namespace barnabas::apps
