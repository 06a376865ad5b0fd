// Gives a cluster the contents of a seed.
#pragma once

#include <string>

#include "client/sender.h"
#include "common/result.h"
#include "node/seed/seed.h"

namespace barnabas::client {
class RegistryClient;
}

namespace barnabas::node {

// Safe to repeat, also on several nodes at once: creates missing topics and partitions and sets the given
// configurations, writes records only to topics that have never had any, and offsets only where a group has
// none. Blocks until everything is committed. With `expects_brokers`, it waits for more brokers if a topic
// needs them. Schemas need `registry`. The error names what cannot be applied.
Result<void, std::string> apply_seed(const Seed& seed, client::Sender& cluster, bool expects_brokers,
                                     client::RegistryClient* registry = nullptr);

}  // namespace barnabas::node
