// Chooses the hash by which a route places keys. Include only in .cc files.
#pragma once

#include "services/admin/job.h"

namespace barnabas::services {

// None for "auto". An unknown name fails the job.
std::optional<client::KeyHash> named_key_hash(Job& job, std::string_view name);
// That of the topic's latest records. Fails the job if they fit none, or cannot be read. Blocks.
client::KeyHash key_hash_of_topic(Job& job, const std::string& topic,
                                  client::KeyHash without_keys = client::KeyHash::kMurmur2);

}  // namespace barnabas::services
