// The settings that Confluent's HTTP services have in common: listeners, TLS, logins and CORS.
#pragma once

#include "common/scheduler.h"
#include "common/settings/settings_reader.h"
#include "network/http/server.h"
#include "tools/admin/settings.h"

namespace barnabas::apps {

// From listeners, ssl.*, authentication.* and access.control.*. `scheduler` outlives the server.
Result<http::ServerOptions, std::string> rest_server_options(const SettingsReader& properties,
                                                             Scheduler& scheduler);

// `own` has a client's settings, with bootstrap.servers or ZooKeeper's connection.url. Waits until the name
// of a broker resolves, since its container may start later. Throws tools::Failure.
tools::AdminSettings await_cluster_settings(const SettingsReader& own, const SettingsReader& properties);

}  // namespace barnabas::apps
