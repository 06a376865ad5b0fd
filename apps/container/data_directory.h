// Where a container keeps its data.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "apps/container/variables.h"

namespace barnabas::apps {

inline constexpr const char* kOwnDirectory = "/var/lib/barnabas/data";

// The content of /proc/self/mountinfo; empty if it cannot be read.
std::string read_mounts();

// The directory for log.dirs within the volume that is mounted, if it is one of those that images of Kafka
// have. Volumes with data come first. Otherwise, one that the stack mounts comes before an unnamed one.
// `mounts` is the content of /proc/self/mountinfo.
std::string data_directory(std::string_view mounts, const std::string& node_id);

// debezium/kafka names its directory after the id. Earlier versions of Barnabas took that of id 1.
void follow_debezium(const Variables& variables, std::string& directory);
// wurstmeister/kafka names its directory after the host.
void follow_wurstmeister(std::string& directory);
// The directory of a container without settings. Earlier versions always took kOwnDirectory.
std::string directory_without_settings();

// Whether the stack has mounted something at /var/lib/barnabas, where Docker otherwise puts a nameless
// volume.
bool has_chosen_own_volume(std::string_view mounts);

// Warns of data in the volumes that is in none of these log directories, and of those in an unnamed volume
// beside a mounted one.
void report_unused_volumes(const std::vector<std::string>& directories);

// A volume that the image declares covers what a mount of its parent has in that folder, and a container
// cannot look below it. So this leaves a mark in the parent if the log directory is there. If the directory
// is new and may cover data, it logs a warning or returns an error. Otherwise it returns an empty string.
std::string check_covered_data(const std::string& directory);

}  // namespace barnabas::apps
