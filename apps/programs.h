// The commands of `barnabas` besides `server`, `storage`, `container` and Kafka's tools.
#pragma once

#include <functional>
#include <span>
#include <string>
#include <vector>

#include "common/settings/properties.h"
#include "tools/framework/options.h"

namespace barnabas::apps {

// `barnabas cluster`: several brokers in one process.
// Runs until a stop signal; returns the exit code. Runs Kafka's tool of the same name instead, unless the
// first argument is one of this command's options.
int run_cluster(tools::Arguments arguments);

// `barnabas complete WORD...`: prints what a shell may offer for the last word, which may be empty.
int run_complete(tools::Arguments words);

// `barnabas console`: serves the console and the HTTP routes for any Kafka cluster.
// Runs until a signal; returns the exit code.
int run_console(tools::Arguments arguments);

// `barnabas clients`: prints the timeline of a cluster's clients.
int run_clients(tools::Arguments arguments);
// `barnabas doctor`: prints the findings of an HTTP endpoint, or examines any Kafka cluster itself.
// Returns 0 if every check has run without a finding.
int run_doctor(tools::Arguments arguments);

// `barnabas export` and `barnabas import`: the records of any Kafka cluster as JSON lines.
// Both run the HTTP routes of the same names in this process, and return the exit code.
int run_export(tools::Arguments arguments);
int run_import(tools::Arguments arguments);

// `barnabas proxy`: runs a proxy until a signal ends it.
// `words` follow "proxy" on the command line. Returns the exit code: 0, 1 if the proxy cannot start, 2 for
// wrong settings.
int run_proxy(std::span<const std::string> words);

// `barnabas registry`: a schema registry for any Kafka cluster.
// Runs until a stop signal, and returns the exit code. The arguments replace `defaults`, which have the names
// of Confluent's registry. `on_ready` gets the addresses.
int run_registry(std::span<const std::string> arguments, Properties defaults = {},
                 const std::function<void(const std::vector<std::string>&)>& on_ready = {});

// `barnabas reset`: erases or empties a cluster with the test controls. Returns the exit code.
int run_reset(tools::Arguments arguments);
// `barnabas seed`: applies a seed file to any Kafka cluster. Returns the exit code.
int run_seed(tools::Arguments arguments);

// `barnabas rest-proxy`: the REST Proxy for any Kafka cluster.
// Runs until a stop signal, and returns the exit code. The arguments replace `defaults`, which have the names
// of Confluent's REST Proxy. `on_ready` gets the addresses.
int run_rest_proxy(std::span<const std::string> arguments, Properties defaults = {},
                   const std::function<void(const std::vector<std::string>&)>& on_ready = {});

}  // namespace barnabas::apps
