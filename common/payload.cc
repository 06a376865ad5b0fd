#include "common/payload.h"

#include <unistd.h>

#include <cerrno>
#include <system_error>
#include <utility>

#include "common/assert.h"

namespace barnabas {

Payload::Payload(const Payload& other)
    : only_(other.only_),
      several_(other.several_ ? std::make_unique<std::vector<Piece>>(*other.several_) : nullptr),
      size_(other.size_) {}

void Payload::reserve(std::size_t pieces) {
  if (several_) return several_->reserve(pieces);
  several_ = std::make_unique<std::vector<Piece>>();
  several_->reserve(pieces);
  if (!empty()) several_->push_back(std::move(only_));
}

void Payload::add(Piece&& piece) {
  const std::size_t size = piece.size();
  if (size == 0) return;
  if (!several_ && !empty()) reserve(4);
  if (several_)
    several_->push_back(std::move(piece));
  else
    only_ = std::move(piece);
  size_ += size;
}

void Payload::append(SharedBytes bytes) {
  add({std::move(bytes)});
}

void Payload::append(FileSlice slice) {
  ASSERT(slice.fd >= 0 && slice.length >= 0);
  add({{std::move(slice.owner), {}}, slice.fd, slice.position, slice.length});
}

void Payload::append(Payload&& other) {
  if (other.several_)
    for (Piece& piece : *other.several_) add(std::move(piece));
  else if (!other.empty())
    add(std::move(other.only_));
  other.several_.reset();
  other.size_ = 0;
}

ByteView Payload::contiguous() const {
  const auto all = pieces();
  if (all.empty()) return {};
  ASSERT(all.size() == 1 && !all.front().is_file());
  return all.front().bytes.view;
}

Buffer Payload::to_buffer() const {
  Buffer all(size_);
  std::size_t filled = 0;
  for (const Piece& piece : pieces()) {
    if (!piece.is_file()) {
      std::memcpy(all.data() + filled, piece.bytes.view.data(), piece.bytes.size());
      filled += piece.bytes.size();
      continue;
    }
    for (std::int64_t done = 0; done < piece.length;) {
      const auto got = ::pread(piece.fd, all.data() + filled, static_cast<std::size_t>(piece.length - done),
                               piece.position + done);
      if (got < 0 && errno == EINTR) continue;
      if (got <= 0)
        throw std::system_error(got < 0 ? errno : EIO, std::generic_category(), "reading a file slice");
      done += got;
      filled += static_cast<std::size_t>(got);
    }
  }
  return all;
}

bool operator==(const Payload& left, const Payload& right) {
  return left.size() == right.size() && left.to_buffer() == right.to_buffer();
}

}  // namespace barnabas
