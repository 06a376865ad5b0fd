#include "storage/remote/whole_objects.h"

#include <algorithm>

#include "common/hashing/crc32c.h"

namespace barnabas::storage {

StoreResult<void> get_exactly(ObjectStore& store, const std::string& key, std::int64_t position,
                              std::span<std::uint8_t> into) {
  if (into.empty()) return {};
  const auto got = store.get(key, position, into);
  if (!got) return std::unexpected(got.error());
  if (*got < into.size()) return corrupt(concat(key, " is too short"));
  return {};
}

StoreResult<void> put_verified(ObjectStore& store, const std::string& key, std::int64_t size,
                               ObjectSource source) {
  constexpr std::int64_t kVerifiedAtOnce = 2 << 20, kEndBytes = 4096;
  if (auto done = store.put(key, size, source); !done) return done;
  // The end shows that the object exists, is complete, and may be read with these keys.
  const std::int64_t first = size > kVerifiedAtOnce && store.verifies_uploads() ? size - kEndBytes : 0;
  Buffer buffer;
  for (std::int64_t position = first; position < size; position += kVerifiedAtOnce) {
    buffer.resize(static_cast<std::size_t>(std::min(kVerifiedAtOnce, size - position)));
    if (auto done = get_exactly(store, key, position, buffer); !done) return done;
    const std::uint32_t stored = crc32c(buffer);
    if (auto done = source(position, buffer); !done) return done;
    if (stored != crc32c(buffer))
      return corrupt(concat("The store returns other bytes for ", key, " than it was given"));
  }
  return {};
}

StoreResult<void> put_verified(ObjectStore& store, const std::string& key, ByteView content) {
  return put_verified(
      store, key, std::ssize(content), [content](std::int64_t position, std::span<std::uint8_t> into) {
        std::ranges::copy(content.subspan(static_cast<std::size_t>(position), into.size()), into.begin());
        return StoreResult<void>();
      });
}

}  // namespace barnabas::storage
