#include "broker/partition/response_files.h"

#include <algorithm>
#include <system_error>
#include <utility>

#include "network/send_queue.h"
#include "storage/files/cached_reads.h"

namespace barnabas::broker {

// The owner of a counted slice. The file closes after the count is lowered, so a reused descriptor starts at
// zero.
struct ResponseFiles::Lease {
  Lease(std::shared_ptr<ResponseFiles> counter, FileSlice counted)
      : files(std::move(counter)), slice(std::move(counted)) {}
  Lease(const Lease&) = delete;
  Lease& operator=(const Lease&) = delete;
  ~Lease() {
    const auto index = static_cast<std::size_t>(slice.fd);
    Leases& part = files->leases_[index % kParts];
    const MutexLock lock(part.mutex);
    if (--part.counts[index / kParts] == 0) --files->open_;
  }

  const std::shared_ptr<ResponseFiles> files;
  const FileSlice slice;
};

std::size_t ResponseFiles::next_start(std::size_t count) {
  constexpr std::uint32_t kGoldenRatio = 0x9e3779b9;  // as a fraction of 2^32
  const std::uint64_t fraction = starts_.fetch_add(kGoldenRatio, std::memory_order_relaxed);
  return static_cast<std::size_t>((fraction * count) >> 32U);
}

bool ResponseRoom::may_add(std::size_t open) const {
  const std::size_t limit = files_->limit_;
  return added_ < limit / 2 && open < (is_follower_ ? limit : limit - limit / 4);
}

bool ResponseRoom::can_hold() const {
  return !files_ || may_add(files_->open_count());
}

bool ResponseRoom::count(int descriptor) {
  ResponseFiles& all = *files_;
  const auto index = static_cast<std::size_t>(descriptor);
  ResponseFiles::Leases& part = all.leases_[index % ResponseFiles::kParts];
  const std::size_t place = index / ResponseFiles::kParts;
  const MutexLock lock(part.mutex);
  if (place >= part.counts.size()) part.counts.resize(place + 1);
  if (part.counts[place] == 0) {
    std::size_t open = all.open_;
    do {
      if (!may_add(open)) return false;
    } while (!all.open_.compare_exchange_weak(open, open + 1));
    ++added_;
  }
  ++part.counts[place];
  return true;
}

bool ResponseRoom::hold(Payload& records) {
  if (!files_ || std::ranges::none_of(records.pieces(), &Payload::Piece::is_file)) return true;
  Payload held;
  for (const Payload::Piece& piece : records.pieces()) {
    if (!piece.is_file()) {
      held.append(piece.bytes);
      continue;
    }
    const FileSlice slice = piece.file();
    if (!count(slice.fd)) return false;
    held.append(FileSlice{std::make_shared<ResponseFiles::Lease>(files_, slice), slice.fd, slice.position,
                          slice.length});
  }
  records = std::move(held);
  return true;
}

bool ResponseRoom::copy(Payload& records) {
  const auto is_cold = [](const Payload::Piece& piece) {
    return piece.is_file() && !network::in_page_cache(piece.fd, piece.position, piece.size());
  };
  auto* const cached = storage::CachedReadsOnly::current();
  if (cached != nullptr && std::ranges::any_of(records.pieces(), is_cold)) {
    cached->miss();
    return false;
  }
  try {
    records = Payload::own(records.to_buffer());
  } catch (const std::system_error&) {
    return false;
  }
  copy_bytes_left_ = std::max<std::int64_t>(0, copy_bytes_left_ - static_cast<std::int64_t>(records.size()));
  return true;
}

}  // namespace barnabas::broker
