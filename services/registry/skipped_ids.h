// Keeps a restored registry from giving out the ids of schemas that were too new for its backup.
#pragma once

#include <string>

#include "client/sender.h"
#include "common/bytes.h"

namespace barnabas::registry {

// Appends a mark for each context in `batches`, the restored content of the topic. Blocks.
Result<void, client::Error> skip_lost_ids(client::Sender& sender, const std::string& name, ByteView batches);

}  // namespace barnabas::registry
