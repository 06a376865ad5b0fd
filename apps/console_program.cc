#include <cstdio>
#include <cstdlib>

#include "apps/programs.h"
#include "apps/stop_signals.h"
#include "network/http/server.h"
#include "node/admin_token.h"
#include "services/admin/cluster/sampling/watch.h"
#include "services/console/routes.h"
#include "tools/admin/foreign_cluster.h"
#include "tools/admin/own_connection.h"
#include "tools/framework/print.h"
#include "tools/tools.h"

namespace barnabas::apps {
namespace {

tools::Options console_options(tools::Arguments arguments) {
  return tools::own_options(
      "Serves the console and the HTTP routes for a Kafka cluster. The environment variable BARNABAS_TOKEN "
      "sets the token; without it, the program makes one and prints it.",
      {{"listen", "host:port", "The address of the console. Default: 127.0.0.1:9080."},
       {"allowed-hosts", "name,...", "Host names of the console besides private ones and IP addresses."},
       tools::kSchemaRegistry,
       {"read-only", {}, "Refuses all changes."}},
      arguments);
}

int serve_console(tools::Arguments arguments) {
  const tools::Options options = console_options(arguments);
  const tools::OwnConnection connection(options);
  const char* const given = std::getenv("BARNABAS_TOKEN");
  const bool is_given = given != nullptr && *given != 0;
  const std::string token = is_given ? given : node::AdminToken(*system_random()).text();
  const std::string listen = options.optional("listen").value_or("127.0.0.1:9080");
  StopSignals signals(StopSignals::Start::kStoresNothing);
  tools::ForeignCluster cluster(connection, "barnabas-console");
  // The console must not show what the cluster's login protects.
  http::Access access{
      .token = token,
      .token_hint = "The token is in the address that the console has printed, or in BARNABAS_TOKEN.",
      .readers = connection.has_login() ? http::Readers::kNone : http::Readers::kThisMachine,
      .hides_names = true,
      .is_read_only = options.has("read-only"),
      .allowed_hosts = split(options.value("allowed-hosts"), ','),
      .hosts_hint = "Add it to --allowed-hosts."};
  http::allow_private_hosts(access);
  const auto server =
      http::Server::start({.listeners = {"http://" + listen}, .access = access}, cluster.router());
  if (!server) {
    tools::print_error_line("The console cannot start: ", server.error(),
                            ". --listen names another address.");
    return EXIT_FAILURE;
  }
  cluster.service().watch->begin();
  // Browsers do not send the fragment to the server.
  tools::print_line("The console is at ", services::console::url_of((*server)->addresses().front()),
                    is_given ? "" : "#token=" + token);
  std::fflush(stdout);
  signals.started();
  signals.wait();
  return EXIT_SUCCESS;
}

}  // namespace

int run_console(tools::Arguments arguments) {
  const tools::Tool tool{"console", {}, {}, serve_console};
  return tools::run({&tool, {arguments.begin(), arguments.end()}});
}

}  // namespace barnabas::apps
