#include <snappy-c.h>
#include <zstd.h>

#include <algorithm>

#include "common/assert.h"
#include "records/compression.h"
#include "records/gzip_members.h"
#include "records/lz4_frame.h"
#include "records/snappy_framing.h"

namespace barnabas::records {
namespace {

using ReadResult = Result<std::size_t, DecompressError>;

class SnappyDecompressor final : public Decompressor {
 public:
  explicit SnappyDecompressor(ByteView in) : in_(in) {
    framed_ = in_.size() >= kXerialHeader.size() &&
              std::equal(in_.begin(), in_.begin() + kXerialMagicBytes, kXerialHeader.begin());
    if (framed_) in_ = in_.subspan(kXerialHeader.size());
  }

  ReadResult read(std::span<std::uint8_t> out) override {
    while (given_ == block_.size()) {
      // Java ignores trailing bytes that are too few for another block length.
      if (in_.empty() || (framed_ && in_.size() < kLengthBytes)) return 0;
      if (!next_block()) return unexpected(DecompressError::kCorrupt);
    }
    const std::size_t count = std::min(out.size(), block_.size() - given_);
    std::copy_n(block_.data() + given_, count, out.data());
    given_ += count;
    return count;
  }

 private:
  // Snappy's densest element expands 3 bytes to 64. A block that declares more is corrupt.
  static constexpr std::size_t kMaxExpansion = 22;
  static constexpr std::size_t kLengthBytes = 4;

  // Concatenated streams repeat the header. Like Java, check the version only in repeated headers, and only
  // the first four bytes of their magic, where a block length would be.
  bool skip_repeated_header() {
    if (in_.size() < kXerialHeader.size() ||
        !std::equal(in_.begin(), in_.begin() + kLengthBytes, kXerialHeader.begin()) ||
        load_be<std::int32_t>(in_.data() + kXerialMagicBytes) < 1) {
      return false;
    }
    in_ = in_.subspan(kXerialHeader.size());
    return true;
  }

  bool next_block() {
    ByteView block = in_;
    if (framed_) {
      const auto size = load_be<std::int32_t>(in_.data());
      if (size < 0) {
        block_.clear();
        given_ = 0;
        return skip_repeated_header();
      }
      if (static_cast<std::size_t>(size) > in_.size() - kLengthBytes) return false;
      block = in_.subspan(kLengthBytes, static_cast<std::size_t>(size));
    }
    in_ = ByteView(block.data() + block.size(), in_.data() + in_.size());
    std::size_t plain = 0;
    const char* from = reinterpret_cast<const char*>(block.data());
    if (snappy_uncompressed_length(from, block.size(), &plain) != SNAPPY_OK) return false;
    if (plain > kMaxExpansion * block.size()) return false;
    block_.resize(plain);
    given_ = 0;
    // The library needs a non-null pointer even for an empty block.
    char nothing = 0;
    char* const to = plain > 0 ? reinterpret_cast<char*>(block_.data()) : &nothing;
    return snappy_uncompress(from, block.size(), to, &plain) == SNAPPY_OK;
  }

  ByteView in_;
  bool framed_ = false;
  Buffer block_;
  std::size_t given_ = 0;
};

class ZstdDecompressor final : public Decompressor {
 public:
  explicit ZstdDecompressor(ByteView in) : in_{in.data(), in.size(), 0}, context_(std::move(spare())) {
    if (context_) {
      ASSERT(!ZSTD_isError(ZSTD_DCtx_reset(context_.get(), ZSTD_reset_session_only)));
      return;
    }
    context_.reset(ZSTD_createDCtx());
    ASSERT(context_ != nullptr);
    ASSERT(!ZSTD_isError(ZSTD_DCtx_setParameter(context_.get(), ZSTD_d_windowLogMax, kMaxWindowLog)));
  }
  ~ZstdDecompressor() override {
    if (ended_ && given_ <= kMaxSpareGivenBytes && ZSTD_sizeof_DCtx(context_.get()) <= kMaxSpareReservedBytes)
      spare() = std::move(context_);
  }
  ZstdDecompressor(const ZstdDecompressor&) = delete;
  ZstdDecompressor& operator=(const ZstdDecompressor&) = delete;

  ReadResult read(std::span<std::uint8_t> out) override {
    ZSTD_outBuffer to{out.data(), out.size(), 0};
    while (!ended_ && to.pos == 0) {
      const std::size_t taken = in_.pos;
      const std::size_t wants = ZSTD_decompressStream(context_.get(), &to, &in_);
      if (ZSTD_isError(wants)) return unexpected(DecompressError::kCorrupt);
      ended_ = wants == 0 && in_.pos == in_.size;
      if (!ended_ && to.pos == 0 && in_.pos == taken) return unexpected(DecompressError::kCorrupt);
    }
    given_ += to.pos;
    return to.pos;
  }

 private:
  // The largest window that the library writes (at level 22) and that Java clients accept. The library
  // reserves the window that a frame declares, but touches only the pages it fills.
  static constexpr int kMaxWindowLog = 27;
  // A new context costs as much as decompressing a small batch, so each thread keeps one that has filled
  // little memory.
  static constexpr std::size_t kMaxSpareGivenBytes = 128 << 10;
  static constexpr std::size_t kMaxSpareReservedBytes = 16 << 20;

  using Context = std::unique_ptr<ZSTD_DCtx, decltype(&ZSTD_freeDCtx)>;
  static Context& spare() {
    thread_local Context context(nullptr, ZSTD_freeDCtx);
    return context;
  }

  ZSTD_inBuffer in_;
  Context context_;
  std::size_t given_ = 0;
  bool ended_ = false;
};

}  // namespace

std::unique_ptr<Decompressor> make_decompressor(Codec codec, ByteView compressed) {
  switch (codec) {
    case Codec::kNone:
      return nullptr;
    case Codec::kGzip:
      return std::make_unique<GzipDecompressor>(compressed);
    case Codec::kSnappy:
      return std::make_unique<SnappyDecompressor>(compressed);
    case Codec::kLz4:
      return std::make_unique<Lz4FrameDecompressor>(compressed);
    case Codec::kZstd:
      return std::make_unique<ZstdDecompressor>(compressed);
  }
  return nullptr;
}

}  // namespace barnabas::records
