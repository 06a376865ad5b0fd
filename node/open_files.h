// The process's limit of open files, and how it is shared.
#pragma once

#include <cstddef>
#include <cstdint>

namespace barnabas::node {

// Raises the soft limit of open files to the hard one, as a JVM does for Kafka, and has the kernel make room
// for them. Call it before threads start.
void raise_open_files_limit();

// Connections must leave enough descriptors for log files. Otherwise many clients could stop all writes.
struct OpenFilesShares {
  std::size_t logs = 0;          // kept open by the log manager
  std::size_t responses = 0;     // segment files that unsent fetch responses keep open
  std::size_t http = 0;          // the connections of all HTTP ports
  std::int64_t connections = 0;  // on the Kafka listeners; the rest is for syncs, checkpoints and other nodes
};
// Divides `limit` open files; 0 means that the limit is unknown and counts as unlimited.
OpenFilesShares share_open_files(std::int64_t limit);

}  // namespace barnabas::node
