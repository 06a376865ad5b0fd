#include "node/test_controls/log_files.h"

#include <algorithm>
#include <filesystem>
#include <fstream>

#include "common/strings/text.h"
#include "controller/log/history_file.h"
#include "storage/files/posix_file_system.h"
#include "storage/log/inventory.h"
#include "storage/log/partition_metadata.h"
#include "storage/log/producer_state.h"

namespace barnabas::node {
namespace {

namespace fs = std::filesystem;

constexpr std::string_view kBootstrapFile = "bootstrap.checkpoint";
constexpr std::string_view kMetadataFolder = "__cluster_metadata-0";
constexpr std::string_view kVotersFile = "00000000000000000000-0000000000.checkpoint";
constexpr std::string_view kStateFiles[] = {kBootstrapFile,
                                            ".kafka_cleanshutdown",
                                            "cleaner-offset-checkpoint",
                                            "log-start-offset-checkpoint",
                                            "recovery-point-offset-checkpoint",
                                            "replication-offset-checkpoint",
                                            controller::HistoryFile::kName};

// "orders-0", or "orders-0.ID-delete" and "orders-0.ID-future"; not a copy such as "orders-0.backup".
bool is_partition_name(std::string_view name) {
  if (name.ends_with("-delete") || name.ends_with("-future")) name = name.substr(0, name.rfind('.'));
  const auto dash = name.rfind('-');
  return dash != std::string_view::npos && parse_number<std::int32_t>(name.substr(dash + 1));
}

// Throws, as the callers' other steps do.
std::vector<fs::path> own_entries(const Directories& directories) {
  std::vector<fs::path> own;
  for (const std::string& directory : directories) {
    for (const fs::directory_entry& entry : fs::directory_iterator(directory)) {
      const std::string name = entry.path().filename();
      const bool is_own =
          entry.is_directory()
              ? name == kMetadataFolder ||
                    (is_partition_name(name) && fs::exists(entry.path() / storage::kPartitionMetadataName))
              : std::ranges::count(kStateFiles, name) > 0;
      if (!is_own) continue;
      if (entry.is_symlink())
        throw std::runtime_error(concat(entry.path().string(), " is a symbolic link, which is not followed"));
      own.push_back(entry.path());
    }
  }
  return own;
}

void add_file(const fs::path& path, LogFiles& files) {
  std::string& content = files[path];
  content.resize(fs::file_size(path));
  if (!std::ifstream(path, std::ios::binary).read(content.data(), std::ssize(content)))
    throw std::runtime_error(concat("Cannot read ", path.string()));
}

// Turns the exceptions of std::filesystem into errors.
template <class Step>
Result<std::invoke_result_t<Step>, std::string> caught(Step step) {
  try {
    if constexpr (std::is_void_v<std::invoke_result_t<Step>>) {
      step();
      return {};
    } else {
      return step();
    }
  } catch (const std::runtime_error& failure) {
    return unexpected(concat(failure.what(), "."));
  }
}

}  // namespace

Result<void, std::string> check_log_files(const Directories& directories) {
  return caught([&] { own_entries(directories); });
}

Result<LogFiles, std::string> read_log_files(const Directories& directories, std::size_t bytes_max) {
  return caught([&] {
    std::vector<fs::path> paths;
    for (const fs::path& entry : own_entries(directories)) {
      if (!fs::is_directory(entry)) {
        paths.push_back(entry);
        continue;
      }
      for (const fs::directory_entry& inner : fs::directory_iterator(entry))
        if (fs::is_regular_file(inner.symlink_status())) paths.push_back(inner.path());
    }
    std::size_t bytes = 0;
    for (const fs::path& path : paths) bytes += fs::file_size(path);
    if (bytes > bytes_max)
      throw std::runtime_error(concat("The logs have ", bytes, " bytes, but only ", bytes_max, " are left"));
    LogFiles files;
    for (const fs::path& path : paths) add_file(path, files);
    return files;
  });
}

Result<LogFiles, std::string> read_format_files(const Directories& directories, bool has_static_voters) {
  return caught([&] {
    LogFiles files;
    bool has_voters = has_static_voters;
    for (const fs::path& entry : own_entries(directories)) {
      if (entry.filename() == kBootstrapFile) add_file(entry, files);
      if (entry.filename() != kMetadataFolder || !fs::exists(entry / kVotersFile)) continue;
      add_file(entry / kVotersFile, files);
      has_voters = true;
    }
    return has_voters ? files : LogFiles();
  });
}

Result<void, std::string> replace_log_files(const Directories& directories, const LogFiles& files) {
  const auto system = storage::posix_file_system();
  std::vector<std::unique_ptr<storage::FileLock>> locks;
  for (const std::string& directory : directories) {
    auto lock = system->lock(storage::join_path(directory, ".lock"));
    if (!lock) return unexpected(concat("Another process may be using ", directory, ": ", lock.error(), "."));
    locks.push_back(std::move(*lock));
  }
  return caught([&] {
    for (const fs::path& entry : own_entries(directories)) fs::remove_all(entry);
    for (const auto& [path, content] : files) {
      fs::create_directory(fs::path(path).parent_path());
      if (!std::ofstream(path, std::ios::binary).write(content.data(), std::ssize(content)).flush())
        throw std::runtime_error(concat("Cannot write ", path));
    }
  });
}

void forget_idle_producers(LogFiles& files) {
  for (auto& [path, content] : files) {
    storage::ProducerState producers;
    // At this time, only producers with an open transaction have not expired.
    if (path.ends_with(".snapshot") && producers.load_snapshot(as_bytes(content), INT64_MAX / 2, 0))
      content = as_text(producers.to_snapshot());
  }
  // It has the checksums of the files above.
  std::erase_if(files, [](const auto& file) { return file.first.ends_with(storage::kInventoryName); });
}

std::size_t bytes_of(const LogFiles& files) {
  std::size_t bytes = 0;
  for (const auto& [path, content] : files) bytes += content.size();
  return bytes;
}

}  // namespace barnabas::node
