// The topics that images of Kafka create at their start.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "common/result.h"
#include "services/admin/model.h"

namespace barnabas::apps {

// Reads KAFKA_CREATE_TOPICS: "name:partitions:replicas[:cleanup.policy]", separated by `separator`. Missing
// numbers are the broker's defaults. The error names the item.
Result<std::vector<services::NewTopic>, std::string> parse_created_topics(std::string_view text,
                                                                          char separator);

}  // namespace barnabas::apps
