#include "apps/container/data_directory.h"

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <map>
#include <system_error>

#include "common/file_reader.h"
#include "common/logging.h"
#include "common/properties.h"
#include "common/text.h"

namespace barnabas::apps {
namespace {

const Logger directory_logger("apps.Container");

// Takes the place of /kafka/data where an unnamed volume covers that folder of the stack's volume.
constexpr const char* kBesideUnnamed = "/kafka/barnabas";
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
  const auto is_id = [](const std::string& name) {
    return name.size() == kDigitsOfId && name.find_first_not_of("0123456789abcdef") == std::string::npos;
  };
  std::map<std::string, Mount> points;
  for (const std::string& line : split(mounts, '\n'))
    if (const std::vector<std::string> fields = split(line, ' '); fields.size() > kMountPoint)
      points[fields[kMountPoint]] =
          std::ranges::any_of(split(fields[kSource], '/'), is_id) ? Mount::kUnnamed : Mount::kChosen;
  return points;
}

bool is_log_directory(std::string_view path) {
  return path_exists(concat(path, "/meta.properties"));
}

// The images of Debezium and wurstmeister have their log directories one level below the volume.
bool volume_has_data(const Volume& volume) {
  std::error_code ignored;
  if (volume.mount_point.starts_with("/kafka"))
    for (std::filesystem::directory_iterator at(volume.mount_point, ignored), end; at != end;
         at.increment(ignored))
      if (is_log_directory(at->path().native())) return true;
  return is_log_directory(volume.directory);
}

// Null for the image's own volume.
const Volume* choose_volume(std::string_view mounts) {
  auto points = mount_points(mounts);
  const Volume *chosen = nullptr, *unnamed = nullptr;
  for (const Volume& volume : kVolumes) {
    const Mount mount = points[std::string(volume.mount_point)];
    if (mount == Mount::kNone || (mount == Mount::kChosen && chosen != nullptr)) continue;
    if (volume_has_data(volume)) return &volume;
    if (mount == Mount::kChosen) chosen = &volume;
    if (mount == Mount::kUnnamed && unnamed == nullptr) unnamed = &volume;
  }
  if (chosen != nullptr) return chosen;
  return has_chosen_own_volume(mounts) || is_log_directory(kOwnDirectory) ? nullptr : unnamed;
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

std::vector<std::string> follow_wurstmeister(const std::string& host, std::string& directory) {
  constexpr std::string_view kStart = "/kafka/kafka-logs-";
  if (directory != "/kafka/data" || is_log_directory(directory)) return {};
  if (is_log_directory(kBesideUnnamed)) {
    directory = kBesideUnnamed;
    return {};
  }
  std::vector<std::string> found;
  std::error_code ignored;
  for (std::filesystem::directory_iterator at("/kafka", ignored), end; at != end; at.increment(ignored))
    if (const std::string path = at->path(); path.starts_with(kStart) && is_log_directory(path))
      found.push_back(path);
  if (mount_points(read_mounts()).contains(directory)) directory = kBesideUnnamed;
  if (std::ranges::count(found, concat(kStart, host)) == 0) return found;
  directory = concat(kStart, host);
  return {};
}

bool has_chosen_own_volume(std::string_view mounts) {
  return std::ranges::any_of(mount_points(mounts), [](const auto& point) {
    return point.first.starts_with("/var/lib/barnabas") && point.second == Mount::kChosen;
  });
}

std::string check_covered_data(const std::string& directory) {
  auto points = mount_points(read_mounts());
  const auto is_chosen = [&points](const Volume& one) {
    return points[std::string(one.mount_point)] == Mount::kChosen;
  };
  if (points[directory] == Mount::kUnnamed &&
      (has_chosen_own_volume(read_mounts()) || std::ranges::any_of(kVolumes, is_chosen)))
    directory_logger.warn(directory,
                          " is an unnamed volume, which `docker compose down` detaches. The volume that the "
                          "stack mounts does not get the data");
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
  constexpr std::size_t kMostBytes = 64 << 20;
  return read_file_bytes("/proc/self/mountinfo", FileKind::kAny, kMostBytes).value_or("");
}

}  // namespace barnabas::apps
