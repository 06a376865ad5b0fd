// A byte sequence of memory pieces and file slices. It carries record data from storage through the response
// codec to the socket without copies.
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <utility>
#include <vector>

#include "common/bytes.h"

namespace barnabas {

// `length` bytes of an open file, starting at `position`. `owner` keeps the descriptor open. Readers must use
// sendfile or pread, which do not change the file position.
struct FileSlice {
  std::shared_ptr<const void> owner;
  int fd = -1;
  std::int64_t position = 0;
  std::int64_t length = 0;
};

class Payload {
 public:
  struct Piece {
    SharedBytes bytes;  // of a file, only the owner
    int fd = -1;
    std::int64_t position = 0, length = 0;  // in the file

    bool is_file() const { return fd >= 0; }
    FileSlice file() const { return {bytes.owner, fd, position, length}; }
    std::size_t size() const { return is_file() ? static_cast<std::size_t>(length) : bytes.size(); }
  };

  Payload() = default;
  explicit Payload(SharedBytes bytes) : size_(bytes.size()) {
    if (size_ > 0) only_.bytes = std::move(bytes);
  }
  Payload(const Payload& other);
  Payload(Payload&& other) noexcept
      : only_(std::move(other.only_)),
        several_(std::move(other.several_)),
        size_(std::exchange(other.size_, 0)) {}
  Payload& operator=(const Payload& other) { return *this = Payload(other); }
  Payload& operator=(Payload&& other) noexcept {
    only_ = std::move(other.only_);
    several_ = std::move(other.several_);
    size_ = std::exchange(other.size_, 0);
    return *this;
  }

  // Does not copy `bytes`: the payload is valid while they are.
  static Payload borrow(ByteView bytes) { return Payload(SharedBytes::borrow(bytes)); }
  static Payload own(Buffer&& bytes) { return Payload(SharedBytes::own(std::move(bytes))); }

  void append(SharedBytes bytes);
  void append(FileSlice slice);
  void append(Payload&& other);
  // Makes room for so many pieces.
  void reserve(std::size_t pieces);

  std::size_t size() const { return size_; }
  bool empty() const { return size_ == 0; }
  std::span<const Piece> pieces() const {
    if (several_) return *several_;
    return {&only_, empty() ? 0U : 1U};
  }

  // Returns the bytes as one view. Asserts that the payload is empty or a single piece of memory, which is
  // always the case in decoded requests.
  ByteView contiguous() const;
  // Copies all bytes; reads file slices with pread. Throws std::system_error if a read fails or a file is too
  // short. For tests, tools and the HTTP endpoint; do not use it for fetch responses.
  Buffer to_buffer() const;

 private:
  void add(Piece&& piece);

  Piece only_;                                   // Most payloads have one piece, and then allocate nothing.
  std::unique_ptr<std::vector<Piece>> several_;  // has all pieces unless it is null
  std::size_t size_ = 0;
};

bool operator==(const Payload& left, const Payload& right);  // compares content; reads files

}  // namespace barnabas
