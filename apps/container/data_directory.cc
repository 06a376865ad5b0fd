#include "apps/container/data_directory.h"

#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <map>
#include <set>
#include <system_error>

#include "common/logging.h"
#include "common/settings/file_reader.h"
#include "common/settings/properties.h"
#include "common/strings/text.h"
#include "node/machine_name.h"

namespace barnabas::apps {
namespace {

const Logger directory_logger("apps.Container");

// Takes the place of /kafka/data where an unnamed volume covers that folder of the stack's volume.
constexpr const char* kBesideUnnamed = "/kafka/barnabas";
constexpr std::string_view kOfHost = "/kafka/kafka-logs-";  // wurstmeister/kafka appends the host's name
// A volume has this file if a log directory is in its own folder "data".
constexpr const char* kParentMark = "barnabas.has-data";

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

// A chosen volume has a name, or is a folder of the host.
enum class Mount : std::uint8_t { kNone, kUnnamed, kChosen };

std::map<std::string, Mount> mount_points(std::string_view mounts) {
  constexpr std::size_t kSource = 3, kMountPoint = 4;  // fields of a line
  constexpr std::size_t kDigitsOfId = 64;
  // Only the end counts: an engine in a container has all its volumes within an unnamed one.
  const auto is_unnamed = [](const std::filesystem::path& source) {
    const std::string name = (source.filename() == "_data" ? source.parent_path() : source).filename();
    return name.size() == kDigitsOfId && name.find_first_not_of("0123456789abcdef") == std::string::npos;
  };
  std::map<std::string, Mount> points;
  for (const std::string& line : split(mounts, '\n'))
    if (const std::vector<std::string> fields = split(line, ' '); fields.size() > kMountPoint)
      points[fields[kMountPoint]] = is_unnamed(fields[kSource]) ? Mount::kUnnamed : Mount::kChosen;
  return points;
}

bool is_log_directory(std::string_view path) {
  return path_exists(concat(path, "/meta.properties"));
}

// The innermost mount that contains the path, except the root. Empty if there is none.
std::string mount_point_of(const std::map<std::string, Mount>& points, const std::string& path) {
  std::string found;
  for (const auto& [point, mount] : points)
    if (mount != Mount::kNone && (path + "/").starts_with(point + "/")) found = point;
  return found;
}

std::string directory_of_host() {
  const char* const given = std::getenv("HOSTNAME");
  return concat(kOfHost, given != nullptr ? given : node::machine_name());
}

std::set<std::string> log_directories_in(std::string_view folder) {
  std::set<std::string> found;
  std::error_code ignored;
  for (std::filesystem::directory_iterator at(folder, ignored), end; at != end; at.increment(ignored))
    if (is_log_directory(at->path().native())) found.insert(at->path());
  return found;
}

// The directory with data that a broker would serve from this volume. Empty if there is none.
std::string served_data(const Volume& volume) {
  if (volume.mount_point == "/kafka/data") {
    const auto found = log_directories_in(volume.mount_point);
    return found.empty() ? std::string() : *found.begin();
  }
  std::string directory(volume.directory);
  follow_wurstmeister(directory);
  return is_log_directory(directory) ? directory : std::string();
}

// Null for the image's own volume.
const Volume* choose_volume(std::string_view mounts) {
  auto points = mount_points(mounts);
  // Without the volumes of barnabas:swap, the stack has asked for each unnamed one. Earlier versions took the
  // first volume of any kind.
  const bool is_swap =
      points.contains("/var/lib/kafka/data") && points.contains("/kafka") && points.contains("/kafka/data");
  const Volume *chosen = nullptr, *unnamed = nullptr, *inherited = nullptr;
  for (const Volume& volume : kVolumes) {
    const Mount mount = points[std::string(volume.mount_point)];
    if (mount == Mount::kNone) continue;
    if (const std::string data = served_data(volume); !data.empty()) {
      if (!is_swap || points[mount_point_of(points, data)] == Mount::kChosen) return &volume;
      if (inherited == nullptr) inherited = &volume;
    }
    if (mount == Mount::kChosen && chosen == nullptr) chosen = &volume;
    if (mount == Mount::kUnnamed && unnamed == nullptr) unnamed = &volume;
  }
  const bool is_own_chosen = has_chosen_own_volume(mounts), has_own_data = is_log_directory(kOwnDirectory);
  if (inherited != nullptr) return is_own_chosen && has_own_data ? nullptr : inherited;
  if (chosen != nullptr) return is_own_chosen && has_own_data ? nullptr : chosen;
  return is_own_chosen || has_own_data ? nullptr : unnamed;
}

}  // namespace

std::string data_directory(std::string_view mounts, const std::string& node_id) {
  const Volume* volume = choose_volume(mounts);
  if (volume == nullptr) return kOwnDirectory;
  std::string directory(volume->directory);
  constexpr std::string_view kId = "{id}";
  if (const auto at = directory.find(kId); at != std::string::npos)
    directory.replace(at, kId.size(), node_id);
  return directory;
}

void follow_debezium(const Variables& variables, std::string& directory) {
  const auto id = variables.contains("NODE_ID") ? variables.find("NODE_ID") : variables.find("BROKER_ID");
  if (id == variables.end()) return;
  const Properties identity = parse_properties(read_file_bytes(directory + "/meta.properties").value_or(""));
  if (const std::string* owner = find_property(identity, "node.id"); owner == nullptr || *owner != id->second)
    directory = data_directory(read_mounts(), id->second);
}

void follow_wurstmeister(std::string& directory) {
  if (directory != "/kafka/data" || is_log_directory(directory)) return;
  if (is_log_directory(directory_of_host()) && !is_log_directory(kBesideUnnamed))
    directory = directory_of_host();
  else if (is_log_directory(kBesideUnnamed) || mount_points(read_mounts()).contains(directory))
    directory = kBesideUnnamed;
}

std::string directory_without_settings() {
  if (is_log_directory(kOwnDirectory)) return kOwnDirectory;
  const std::string mounts = read_mounts();
  std::string directory = data_directory(mounts, "1");
  follow_wurstmeister(directory);
  auto points = mount_points(mounts);
  const std::string point = mount_point_of(points, directory);
  const bool takes_new_data = points[point] == Mount::kChosen && !has_chosen_own_volume(mounts) &&
                              ::access(point.c_str(), W_OK) == 0 && !path_exists(directory + "/redpanda");
  return is_log_directory(directory) || takes_new_data ? directory : kOwnDirectory;
}

bool has_chosen_own_volume(std::string_view mounts) {
  return std::ranges::any_of(mount_points(mounts), [](const auto& point) {
    return point.first.starts_with("/var/lib/barnabas") && point.second == Mount::kChosen;
  });
}

void report_unused_volumes(const std::vector<std::string>& directories) {
  const std::string mounts = read_mounts();
  auto points = mount_points(mounts);
  bool has_chosen = has_chosen_own_volume(mounts);
  std::set<std::string> found = log_directories_in("/var/lib/barnabas");
  for (const Volume& volume : kVolumes) {
    const std::string point(volume.mount_point);
    has_chosen = has_chosen || points[point] == Mount::kChosen;
    found.merge(log_directories_in(point));
    if (is_log_directory(point)) found.insert(point);
  }
  for (const std::string& directory : directories) {
    std::error_code ignored;
    std::erase_if(found, [&](const std::string& path) {
      return std::filesystem::equivalent(path, directory, ignored);
    });
    if (has_chosen && points[mount_point_of(points, directory)] == Mount::kUnnamed)
      directory_logger.warn(
          directory,
          " is in an unnamed volume, which `docker compose down` detaches. The volume that the "
          "stack mounts does not get the data");
  }
  for (const std::string& path : found)
    directory_logger.warn(
        path,
        " has data that this broker does not serve. Unless another broker uses it, set KAFKA_LOG_DIRS=", path,
        " or log.dirs to serve it");
}

std::string check_covered_data(const std::string& directory) {
  auto points = mount_points(read_mounts());
  for (const std::string parent : {"/var/lib/kafka", "/kafka"}) {
    const std::string folder = parent + "/data", mark = concat(parent, "/", kParentMark);
    const bool is_inside = (directory + "/").starts_with(folder + "/");
    const bool is_beside = parent == "/kafka" && directory == kBesideUnnamed;
    if (points[parent] == Mount::kNone || !(is_inside || is_beside)) continue;
    // Without the right to write the mark, a later start only warns.
    if (is_inside && points[folder] == Mount::kNone && points[directory] == Mount::kNone)
      std::ofstream(mark) << "Barnabas has a log directory in the folder \"data\" of this volume.\n";
    if (points[folder] != Mount::kUnnamed || points[directory] == Mount::kChosen ||
        is_log_directory(directory))
      continue;
    const std::string text =
        concat("An unnamed volume at ", folder, " covers that folder of the volume at ", parent);
    constexpr const char* kRemedy =
        "remove this container, and use the image barnabas in place of barnabas:swap";
    if (path_exists(mark))
      return concat(text, ", which has data. To serve it, ", kRemedy, ". To start empty, delete ", mark);
    if (points[parent] != Mount::kChosen) continue;
    // cp-kafka covers /var/lib/kafka/data in the same way, but wurstmeister/kafka writes to the stack's
    // volume.
    if (parent == "/kafka" && is_inside) return concat(text, ". To keep log.dirs in that volume, ", kRemedy);
    directory_logger.warn(text, ", and the broker starts empty. If the covered folder has data, ", kRemedy);
  }
  return {};
}

std::string read_mounts() {
  constexpr std::size_t kMaxBytes = 64 << 20;
  return read_file_bytes("/proc/self/mountinfo", FileKind::kAny, kMaxBytes).value_or("");
}

}  // namespace barnabas::apps
