#include "node/object_stores/folder_store.h"

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <utility>
#include <vector>

#include "common/random.h"
#include "common/strings/text.h"

namespace barnabas::node {
namespace {

// Each put() writes a file of its own in the folder KEY.upload. So two writers of a key do not mix their
// bytes, and remove() finds what they have left without listing all objects.
class FolderStore final : public storage::ObjectStore {
  template <class T>
  using Outcome = storage::StoreResult<T>;
  using Kind = storage::StoreError::Kind;
  static constexpr const char* kUploads = ".upload";

 public:
  FolderStore(storage::FileSystem& files, std::string root, std::string prefix)
      : files_(files), root_(std::move(root)), prefix_(std::move(prefix)) {}

  Outcome<void> put(const std::string& key, std::int64_t size, storage::ObjectSource source) override {
    if (auto allowed = admit(key); !allowed) return allowed;
    const std::string upload = concat(key, kUploads, "/", random_->next());
    auto written = write(key, upload, size, source);
    if (!written) (void)files_.remove_file(path_of(upload));  // remove() tries it again
    const auto synced = tidy_above(upload);
    if (written && !synced) return failure(key, synced.error());
    return written;
  }

  Outcome<std::size_t> get(const std::string& key, std::int64_t position,
                           std::span<std::uint8_t> into) override {
    if (auto allowed = admit(key); !allowed) return unexpected(allowed.error());
    const auto file = files_.open(path_of(key), storage::OpenMode::kRead);
    if (!file)
      return failure(key, file.error(), is_missing(file.error()) ? Kind::kMissing : Kind::kUnavailable);
    const auto got = (*file)->read_at(position, into);
    if (!got) return failure(key, got.error());
    return *got;
  }

  Outcome<void> remove(const std::string& key) override {
    if (auto allowed = admit(key); !allowed) return allowed;
    auto done = storage::remove_tree(files_, path_of(key + kUploads));
    if (done) done = files_.remove_file(path_of(key));
    if (done || done.error().is_not_found()) done = tidy_above(key);
    if (!done) return failure(key, done.error());
    return {};
  }

  Outcome<void> list(const std::string& folder, FunctionRef<void(const std::string&)> visit) override {
    const std::string wanted = prefix_ + folder, pattern = folder + "*";  // a prefix may end within a name
    std::vector<std::string> pending{wanted.substr(0, wanted.rfind('/') + 1)};
    while (!pending.empty()) {
      if (auto allowed = admit(pattern); !allowed) return allowed;
      const std::string at = std::move(pending.back());
      pending.pop_back();
      const auto entries =
          files_.list(at.empty() ? root_ : storage::join_path(root_, at.substr(0, at.size() - 1)));
      if (!entries && is_missing(entries.error())) continue;
      if (!entries) return failure(pattern, entries.error());
      for (const storage::DirectoryEntry& entry : *entries) {
        const std::string name = at + entry.name;
        if (!name.starts_with(wanted)) continue;
        if (!entry.is_directory)
          visit(name.substr(prefix_.size()));
        else if (!name.ends_with(kUploads) && name != "lost+found")
          pending.push_back(name + "/");
      }
    }
    return {};
  }

  void cancel() override { is_cancelled_ = true; }

 private:
  std::string path_of(const std::string& key) const { return storage::join_path(root_, prefix_ + key); }

  bool is_missing(const storage::IoError& error) const {
    return error.is_not_found() && storage::exists(files_, root_);
  }

  std::unexpected<storage::StoreError> failure(const std::string& key, storage::IoError error,
                                               Kind kind = Kind::kUnavailable) const {
    error.what = concat(key, " in ", root_);
    const bool is_gone = error.is_not_found() && !is_missing(error);
    return std::unexpected(
        storage::StoreError{kind, is_gone ? error.what + ": the folder is gone" : error.to_string()});
  }

  Outcome<void> admit(const std::string& key) const {
    if (is_cancelled_) return failure(key, {ECANCELED, ""});
    if (!is_plain_object_path(key)) return failure(key, {EINVAL, ""});
    return {};
  }

  // From the root to the folder that contains the key.
  std::vector<std::string> folders_above(const std::string& key) const {
    const std::string path = prefix_ + key;
    std::vector<std::string> folders{root_};
    for (auto end = path.find('/'); end != std::string::npos; end = path.find('/', end + 1))
      folders.push_back(storage::join_path(root_, path.substr(0, end)));
    return folders;
  }

  storage::IoResult<std::shared_ptr<storage::File>> create(const std::string& key) {
    const auto folders = folders_above(key);
    for (const std::string& folder : std::span(folders).subspan(1))
      if (const auto made = files_.make_directory(folder); !made && made.error().code != EEXIST)
        return unexpected(made.error());
    return files_.open(path_of(key), storage::OpenMode::kTruncate);
  }

  Outcome<void> write(const std::string& key, const std::string& upload, std::int64_t size,
                      storage::ObjectSource source) {
    constexpr std::int64_t kPieceBytes = 1 << 20;
    auto file = create(upload);
    // Another thread or broker may remove a folder while it is empty.
    for (int attempt = 0; attempt < 10 && !file && is_missing(file.error()); ++attempt) file = create(upload);
    if (!file) return failure(key, file.error());
    Buffer piece;
    for (std::int64_t at = 0; at < size; at += kPieceBytes) {
      piece.resize(static_cast<std::size_t>(std::min(kPieceBytes, size - at)));
      if (auto allowed = admit(key); !allowed) return allowed;
      if (auto read = source(at, piece); !read) return read;
      if (const auto done = (*file)->write_at(at, piece); !done) return failure(key, done.error());
      (*file)->begin_sync(at, std::ssize(piece));
    }
    auto done = (*file)->sync();
    file->reset();
    if (done) done = files_.rename(path_of(upload), path_of(key));
    if (!done) return failure(key, done.error());
    return {};
  }

  // Removes the empty folders above the key, and syncs the others: their creator may not have done so yet.
  storage::IoResult<void> tidy_above(const std::string& key) {
    for (auto folders = folders_above(key); folders.size() > 1; folders.pop_back()) {
      if (files_.remove_directory(folders.back())) continue;
      if (auto done = files_.sync_directory(folders.back()); !done && !done.error().is_not_found())
        return done;
    }
    return files_.sync_directory(root_);
  }

  storage::FileSystem& files_;
  const std::string root_;
  const std::string prefix_;
  const std::unique_ptr<Random> random_ = system_random();
  std::atomic<bool> is_cancelled_ = false;
};

}  // namespace

std::unique_ptr<storage::ObjectStore> folder_store(storage::FileSystem& files, std::string root,
                                                   std::string prefix) {
  return std::make_unique<FolderStore>(files, std::move(root), std::move(prefix));
}

bool is_plain_object_path(const std::string& path) {
  const std::string whole = concat("/", path, "/");
  return !whole.contains("//") && !whole.contains("/./") && !whole.contains("/../") && !whole.contains('\0');
}

}  // namespace barnabas::node
