#include "records/lz4_frame.h"

#include <lz4.h>

#include <algorithm>

#include "common/hashing/xxhash.h"

namespace barnabas::records {
namespace {

constexpr std::uint32_t kFrameMagic = 0x184d2204;
constexpr std::size_t kMagicBytes = 4;
// Header flags: the two version bits and the bit for independent blocks must be 011. The lowest two bits, one
// of them for a dictionary, must be 0.
constexpr std::uint8_t kFixedFlags = 0xe3, kFixedFlagsValue = 0x60;
constexpr std::uint8_t kBlockChecksums = 0x10, kContentSize = 0x08, kContentChecksum = 0x04;
constexpr std::uint32_t kStoredBlock = 0x80000000;  // flag in the block size: the block is not compressed

std::uint32_t load_le(const std::uint8_t* at) {
  return static_cast<std::uint32_t>(at[0]) | static_cast<std::uint32_t>(at[1]) << 8 |
         static_cast<std::uint32_t>(at[2]) << 16 | static_cast<std::uint32_t>(at[3]) << 24;
}

}  // namespace

std::uint8_t lz4_header_checksum(ByteView described) {
  return static_cast<std::uint8_t>(xxh32(described) >> 8);
}

bool Lz4FrameDecompressor::read_header() {
  if (in_.size() < kMagicBytes + 3 || load_le(in_.data()) != kFrameMagic) return false;
  const std::uint8_t flags = in_[kMagicBytes], block_size = in_[kMagicBytes + 1];
  const std::size_t described = flags & kContentSize ? 10 : 2;  // bytes covered by the header checksum
  if ((flags & kFixedFlags) != kFixedFlagsValue || in_.size() <= kMagicBytes + described) return false;
  // Values 4 to 7 in bits 4 to 6 mean blocks of 64 KiB, 256 KiB, 1 MiB and 4 MiB.
  if ((block_size & ~0x30) != 0x40) return false;
  const std::uint8_t checksum = in_[kMagicBytes + described];
  if (checks_header_ && checksum != lz4_header_checksum(in_.subspan(kMagicBytes, described))) return false;
  block_bytes_max_ = std::size_t{1} << (8 + 2 * (block_size >> 4));
  has_block_checksums_ = flags & kBlockChecksums;
  has_content_checksum_ = flags & kContentChecksum;
  in_ = in_.subspan(kMagicBytes + described + 1);
  return true;
}

bool Lz4FrameDecompressor::next_block(Block& block) {
  if (in_.size() < 4) return false;
  const std::uint32_t field = load_le(in_.data());
  const std::size_t size = field & ~kStoredBlock;
  in_ = in_.subspan(4);
  if (size == 0) {
    ended_ = true;
    return !has_content_checksum_ || in_.size() >= 4;
  }
  const std::size_t checksum_bytes = has_block_checksums_ ? 4 : 0;
  if (size > block_bytes_max_ || in_.size() < size + checksum_bytes) return false;
  block = {in_.first(size), (field & kStoredBlock) == 0};
  in_ = in_.subspan(size);
  if (!has_block_checksums_) return true;
  const bool intact = load_le(in_.data()) == xxh32(block.bytes);
  in_ = in_.subspan(checksum_bytes);
  return intact;
}

Result<std::size_t, DecompressError> Lz4FrameDecompressor::read(std::span<std::uint8_t> out) {
  if (block_bytes_max_ == 0 && !read_header()) return unexpected(DecompressError::kCorrupt);
  while (plain_.empty() && !ended_) {
    Block block;
    if (!next_block(block)) return unexpected(DecompressError::kCorrupt);
    if (!block.compressed) {
      plain_ = block.bytes;
      continue;
    }
    const bool fits = out.size() >= block_bytes_max_;
    if (!fits && !buffer_) buffer_ = std::make_unique_for_overwrite<std::uint8_t[]>(block_bytes_max_);
    std::uint8_t* const to = fits ? out.data() : buffer_.get();
    const int made =
        LZ4_decompress_safe(reinterpret_cast<const char*>(block.bytes.data()), reinterpret_cast<char*>(to),
                            static_cast<int>(block.bytes.size()), static_cast<int>(block_bytes_max_));
    if (made < 0) return unexpected(DecompressError::kCorrupt);
    // Java treats an empty block as the end of the stream.
    ended_ = made == 0;
    if (fits) return static_cast<std::size_t>(made);
    plain_ = ByteView(to, static_cast<std::size_t>(made));
  }
  const std::size_t count = std::min(out.size(), plain_.size());
  std::copy_n(plain_.data(), count, out.data());
  plain_ = plain_.subspan(count);
  return count;
}

}  // namespace barnabas::records
