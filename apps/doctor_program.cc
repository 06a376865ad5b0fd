// The commands that print what an endpoint knows about its clients: `doctor` and `clients`.
#include <cstdlib>
#include <fstream>
#include <future>
#include <thread>

#include "apps/endpoint.h"
#include "apps/programs.h"
#include "common/clock.h"
#include "network/http/urls.h"
#include "services/doctor/bundle.h"
#include "services/report.h"
#include "tools/admin/foreign_cluster.h"
#include "tools/admin/own_connection.h"
#include "tools/framework/moment.h"
#include "tools/framework/print.h"
#include "tools/tools.h"

namespace barnabas::apps {
namespace {

using services::report::Report;
using tools::ForeignCluster;
using tools::OwnConnection;
using DoctorReply = Result<services::report::Reply, std::string>;

tools::Options doctor_options(tools::Arguments arguments) {
  return endpoint_options(
      "Finds problems of a cluster and of its clients. Asks the HTTP endpoint of a broker or proxy, with the "
      "token in the environment variable BARNABAS_TOKEN, or as the user in http://USER:PASSWORD@HOST:PORT. "
      "With --bootstrap-server, examines any Kafka cluster itself. Exits with 1 if there is a warning or an "
      "error, or a check has failed.",
      {{"watch", "seconds", "With --bootstrap-server: how long the cluster is observed. Default: 5."},
       {"patience", "seconds", "How long a consumer or a transaction may make no progress. Default: 120."},
       {"bundle", "FILE",
        "Writes the state of all nodes to a file, without secrets or records. --url can then be repeated. "
        "Default: barnabas-bundle.json.",
        true},
       {"json", {}, "Prints the findings as JSON."}},
      arguments);
}

tools::Options clients_options(tools::Arguments arguments) {
  return endpoint_options(
      "Prints what each client has done, also after it has gone. Asks the HTTP endpoint of a broker or "
      "proxy, with the token in the environment variable BARNABAS_TOKEN, or as the user in "
      "http://USER:PASSWORD@HOST:PORT. With --bootstrap-server, asks the brokers.",
      {{"client", "id", "Only the client with this client.id."},
       {"group", "id", "Only this group, and its clients."},
       {"topic", "name", "Only this topic, and its clients."},
       {"since", "time", "Only what has happened since then, such as 2h, or in the last so many seconds."},
       {"limit", "count", "How many lines. Default: 200."},
       {"json", {}, "Prints the timeline as JSON."}},
      arguments);
}

DoctorReply get_from_endpoint(const Endpoint& endpoint, const std::string& target) {
  auto response = ask_endpoint(endpoint, "GET", target,
                               ". --url names another endpoint, --bootstrap-server a Kafka cluster.");
  if (!response) return unexpected(std::move(response.error()));
  return services::report::Reply{response->status, std::move(response->body)};
}

DoctorReply ask_router(const http::Router& router, const std::string& target) {
  http::Response response = router.ask({.method = "GET", .path = target});
  while (response.more) {
    std::promise<http::BodyPart> promise;
    auto next = promise.get_future();
    response.more(
        [own = std::move(promise)](http::BodyPart made) mutable { own.set_value(std::move(made)); });
    const http::BodyPart part = next.get();
    response.body += part.bytes;
    if (part.then != http::BodyPart::Then::kMore) break;
  }
  return services::report::Reply{response.status, std::move(response.body)};
}

std::int32_t seconds_of(const tools::Options& options, std::string_view name, std::int32_t otherwise) {
  constexpr std::int32_t kMax = 3600;
  const std::int32_t seconds = options.number<std::int32_t>(name).value_or(otherwise);
  if (seconds < 1 || seconds > kMax)
    options.refuse(concat("--", name, " must be from 1 to ", kMax, " seconds."));
  return seconds;
}

Result<Report, std::string> examine_cluster(const tools::Options& options, const std::string& query) {
  constexpr int kSamples = 10;
  const std::chrono::milliseconds watch = std::chrono::seconds(seconds_of(options, "watch", 5));
  ForeignCluster cluster(OwnConnection(options), "barnabas-doctor",
                         std::min<std::chrono::milliseconds>(watch / kSamples, std::chrono::seconds(10)));
  const auto get = [&cluster](const std::string& target) { return ask_router(cluster.router(), target); };
  // The first look starts the samples, and shows whether the cluster responds at all.
  if (auto first = services::report::make_report(get, query, services::report::add_findings); !first)
    return first;
  std::this_thread::sleep_for(watch + watch / kSamples);
  return services::report::make_report(get, query, services::report::add_findings);
}

int write_bundle(const tools::Options& options, const std::string& query) {
  if (options.has_any({"watch", "json"})) options.refuse("--bundle takes neither --watch nor --json.");
  const std::string path =
      options.values("bundle").empty() ? "barnabas-bundle.json" : options.value("bundle");
  std::optional<ForeignCluster> cluster;
  std::vector<services::doctor::BundleSource> sources;
  if (asks_brokers(options)) {
    cluster.emplace(OwnConnection(options), "barnabas-doctor");
    sources.push_back({"", std::bind_front(ask_router, std::cref(cluster->router()))});
  }
  const auto add_source = [&sources](const Endpoint& endpoint) {
    sources.push_back({endpoint.url, std::bind_front(get_from_endpoint, endpoint)});
  };
  for (const std::string& address : options.values("url")) add_source(endpoint_at(address, options));
  if (sources.empty()) add_source(endpoint_of(options));
  const auto bundle = services::doctor::make_bundle(sources, query);
  if (!bundle) {
    tools::print_error_line("The doctor cannot examine the cluster: ", bundle.error());
    return EXIT_FAILURE;
  }
  if (std::ofstream file(path); !(file << bundle->json << '\n' << std::flush)) {
    tools::print_error_line("Cannot write the file ", path, ".");
    return EXIT_FAILURE;
  }
  for (const std::string& gap : bundle->gaps) tools::print_line("Could not read ", gap);
  tools::print_line("Wrote ", path,
                    ". It names hosts, users, topics and groups, so read it before you share it.");
  return bundle->gaps.empty() ? EXIT_SUCCESS : EXIT_FAILURE;
}

int print_findings(tools::Arguments arguments) {
  const tools::Options options = doctor_options(arguments);
  const bool is_direct = asks_brokers(options);
  if (!is_direct && options.has_any({"watch", "command-config"}))
    options.refuse("--watch and --command-config need --bootstrap-server.");
  const std::int32_t patience = seconds_of(options, "patience", 120);
  const std::string query = concat("/findings?patience_seconds=", patience);
  if (options.has("bundle")) return write_bundle(options, query);
  const auto report =
      is_direct ? examine_cluster(options, query)
                : services::report::make_report(std::bind_front(get_from_endpoint, endpoint_of(options)),
                                                query, services::report::add_findings);
  if (!report) {
    tools::print_error_line("The doctor cannot examine the cluster: ", report.error());
    return EXIT_FAILURE;
  }
  tools::print(options.has("json") ? report->json : report->text);
  if (is_direct && !options.has("json") && seconds_of(options, "watch", 5) <= patience)
    tools::print_line("A stuck consumer shows only if --watch is longer than --patience, which is ", patience,
                      " s.");
  return report->is_healthy ? EXIT_SUCCESS : EXIT_FAILURE;
}

int print_timeline(tools::Arguments arguments) {
  const tools::Options options = clients_options(arguments);
  std::string route = concat("/timeline?limit=", options.number<std::int32_t>("limit").value_or(200));
  if (const auto since = options.optional("since")) {
    const std::int64_t now_ms = SystemClock().wall_ms();
    auto ms = tools::parse_moment(*since, now_ms);
    if (!ms && *since != "0") ms = tools::parse_moment(*since + "s", now_ms);
    if (!ms) options.refuse(concat("--since must be at least 1 second, ", tools::kMomentForms, "."));
    route += concat("&since_ms=", ms.value_or(0));
  }
  for (const auto& [option, name] :
       {std::pair("client", "client_id"), std::pair("group", "group_id"), std::pair("topic", "topic_name")})
    if (const auto value = options.optional(option))
      route += concat("&", name, "=", http::percent_encode(*value));
  std::optional<ForeignCluster> cluster;
  if (asks_brokers(options))
    cluster.emplace(OwnConnection(options), "barnabas-clients");
  else if (options.has("command-config"))
    options.refuse("--command-config needs --bootstrap-server.");
  const auto get = [&](const std::string& target) {
    return cluster ? ask_router(cluster->router(), target) : get_from_endpoint(endpoint_of(options), target);
  };
  const auto report = services::report::make_report(get, route, services::report::add_timeline);
  if (report)
    tools::print(options.has("json") ? report->json : report->text);
  else
    tools::print_error_line("Cannot get the timeline: ", report.error());
  return report && report->is_healthy ? EXIT_SUCCESS : EXIT_FAILURE;
}

}  // namespace

int run_doctor(tools::Arguments arguments) {
  const tools::Tool tool{"doctor", {}, {}, print_findings};
  return tools::run({&tool, {arguments.begin(), arguments.end()}});
}

int run_clients(tools::Arguments arguments) {
  const tools::Tool tool{"clients", {}, {}, print_timeline};
  return tools::run({&tool, {arguments.begin(), arguments.end()}});
}

}  // namespace barnabas::apps
