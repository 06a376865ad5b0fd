#include "proxy/relay/outlet.h"

#include <limits.h>

#include <algorithm>
#include <span>
#include <utility>

namespace barnabas::proxy {
namespace {

// Removes `bytes` bytes from the front.
void consume(std::vector<iovec>& pieces, std::size_t bytes) {
  std::size_t whole = 0;
  while (whole < pieces.size() && pieces[whole].iov_len <= bytes) bytes -= pieces[whole++].iov_len;
  pieces.erase(pieces.begin(), pieces.begin() + static_cast<std::ptrdiff_t>(whole));
  if (bytes == 0) return;
  pieces.front().iov_base = static_cast<std::uint8_t*>(pieces.front().iov_base) + bytes;
  pieces.front().iov_len -= bytes;
}

}  // namespace

void Outlet::add(ByteView bytes) {
  if (bytes.empty()) return;
  auto* data = const_cast<std::uint8_t*>(bytes.data());
  // Frames that follow each other in the receive buffer go out as one piece.
  if (!added_.empty()) {
    iovec& last = added_.back();
    if (static_cast<std::uint8_t*>(last.iov_base) + last.iov_len == data) {
      last.iov_len += bytes.size();
      return;
    }
  }
  added_.push_back({data, bytes.size()});
}

void Outlet::add_owned(Buffer bytes) {
  copies_.push_back(std::move(bytes));
  add(copies_.back());
}

void Outlet::hold() {
  held_ = true;
  keep(added_);
  added_.clear();
  copies_.clear();
}

Outlet::Progress Outlet::flush(network::Transport& transport) {
  if (is_blocked()) {
    keep(added_);
    added_.assign({{backlog_.data() + sent_, backlog_.size() - sent_}});
    const std::size_t before = backlog_.size() - sent_;
    const Progress progress = send(transport, added_);
    sent_ += before - (added_.empty() ? 0 : added_.front().iov_len);
    added_.clear();
    copies_.clear();
    if (progress != Progress::kSent) return progress;
    backlog_ = Buffer();
    sent_ = 0;
    backlog_charge_.resize(0);
    return Progress::kSent;
  }
  const Progress progress = send(transport, added_);
  if (progress == Progress::kBlocked || progress == Progress::kWantsRead) keep(added_);
  added_.clear();
  copies_.clear();
  return progress;
}

// Removes what was sent from `pieces`.
Outlet::Progress Outlet::send(network::Transport& transport, std::vector<iovec>& pieces) {
  while (!pieces.empty()) {
    const std::span<const iovec> some(pieces.data(), std::min<std::size_t>(pieces.size(), IOV_MAX));
    const network::IoResult result = transport.send(some, false);
    if (result.status == network::IoResult::Status::kWantWrite) return Progress::kBlocked;
    if (result.status == network::IoResult::Status::kWantRead) return Progress::kWantsRead;
    if (result.status != network::IoResult::Status::kOk) {
      error_ = result.error;
      return Progress::kFailed;
    }
    bytes_sent_ += result.bytes;
    consume(pieces, result.bytes);
  }
  return Progress::kSent;
}

void Outlet::keep(const std::vector<iovec>& pieces) {
  for (const iovec& piece : pieces) {
    const auto* data = static_cast<const std::uint8_t*>(piece.iov_base);
    backlog_.insert(backlog_.end(), data, data + piece.iov_len);
  }
  backlog_charge_.resize(static_cast<std::int64_t>(backlog_.capacity()));
}

}  // namespace barnabas::proxy
