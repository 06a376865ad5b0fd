#include "apps/container/data_directory.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <map>
#include <set>
#include <system_error>

#include "common/contains.h"
#include "common/logging.h"
#include "common/settings/file_reader.h"
#include "common/settings/properties.h"
#include "common/strings/joined.h"
#include "common/strings/text.h"
#include "node/log_directories.h"
#include "node/machine_name.h"

namespace barnabas::apps {
namespace {

const Logger directory_logger("apps.Container");

// barnabas:swap declares a volume at the folder "data" of each, which covers that folder of the stack's
// volume.
constexpr const char* kParents[] = {"/var/lib/kafka", "/kafka"};
constexpr const char* kBesideData = "/barnabas";            // takes the place of a covered folder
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

// A running broker locks this file, also one of Apache Kafka, and also from another container.
bool is_in_use(const std::string& directory) {
  const int file = ::open((directory + "/.lock").c_str(), O_RDONLY | O_CLOEXEC);
  if (file < 0) return false;
  struct flock whole{};
  whole.l_type = F_WRLCK;
  const bool is_locked = ::fcntl(file, F_GETLK, &whole) == 0 && whole.l_type != F_UNLCK;
  ::close(file);
  return is_locked;
}

// Empty if it has none.
std::string owner_of(const std::string& directory) {
  const Properties identity = parse_properties(read_file_bytes(directory + "/meta.properties").value_or(""));
  for (const char* key : {"node.id", "broker.id"})
    if (const std::string* id = find_property(identity, key)) return *id;
  return {};
}

std::set<std::string> log_directories_in(std::string_view folder) {
  std::set<std::string> found;
  std::error_code ignored;
  for (std::filesystem::directory_iterator at(folder, ignored), end; at != end; at.increment(ignored))
    if (is_log_directory(at->path().native())) found.insert(at->path());
  return found;
}

bool is_of_other_node(const std::string& directory) {
  return std::ranges::any_of(std::array{"KAFKA_NODE_ID", "KAFKA_BROKER_ID"}, [&](const char* variable) {
    const char* const text = std::getenv(variable);
    const auto id = parse_number<std::int32_t>(text != nullptr ? text : "");
    return id >= 0 && owner_of(directory) != concat(*id);
  });
}

// Without a fixed hostname, each container has another one. So the only such directory is the broker's, too.
// Empty if there is none.
std::string directory_of_host() {
  const char* const given = std::getenv("HOSTNAME");
  std::string own = concat(kOfHost, given != nullptr ? given : node::machine_name());
  if (is_log_directory(own)) return own;
  std::set<std::string> found = log_directories_in("/kafka");
  std::erase_if(found, [](const std::string& path) {
    return !path.starts_with(kOfHost) || !node::has_records(path) || is_in_use(path) ||
           is_of_other_node(path);
  });
  return found.size() == 1 ? *found.begin() : std::string();
}

// The directory with data that a broker would serve from this volume. Empty if there is none.
std::string served_data(const Volume& volume) {
  if (volume.mount_point == "/kafka/data") {
    const auto found = log_directories_in(volume.mount_point);
    return found.empty() ? std::string() : *found.begin();
  }
  std::string directory(volume.directory);
  follow_parent_volume(directory);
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

// The log directories at the known paths, except these.
std::set<std::string> unserved_directories(const std::vector<std::string>& directories) {
  std::set<std::string> found = log_directories_in("/var/lib/barnabas");
  for (const Volume& volume : kVolumes) {
    found.merge(log_directories_in(volume.mount_point));
    if (is_log_directory(volume.mount_point)) found.emplace(volume.mount_point);
  }
  std::error_code ignored;
  for (const std::string& directory : directories)
    std::erase_if(found, [&](const std::string& path) {
      return std::filesystem::equivalent(path, directory, ignored);
    });
  return found;
}

void warn_of_unnamed_volumes(const std::vector<std::string>& directories) {
  const std::string mounts = read_mounts();
  auto points = mount_points(mounts);
  const auto is_chosen = [&](const Volume& one) {
    return points[std::string(one.mount_point)] == Mount::kChosen;
  };
  if (!has_chosen_own_volume(mounts) && std::ranges::none_of(kVolumes, is_chosen)) return;
  for (const std::string& directory : directories)
    if (points[mount_point_of(points, directory)] == Mount::kUnnamed)
      directory_logger.warn(directory,
                            " is in an unnamed volume, which `docker compose down` detaches. The volume ",
                            "that the stack mounts does not get the data");
}

// A container cannot look below a mount. But if the covered folder was missing, Docker has added it to the
// parent after it made the unnamed volume. False if the file system does not tell.
bool covers_new_folder(const std::string& parent, const std::string& folder) {
  struct statx outer{}, volume{};
  const auto time = [](const statx_timestamp& one) { return std::pair(one.tv_sec, one.tv_nsec); };
  return ::statx(AT_FDCWD, parent.c_str(), 0, STATX_MTIME, &outer) == 0 &&
         ::statx(AT_FDCWD, folder.c_str(), 0, STATX_BTIME, &volume) == 0 &&
         (volume.stx_mask & STATX_BTIME) != 0 && time(outer.stx_mtime) >= time(volume.stx_btime);
}

// The times tell only in the first container, so the parent keeps the answer.
bool covers_empty_folder(const std::string& parent, const std::string& folder) {
  constexpr std::string_view kEmpty = "The covered folder \"data\" was new.\n";
  const std::string path = parent + "/barnabas.covered";
  if (const auto known = read_file_bytes(path)) return *known == kEmpty;
  const bool is_new = covers_new_folder(parent, folder);
  std::ofstream(path) << (is_new ? kEmpty : "The covered folder \"data\" may have data.\n");
  return is_new;
}

// Leaves a mark in the parent if the directory is in its own folder "data". Returns an error or an empty
// string.
std::string check_covered_data(const std::string& directory, bool is_new) {
  auto points = mount_points(read_mounts());
  for (const std::string parent : kParents) {
    const std::string folder = parent + "/data", mark = concat(parent, "/", kParentMark);
    const bool is_inside = (directory + "/").starts_with(folder + "/");
    if (points[parent] == Mount::kNone || !(is_inside || directory == parent + kBesideData)) continue;
    if (is_inside && points[folder] == Mount::kNone && points[directory] == Mount::kNone)
      std::ofstream(mark) << "Barnabas has a log directory in the folder \"data\" of this volume.\n";
    if (points[folder] != Mount::kUnnamed || points[directory] == Mount::kChosen || !is_new) continue;
    const std::string text =
        concat("An unnamed volume at ", folder, " hides the folder \"data\" of the volume at ", parent);
    constexpr const char* kRemedy =
        "remove this container, and use the image barnabas in place of barnabas:swap";
    if (path_exists(mark)) return concat(text, ", which has data. To serve it, ", kRemedy);
    if (points[parent] != Mount::kChosen) continue;
    // cp-kafka covers /var/lib/kafka/data in the same way, but wurstmeister/kafka writes to the stack's
    // volume.
    if (parent == "/kafka" && is_inside) return concat(text, ". To keep log.dirs in that volume, ", kRemedy);
    if (!covers_empty_folder(parent, folder))
      return concat(text, ", which may have data. To use that folder, ", kRemedy);
  }
  return {};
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
  if (owner_of(directory) != id->second) directory = data_directory(read_mounts(), id->second);
}

void follow_parent_volume(std::string& directory) {
  const std::string parent = std::filesystem::path(directory).parent_path(), beside = parent + kBesideData;
  if (directory != parent + "/data" || !contains(kParents, parent) || is_log_directory(directory)) return;
  auto points = mount_points(read_mounts());
  const bool is_covered = parent == "/kafka"
                              ? points.contains(directory)
                              : points[directory] == Mount::kUnnamed && points[parent] == Mount::kChosen &&
                                    ::access(parent.c_str(), W_OK) == 0;
  const std::string of_host = parent == "/kafka" ? directory_of_host() : "";
  if (!of_host.empty() && !is_log_directory(beside))
    directory = of_host;
  else if (is_covered || is_log_directory(beside))
    directory = beside;
}

std::string directory_without_settings() {
  if (is_log_directory(kOwnDirectory)) return kOwnDirectory;
  const std::string mounts = read_mounts();
  std::string directory = data_directory(mounts, "1");
  follow_parent_volume(directory);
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

std::string check_volumes(const std::vector<std::string>& directories,
                          const std::optional<std::string>& shared_by) {
  const bool is_empty = std::ranges::none_of(directories, node::has_records);
  std::vector<std::string> left;
  for (const std::string& path : unserved_directories(directories)) {
    if (!node::has_records(path) || is_in_use(path)) continue;
    if (is_empty && (!shared_by || owner_of(path) == *shared_by))
      left.push_back(path);
    else
      directory_logger.warn(path,
                            " has data that this broker does not serve. Unless another broker uses it, ",
                            "set KAFKA_LOG_DIRS=", path, " or log.dirs to serve it");
  }
  if (!left.empty())
    return concat("The broker would start empty in ", joined(directories, ", "), ", beside data in ",
                  joined(left, " and "),
                  ". To serve that data, set KAFKA_LOG_DIRS or log.dirs to its directory. ",
                  "To start empty, delete the data or its volume");
  for (const std::string& directory : directories)
    if (std::string error = check_covered_data(directory, is_empty || !is_log_directory(directory));
        !error.empty())
      return error;
  warn_of_unnamed_volumes(directories);
  return {};
}

std::string read_mounts() {
  constexpr std::size_t kMaxBytes = 64 << 20;
  return read_file_bytes("/proc/self/mountinfo", FileKind::kAny, kMaxBytes).value_or("");
}

}  // namespace barnabas::apps
