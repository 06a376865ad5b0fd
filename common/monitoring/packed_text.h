// A long text that is compressed while it grows.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

namespace barnabas {

// Prometheus' format groups the samples by name, but collectors write them by partition. So a scrape must be
// complete before its first byte is sent, and waits in this form. Single-threaded.
class PackedText {
 public:
  // The end of the text, for appending. A piece ends only between two calls.
  std::string& tail();
  void append(PackedText other);

  bool empty() const { return packed_.empty() && tail_.empty(); }
  // At least 1. Each piece has some tens of kilobytes.
  std::size_t piece_count() const { return packed_.size() + 1; }
  std::string piece(std::size_t index) const;
  // All of these together are one gzip member (RFC 1952).
  std::string gzip_piece(std::size_t index) const;
  std::string text() const;

 private:
  struct Piece {
    std::string blocks;  // of the deflate format; they refer to no other piece
    std::uint32_t plain_bytes = 0, crc = 0;
  };
  static Piece pack(const std::string& plain, bool is_last);
  void pack_tail();

  std::vector<Piece> packed_;
  std::string tail_;
};

}  // namespace barnabas
