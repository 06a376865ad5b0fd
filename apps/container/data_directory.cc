#include "apps/container/data_directory.h"

#include <algorithm>
#include <filesystem>
#include <set>
#include <system_error>

#include "common/file_reader.h"
#include "common/properties.h"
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

void follow_debezium(const Variables& variables, std::string& directory) {
  const auto id = variables.contains("NODE_ID") ? variables.find("NODE_ID") : variables.find("BROKER_ID");
  if (id == variables.end()) return;
  const Properties identity = parse_properties(read_file_bytes(directory + "/meta.properties").value_or(""));
  if (const std::string* owner = find_property(identity, "node.id"); owner == nullptr || *owner != id->second)
    directory = data_directory(read_mounts(), id->second);
}

std::vector<std::string> follow_wurstmeister(const std::string& host, std::string& directory) {
  constexpr std::string_view kStart = "/kafka/kafka-logs-";
  if (directory != "/kafka/data" || path_exists(directory + "/meta.properties")) return {};
  std::vector<std::string> found;
  std::error_code ignored;
  for (std::filesystem::directory_iterator at("/kafka", ignored), end; at != end; at.increment(ignored))
    if (const std::string path = at->path();
        path.starts_with(kStart) && path_exists(path + "/meta.properties"))
      found.push_back(path);
  if (std::ranges::count(found, concat(kStart, host)) == 0) return found;
  directory = concat(kStart, host);
  return {};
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
