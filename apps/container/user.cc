#include "apps/container/user.h"

#include <fcntl.h>
#include <grp.h>
#include <linux/capability.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <set>

#include "common/logging.h"
#include "common/settings/file_reader.h"
#include "common/strings/text.h"

namespace barnabas::apps {
namespace {

const Logger user_logger("apps.Container");

constexpr uid_t kRoot = 0;
constexpr uid_t kUser = 1000;
constexpr const char* kReadOnly = ". Mount the volume without :ro";

std::string problem(std::string_view what, const std::string& path) {
  return concat("cannot ", what, " ", path, ": ", std::strerror(errno));
}

// One directory that works is enough, as for the server.
Result<void, std::string> check_writable(const std::vector<std::string>& directories) {
  std::string error;
  for (const std::string& path : directories) {
    std::error_code failed;
    std::filesystem::create_directories(path, failed);
    if (!failed && ::access(path.c_str(), W_OK) == 0) return {};
    const int reason = failed ? failed.value() : errno;
    if (!error.empty()) continue;
    error = concat("cannot write to ", path, " as user ", ::geteuid(), ": ", std::strerror(reason),
                   reason == EROFS ? kReadOnly
                                   : ". Let this user own the volume, or start the container as another one");
  }
  if (!error.empty()) return unexpected(std::move(error));
  return {};
}

// Adds the files that the text names, and those that they name, such as the keytab in a JAAS file.
void add_named_files(std::string_view text, std::set<std::string>& files) {
  constexpr std::size_t kMaxFiles = 1000;
  for (auto at = text.find('/'); at != std::string_view::npos && files.size() < kMaxFiles;) {
    const auto end = text.find_first_of(" \t\r\n\"',;:=]}", at);
    const std::string path(text.substr(at, end - at));
    std::error_code ignored;
    if (std::filesystem::is_regular_file(path, ignored) && files.insert(path).second)
      add_named_files(read_file_bytes(path, FileKind::kRegular).value_or(""), files);
    at = text.find('/', end);
  }
}

// Empty if the user, with the groups of this process, can read all.
std::string first_unreadable(const std::set<std::string>& files, uid_t user) {
  if (::seteuid(user) != 0) return {};
  const auto found = std::ranges::find_if(files, [](const std::string& path) {
    return ::faccessat(AT_FDCWD, path.c_str(), R_OK, AT_EACCESS) != 0;
  });
  return ::seteuid(kRoot) != 0 || found == files.end() ? std::string() : *found;
}

// Without the capabilities for this, the process stays root.
void switch_user(uid_t user, gid_t group, const std::string& settings) {
  std::set<std::string> files;
  add_named_files(settings, files);
  if (::setgroups(0, nullptr) != 0 || ::setgid(group) != 0) return;
  const std::string unreadable = first_unreadable(files, user);
  ::prctl(PR_SET_KEEPCAPS, unreadable.empty() ? 0 : 1);
  if (::setuid(user) != 0 || unreadable.empty()) return;
  __user_cap_header_struct header{_LINUX_CAPABILITY_VERSION_3, 0};
  std::array<__user_cap_data_struct, _LINUX_CAPABILITY_U32S_3> kept{};
  kept[0].effective = kept[0].permitted = 1U << CAP_DAC_OVERRIDE;
  if (::syscall(SYS_capset, &header, kept.data()) != 0) kept = {};
  if (kept[0].permitted == 0)
    ::syscall(SYS_capset, &header, kept.data());  // gives up the others, too
  else
    user_logger.info("User ", user, " cannot read ", unreadable,
                     ", so the process keeps root's access to files");
}

// A new file system has the folder lost+found.
bool is_new_volume(const std::string& path) {
  std::error_code error;
  std::filesystem::directory_iterator entry(path, error);
  if (entry != end(entry) && entry->path().filename() == "lost+found") entry.increment(error);
  return !error && entry == end(entry);
}

// Other brokers may share the store, so a used one keeps its owner, and each one keeps its group.
void own_new_store(const std::string& path, uid_t user) {
  struct stat info{};
  if (::stat(path.c_str(), &info) != 0 || info.st_uid != kRoot || (info.st_mode & S_IWOTH) != 0) return;
  // The server reports a store that it cannot write.
  if (is_new_volume(path) && ::chown(path.c_str(), user, info.st_gid) == 0)
    user_logger.info("The empty store ", path, " now belongs to user ", user);
}

// Returns an error or an empty string.
std::string become_owner(const std::vector<std::string>& directories, const std::string& settings,
                         const std::string& store) {
  uid_t user = kUser;
  gid_t group = kUser;
  for (const std::string& path : directories) {
    std::error_code error;
    std::filesystem::create_directories(path, error);
    if (error)
      return concat("cannot create ", path, ": ", error.message(),
                    ". Mount a writable volume there, or correct KAFKA_LOG_DIRS or log.dirs");
    struct stat info{};
    // Root may have formatted a directory of another user.
    if (::stat((path + "/meta.properties").c_str(), &info) == 0 && info.st_uid == kRoot) return {};
    if (::stat(path.c_str(), &info) != 0) return problem("read", path);
    const bool is_empty = std::filesystem::is_empty(path, error);
    if (info.st_uid != kRoot) {
      user = info.st_uid;
      group = info.st_gid;
    } else if (!is_empty) {
      return {};  // the data of a container that ran as root
    }
  }
  for (const std::string& path : directories) {
    // Volumes on some file systems cannot change their owner, and then belong to everyone.
    if (::chown(path.c_str(), user, group) == 0 || errno == EPERM) continue;
    return concat(problem("own", path), errno == EROFS ? kReadOnly : "");
  }
  if (!store.empty()) own_new_store(store, user);
  switch_user(user, group, settings);
  return {};
}

}  // namespace

Result<void, std::string> become_owner_of(const std::vector<std::string>& directories,
                                          const std::string& settings, const std::string& store) {
  if (::geteuid() == kRoot) {
    if (std::string error = become_owner(directories, settings, store); !error.empty())
      return unexpected(std::move(error));
  }
  return check_writable(directories);
}

}  // namespace barnabas::apps
