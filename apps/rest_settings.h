// The settings that Confluent's HTTP services have in common: listeners, TLS, logins and CORS.
#pragma once

#include "common/properties.h"
#include "common/scheduler.h"
#include "network/http/server.h"
#include "tools/admin/settings.h"

namespace barnabas::apps {

// The properties that begin with `prefix`, without it.
Properties properties_below(const Properties& properties, std::string_view prefix);

// From listeners, ssl.*, authentication.* and access.control.*. A setting that restricts access and cannot
// take effect is an error. `scheduler` outlives the server.
Result<http::ServerOptions, std::string> rest_server_options(const Properties& properties,
                                                             Scheduler& scheduler);

// `own` has a client's settings, with bootstrap.servers or ZooKeeper's connection.url. Waits until the name
// of a broker resolves, since its container may start later. Throws tools::Failure.
tools::AdminSettings await_cluster_settings(const Properties& own, const Properties& properties);

}  // namespace barnabas::apps
