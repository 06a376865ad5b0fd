// The parts of kafka-streams-groups.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "tools/admin/client.h"
#include "tools/framework/options.h"

namespace barnabas::tools {

inline constexpr std::string_view kStreamsType = "Streams";

// The groups of --group, or all streams groups.
std::vector<std::string> chosen_streams_groups(AdminClient& admin, const Options& options);

// False if a group has no description of its topology.
bool describe_streams_groups(AdminClient& admin, const Options& options);
void reset_streams_offsets(AdminClient& admin, const Options& options);

// The topics that Kafka Streams has created for each group, without groups that have none. Prints errors.
std::map<std::string, std::vector<std::string>> internal_topics(AdminClient& admin,
                                                                const std::vector<std::string>& groups);

}  // namespace barnabas::tools
