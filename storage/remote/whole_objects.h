// Reads and writes of the object store that fail unless all bytes are right.
#pragma once

#include <string>

#include "common/bytes.h"
#include "common/strings/text.h"
#include "storage/remote/object_store.h"

namespace barnabas::storage {

StoreResult<void> get_exactly(ObjectStore& store, const std::string& key, std::int64_t position,
                              std::span<std::uint8_t> into);

// Both read the object back, and compare checksums. Of an object above 2 MiB they read only the end, if the
// store verifies uploads.
StoreResult<void> put_verified(ObjectStore& store, const std::string& key, std::int64_t size,
                               ObjectSource source);
StoreResult<void> put_verified(ObjectStore& store, const std::string& key, ByteView content);

// For the types of manifest.h.
template <class Document>
StoreResult<Document> get_document(ObjectStore& store, const std::string& key) {
  for (const std::size_t most : {std::size_t{8} << 10, std::size_t{1} << 20}) {
    Buffer text(most);
    const auto got = store.get(key, 0, text);
    if (!got) return std::unexpected(got.error());
    if (*got == most) continue;
    auto parsed = Document::parse(as_text(text).substr(0, *got));
    if (!parsed) return corrupt(concat("Cannot use ", key, ": ", parsed.error()));
    return std::move(*parsed);
  }
  return corrupt(concat(key, " is larger than 1 MiB"));
}

}  // namespace barnabas::storage
