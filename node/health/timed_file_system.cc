#include "node/health/timed_file_system.h"

#include <algorithm>
#include <thread>
#include <utility>

#include "controller/vitals.h"

namespace barnabas::node {
namespace {

bool is_slow_since(TimedFileSystem::Time began) {
  return std::chrono::steady_clock::now() - began >= std::chrono::milliseconds(controller::kSuspectDelayMs);
}

}  // namespace

class TimedFileSystem::Call {
 public:
  explicit Call(TimedFileSystem& owner) : owner_(owner) {
    thread_local const std::size_t first = std::hash<std::thread::id>()(std::this_thread::get_id());
    for (std::size_t i = 0; i < owner.slots_.size() && slot_ == nullptr; ++i) {
      Slot& slot = owner.slots_[(first + i) % owner.slots_.size()];
      Time unused = Time::max();
      if (slot.began.compare_exchange_strong(unused, began_, std::memory_order_relaxed)) slot_ = &slot;
    }
  }
  ~Call() {
    if (is_slow_since(began_)) owner_.had_slow_call_ = true;
    if (slot_ != nullptr) slot_->began.store(Time::max(), std::memory_order_relaxed);
  }
  Call(const Call&) = delete;
  Call& operator=(const Call&) = delete;

 private:
  TimedFileSystem& owner_;
  const Time began_ = std::chrono::steady_clock::now();
  Slot* slot_ = nullptr;
};

class TimedFileSystem::TimedFile final : public storage::File {
 public:
  TimedFile(std::shared_ptr<File> file, TimedFileSystem& owner) : file_(std::move(file)), owner_(owner) {}

  Io<std::size_t> read_at(std::int64_t position, std::span<std::uint8_t> into) override {
    const Call call(owner_);
    return file_->read_at(position, into);
  }
  Io<void> write_at(std::int64_t position, std::span<const ByteView> pieces) override {
    const Call call(owner_);
    return file_->write_at(position, pieces);
  }
  Io<void> truncate(std::int64_t size) override {
    const Call call(owner_);
    return file_->truncate(size);
  }
  Io<void> sync() override {
    const Call call(owner_);
    return file_->sync();
  }
  Io<void> sync_data() override {
    const Call call(owner_);
    return file_->sync_data();
  }

  int descriptor() const override { return file_->descriptor(); }
  bool can_be_sent() const override { return file_->can_be_sent(); }
  void begin_sync(std::int64_t position, std::int64_t length) override {
    file_->begin_sync(position, length);
  }
  Io<std::int64_t> size() override { return file_->size(); }
  Io<void> allocate(std::int64_t bytes) override { return file_->allocate(bytes); }

 private:
  const std::shared_ptr<File> file_;
  TimedFileSystem& owner_;
};

std::optional<TimedFileSystem::Time> TimedFileSystem::oldest_call() const {
  Time oldest = Time::max();
  for (const Slot& slot : slots_) oldest = std::min(oldest, slot.began.load(std::memory_order_relaxed));
  return oldest == Time::max() ? std::nullopt : std::optional(oldest);
}

bool TimedFileSystem::hangs() const {
  const Time now = std::chrono::steady_clock::now();
  return now - oldest_call().value_or(now) >= std::chrono::seconds(kHungFileCallSeconds);
}

std::chrono::milliseconds TimedFileSystem::probe(Path directory, bool syncs) {
  const std::string path = storage::join_path(directory, "barnabas.probe");
  const Time began = std::chrono::steady_clock::now();
  if (const auto file = open(path, storage::OpenMode::kCreate);
      file && (*file)->write_at(0, Buffer(1)) && syncs)
    (void)(*file)->sync_data();
  const auto taken = std::chrono::steady_clock::now() - began;
  (void)remove_file(path);
  return std::chrono::duration_cast<std::chrono::milliseconds>(taken);
}

bool TimedFileSystem::take_slow_call() {
  const auto oldest = oldest_call();
  return had_slow_call_.exchange(false) || (oldest && is_slow_since(*oldest));
}

storage::IoResult<std::shared_ptr<storage::File>> TimedFileSystem::open(Path path, storage::OpenMode mode) {
  const Call call(*this);
  auto file = files_.open(path, mode);
  if (!file) return file;
  return std::make_shared<TimedFile>(std::move(*file), *this);
}

storage::IoResult<void> TimedFileSystem::make_directory(Path path) {
  const Call call(*this);
  return files_.make_directory(path);
}

storage::IoResult<void> TimedFileSystem::rename(Path from, Path to) {
  const Call call(*this);
  return files_.rename(from, to);
}

storage::IoResult<void> TimedFileSystem::remove_file(Path path) {
  const Call call(*this);
  return files_.remove_file(path);
}

storage::IoResult<void> TimedFileSystem::sync_directory(Path path) {
  const Call call(*this);
  return files_.sync_directory(path);
}

}  // namespace barnabas::node
