#include "apps/container/init_scripts.h"

#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <fstream>
#include <string>
#include <vector>

#include "common/logging.h"
#include "common/strings/text.h"

namespace barnabas::apps {
namespace {

namespace fs = std::filesystem;

const Logger scripts_logger("apps.InitScripts");

constexpr std::string_view kMark = ".user_scripts_initialized";  // bitnami/kafka's, in the volume
const fs::path kBitnamiVolume = "/bitnami/kafka";

// Where the mark may be, the best place first. The volume itself often belongs to root.
std::vector<fs::path> marks_of(const fs::path& data_directory) {
  std::vector<fs::path> marks{data_directory / kMark};
  if (data_directory.parent_path() == kBitnamiVolume) marks.insert(marks.begin(), kBitnamiVolume / kMark);
  return marks;
}

std::vector<fs::path> scripts_in(const fs::path& folder) {
  std::vector<fs::path> scripts;
  std::error_code ignored;
  for (const fs::directory_entry& entry : fs::directory_iterator(folder, ignored))
    if (entry.path().extension() == ".sh" && entry.is_regular_file(ignored)) scripts.push_back(entry.path());
  std::ranges::sort(scripts);
  return scripts;
}

// Returns an error or an empty string.
std::string run_script(const fs::path& script) {
  std::string shell = "bash", path = script;
  std::array<char*, 3> words{shell.data(), path.data(), nullptr};
  pid_t child = 0;
  int error = ::posix_spawn(&child, path.c_str(), nullptr, nullptr, words.data() + 1, environ);
  if (error == EACCES || error == ENOEXEC)  // not executable, or without #!
    error = ::posix_spawnp(&child, shell.c_str(), nullptr, nullptr, words.data(), environ);
  if (error != 0) return std::strerror(error);
  int status = 0;
  while (::waitpid(child, &status, 0) < 0 && errno == EINTR) {
  }
  if (WIFSIGNALED(status)) return concat("ended by signal ", WTERMSIG(status));
  return WEXITSTATUS(status) == 0 ? std::string() : concat("exit code ", WEXITSTATUS(status));
}

}  // namespace

Result<void, std::string> run_init_scripts(const fs::path& folder, const fs::path& data_directory) {
  const std::vector<fs::path> scripts = scripts_in(folder);
  const std::vector<fs::path> marks = marks_of(data_directory);
  std::error_code ignored;
  const auto exists = [&ignored](const fs::path& mark) { return fs::exists(mark, ignored); };
  if (scripts.empty() || std::ranges::any_of(marks, exists)) return {};
  for (const fs::path& script : scripts) {
    scripts_logger.info("Running ", script.string());
    if (std::string error = run_script(script); !error.empty())
      return unexpected(concat(script.string(), ": ", error));
  }
  fs::create_directories(data_directory, ignored);
  const auto write = [](const fs::path& mark) { return std::ofstream(mark).good(); };
  if (std::ranges::none_of(marks, write))
    scripts_logger.warn("Cannot write ", marks.back().string(), ": the scripts will run at each start");
  return {};
}

}  // namespace barnabas::apps
