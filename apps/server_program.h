// The command `barnabas server`.
#pragma once

#include "apps/command_line.h"
#include "node/server.h"

namespace barnabas::apps {

// Runs a server until a signal stops it, and returns the exit code. The environment variable BARNABAS_SEED
// names a file that describes what a new broker contains; see node/seed/seed.h. It is applied after
// `prepare`.
int run_server(const CommandLine& line, const node::Server::Prepare& prepare = {});

}  // namespace barnabas::apps
