#include "storage/recovery/planned_folder.h"

#include <cerrno>

namespace barnabas::storage {
namespace {

class UncreatedFile final : public File {
 public:
  int descriptor() const override { return -1; }
  IoResult<std::size_t> read_at(std::int64_t, std::span<std::uint8_t>) override { return 0; }
  IoResult<void> write_at(std::int64_t, std::span<const ByteView>) override { return refusal(); }
  IoResult<void> truncate(std::int64_t) override { return refusal(); }
  IoResult<void> sync() override { return refusal(); }
  IoResult<void> sync_data() override { return refusal(); }
  IoResult<std::int64_t> size() override { return 0; }

 private:
  static std::unexpected<IoError> refusal() { return std::unexpected(IoError{EBADF, "a planned file"}); }
};

}  // namespace

IoResult<void> PlannedFolder::list() {
  auto entries = files_.list(directory_);
  if (!entries) return std::unexpected(entries.error());
  for (DirectoryEntry& entry : *entries)
    if (!entry.is_directory) names_.insert(std::move(entry.name));
  return {};
}

const std::string& PlannedFolder::present_name(const std::string& name) const {
  const auto found = present_names_.find(name);
  return found == present_names_.end() ? name : found->second;
}

IoResult<std::shared_ptr<File>> PlannedFolder::open(const std::string& name) const {
  if (!has(name)) return std::unexpected(IoError{ENOENT, "opening " + path_of(name)});
  const std::string& present = present_name(name);
  if (present.empty()) return std::make_shared<UncreatedFile>();
  return files_.open(path_of(present), OpenMode::kRead);
}

IoResult<std::int64_t> PlannedFolder::size_of(const std::string& name) const {
  const std::string& present = present_name(name);
  if (!has(name) || present.empty()) return 0;
  const auto info = files_.info(path_of(present));
  return info ? IoResult<std::int64_t>(info->size) : std::unexpected(info.error());
}

IoResult<Buffer> PlannedFolder::read(std::string_view name) const {
  if (!has(name)) return Buffer();
  const auto file = open(std::string(name));
  return file ? read_whole(**file) : std::unexpected(file.error());
}

void PlannedFolder::remove(const std::string& name) {
  steps_.push_back({Step::Kind::kRemove, name});
  present_names_.erase(name);
  names_.erase(steps_.back().name);
}

void PlannedFolder::rename(const std::string& from, const std::string& to) {
  steps_.push_back({Step::Kind::kRename, from, to});
  present_names_[to] = present_name(from);
  present_names_.erase(from);
  names_.insert(to);
  names_.erase(steps_.back().name);
}

void PlannedFolder::create(const std::string& name) {
  steps_.push_back({Step::Kind::kCreate, name});
  present_names_[name].clear();
  names_.insert(name);
}

void PlannedFolder::write(std::string_view name, std::string content) {
  steps_.push_back({Step::Kind::kWrite, std::string(name), std::move(content)});
}

void PlannedFolder::sync() {
  if (!steps_.empty() && steps_.back().kind != Step::Kind::kSync) steps_.emplace_back();
}

}  // namespace barnabas::storage
