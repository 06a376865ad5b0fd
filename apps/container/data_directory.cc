#include "apps/container/data_directory.h"

#include <algorithm>
#include <set>

#include "common/file_reader.h"
#include "common/text.h"

namespace barnabas::apps {
namespace {

constexpr std::size_t kMountPoint = 4;  // the field of a line in mountinfo

struct Volume {
  std::string_view mount_point;
  std::string_view directory;  // "{id}" is the node's id
};

// This image's own volume exists in every container, so it comes last.
constexpr Volume kVolumes[] = {
    {"/var/lib/kafka/data", "/var/lib/kafka/data"},  // apache/kafka, confluentinc/cp-kafka
    {"/var/lib/kafka", "/var/lib/kafka/data"},       //
    {"/bitnami/kafka/data", "/bitnami/kafka/data"},  // bitnami/kafka
    {"/bitnami/kafka", "/bitnami/kafka/data"},       //
    {"/bitnami", "/bitnami/kafka/data"},             //
    {"/kafka/data", "/kafka/data/{id}"},             // debezium/kafka
    {"/kafka", "/kafka/data"},                       // wurstmeister/kafka
    {"/var/lib/redpanda/data", "/var/lib/redpanda/data"},
    {"/var/lib/redpanda", "/var/lib/redpanda/data"},
    {"/tmp/kraft-combined-logs", "/tmp/kraft-combined-logs"},
    {"/tmp/kafka-logs", "/tmp/kafka-logs"},
};

}  // namespace

std::string data_directory(std::string_view mounts, const std::string& node_id) {
  std::set<std::string, std::less<>> points;
  for (const std::string& line : split(mounts, '\n')) {
    const std::vector<std::string> fields = split(line, ' ');
    if (fields.size() > kMountPoint) points.insert(fields[kMountPoint]);
  }
  for (const Volume& volume : kVolumes) {
    if (!points.contains(volume.mount_point)) continue;
    std::string directory(volume.directory);
    constexpr std::string_view kId = "{id}";
    if (const auto at = directory.find(kId); at != std::string::npos)
      directory.replace(at, kId.size(), node_id);
    return directory;
  }
  return kOwnDirectory;
}

bool has_chosen_own_volume(std::string_view mounts) {
  constexpr std::size_t kSource = 3, kDigitsOfId = 64;
  const auto is_id = [](const std::string& name) {
    return name.size() == kDigitsOfId && name.find_first_not_of("0123456789abcdef") == std::string::npos;
  };
  return std::ranges::any_of(split(mounts, '\n'), [&is_id](const std::string& line) {
    const std::vector<std::string> fields = split(line, ' ');
    return fields.size() > kMountPoint && fields[kMountPoint].starts_with("/var/lib/barnabas") &&
           std::ranges::none_of(split(fields[kSource], '/'), is_id);
  });
}

std::string read_mounts() {
  constexpr std::size_t kMostBytes = 64 << 20;
  return read_file_bytes("/proc/self/mountinfo", FileKind::kAny, kMostBytes).value_or("");
}

}  // namespace barnabas::apps
