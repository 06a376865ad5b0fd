// Registers the schemas of a seed, and encodes its records with them.
#pragma once

#include "client/registry/registry_client.h"
#include "node/seed/seed.h"

namespace barnabas::node {

// Returns the seed's topics. Their keys and values are encoded if the seed has the subject TOPIC-key or
// TOPIC-value, with its last schema. Safe to repeat.
client::FromRegistry<std::vector<SeedTopic>> apply_seed_schemas(const Seed& seed,
                                                                client::RegistryClient& registry);

}  // namespace barnabas::node
