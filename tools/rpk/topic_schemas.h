// Decides whether `topic produce` and `topic resend` encode keys and values with a schema.
#pragma once

#include <optional>
#include <string>

#include "tools/console/schema_records.h"
#include "tools/rpk/call.h"

namespace barnabas::tools::rpk {

struct TopicSchemas {
  std::optional<SchemaEncoder> keys, values;
};

// Takes the latest schemas of TOPIC-key and TOPIC-value, if they exist and the options say nothing else. Ends
// the call if the topic's last records contradict the registry. Blocks.
TopicSchemas choose_schemas(const Call& call, const std::string& topic);

}  // namespace barnabas::tools::rpk
