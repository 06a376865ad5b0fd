#include "storage/backup/backup_codec.h"

#include <zlib.h>

#include <new>

#include "common/hashing/crc32c.h"

namespace barnabas::storage::backup_codec {
namespace {

constexpr std::int16_t kPlainVersion = 1, kCompressedVersion = 2;
constexpr std::size_t kDocumentHeadBytes = 6, kDocumentCrcBytes = 4;

}  // namespace

Buffer seal(ByteView fields) {
  Buffer out = fields_of(std::pair(kCompressedVersion, static_cast<std::uint32_t>(fields.size())));
  uLongf size = ::compressBound(fields.size());
  out.resize(kDocumentHeadBytes + size);
  if (::compress2(&out[kDocumentHeadBytes], &size, fields.data(), fields.size(), Z_DEFAULT_COMPRESSION) !=
      Z_OK)
    throw std::bad_alloc();
  out.resize(kDocumentHeadBytes + size);
  put(out, crc32c(out));
  return out;
}

StoreResult<Buffer> unseal(ByteView document, const std::string& name) {
  if (document.size() < kDocumentHeadBytes + kDocumentCrcBytes) return corrupt(name + " is too short");
  const ByteView content = document.first(document.size() - kDocumentCrcBytes);
  if (load_be<std::uint32_t>(document.last(kDocumentCrcBytes).data()) != crc32c(content))
    return corrupt(name + " has a wrong checksum");
  const auto version = load_be<std::int16_t>(content.data());
  if (version == kPlainVersion) return Buffer(content.begin() + 2, content.end());
  if (version != kCompressedVersion) return unavailable(name + " was written by a later version of Barnabas");
  uLongf size = load_be<std::uint32_t>(&content[2]);
  if (size > kMaxDocumentBytes) return corrupt(name + " is larger than 256 MiB");
  Buffer fields(size);
  const ByteView packed = content.subspan(kDocumentHeadBytes);
  if (::uncompress(fields.data(), &size, packed.data(), packed.size()) != Z_OK || size != fields.size())
    return corrupt(name + " cannot be decompressed");
  return fields;
}

StoreResult<Buffer> get_whole(ObjectStore& store, const std::string& key) {
  for (std::size_t most = 64 << 10; most <= kMaxDocumentBytes; most *= 8) {
    Buffer bytes(most);
    const auto got = store.get(key, 0, bytes);
    if (!got) return std::unexpected(got.error());
    bytes.resize(*got);
    if (*got < most) return bytes;
  }
  return corrupt(key + " is larger than 256 MiB");
}

StoreResult<Buffer> get_fields(ObjectStore& store, const std::string& key) {
  const auto bytes = get_whole(store, key);
  return bytes ? unseal(*bytes, key) : bytes;
}

StoreResult<void> put_fields(ObjectStore& store, const std::string& key, ByteView fields) {
  if (fields.size() >= kMaxDocumentBytes) return unavailable(key + " would be larger than 256 MiB");
  return put_verified(store, key, seal(fields));
}

}  // namespace barnabas::storage::backup_codec
