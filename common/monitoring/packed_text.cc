#include "common/monitoring/packed_text.h"

#include <zlib.h>

#include <string_view>
#include <utility>

#include "common/assert.h"

namespace barnabas {
namespace {

constexpr std::size_t kPackedPieceBytes = std::size_t{32} * 1024;
constexpr std::string_view kGzipMemberHeader("\x1f\x8b\x08\0\0\0\0\0\0\x03", 10);

z_stream zlib_stream_between(const std::string& input, std::string& output) {
  z_stream stream{};
  stream.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(input.data()));
  stream.avail_in = static_cast<uInt>(input.size());
  stream.next_out = reinterpret_cast<Bytef*>(output.data());
  stream.avail_out = static_cast<uInt>(output.size());
  return stream;
}

}  // namespace

PackedText::Piece PackedText::pack(const std::string& plain, bool is_last) {
  constexpr int kMemoryLevel = 8;
  std::string blocks(plain.size() + plain.size() / 4 + 64, '\0');
  z_stream stream = zlib_stream_between(plain, blocks);
  const uLong crc = ::crc32(0, stream.next_in, stream.avail_in);
  int status = deflateInit2(&stream, Z_BEST_SPEED, Z_DEFLATED, -MAX_WBITS, kMemoryLevel, Z_DEFAULT_STRATEGY);
  // A flush ends at a byte, so the blocks of another piece can follow.
  if (status == Z_OK) status = ::deflate(&stream, is_last ? Z_FINISH : Z_SYNC_FLUSH);
  ASSERT(status >= Z_OK && stream.avail_out > 0);
  ::deflateEnd(&stream);
  return {blocks.substr(0, stream.total_out), static_cast<std::uint32_t>(plain.size()),
          static_cast<std::uint32_t>(crc)};
}

void PackedText::pack_tail() {
  if (!tail_.empty()) packed_.push_back(pack(tail_, false));
  tail_.clear();
}

std::string& PackedText::tail() {
  if (tail_.size() >= kPackedPieceBytes) pack_tail();
  return tail_;
}

void PackedText::append(PackedText other) {
  if (!other.packed_.empty()) pack_tail();
  for (Piece& one : other.packed_) packed_.push_back(std::move(one));
  tail() += other.tail_;
}

std::string PackedText::piece(std::size_t index) const {
  if (index == packed_.size()) return tail_;
  std::string plain(packed_[index].plain_bytes, '\0');
  z_stream stream = zlib_stream_between(packed_[index].blocks, plain);
  if (inflateInit2(&stream, -MAX_WBITS) == Z_OK) ::inflate(&stream, Z_SYNC_FLUSH);
  ASSERT(stream.avail_out == 0);
  ::inflateEnd(&stream);
  return plain;
}

std::string PackedText::gzip_piece(std::size_t index) const {
  std::string bytes(index == 0 ? kGzipMemberHeader : std::string_view());
  if (index < packed_.size()) return bytes + packed_[index].blocks;
  const Piece last = pack(tail_, true);
  uLong crc = 0, size = 0;
  for (std::size_t at = 0; at <= index; ++at) {
    const Piece& one = at < index ? packed_[at] : last;
    crc = ::crc32_combine(crc, one.crc, one.plain_bytes);
    size += one.plain_bytes;
  }
  bytes += last.blocks;
  for (const uLong number : {crc, size})
    for (const int shift : {0, 8, 16, 24}) bytes += static_cast<char>(number >> shift);
  return bytes;
}

std::string PackedText::text() const {
  std::string all;
  for (std::size_t index = 0; index < piece_count(); ++index) all += piece(index);
  return all;
}

}  // namespace barnabas
