// A log's folder as it will be after a list of changes.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "storage/files/file_system.h"

namespace barnabas::storage {

// Only reads the disk. It notes each change as a step, and from then on answers as if the step were done.
// Single-threaded; the file system outlives it.
class PlannedFolder {
 public:
  struct Step {
    enum class Kind : std::uint8_t {
      kRemove,
      kRename,  // `argument` is the new name
      kCreate,  // an empty file
      kWrite,   // durably; `argument` is the content
      kSync,    // A power loss must not undo an earlier step and keep a later one.
    };
    Kind kind = Kind::kSync;
    std::string name = {};
    std::string argument = {};
  };

  PlannedFolder(FileSystem& files, std::string directory) : files_(files), directory_(std::move(directory)) {}
  IoResult<void> list();

  const std::set<std::string>& names() const { return names_; }
  bool has(std::string_view name) const { return names_.contains(std::string(name)); }
  std::string path_of(std::string_view name) const { return join_path(directory_, name); }
  IoResult<std::shared_ptr<File>> open(const std::string& name) const;
  IoResult<std::int64_t> size_of(const std::string& name) const;
  // A missing file is empty. The content of a planned write does not show.
  IoResult<Buffer> read(std::string_view name) const;

  void remove(const std::string& name);
  void rename(const std::string& from, const std::string& to);
  void create(const std::string& name);
  void write(std::string_view name, std::string content);
  void sync();
  const std::vector<Step>& steps() const { return steps_; }

 private:
  // The name that the file has on the disk; empty if it is yet to be created.
  const std::string& present_name(const std::string& name) const;

  FileSystem& files_;
  std::string directory_;
  std::set<std::string> names_;
  std::map<std::string, std::string> present_names_;  // of the files that a step renames or creates
  std::vector<Step> steps_;
};

}  // namespace barnabas::storage
