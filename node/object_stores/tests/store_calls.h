// Calls of an object store with their outcome as text.
#pragma once

#include <algorithm>
#include <memory>
#include <set>
#include <string>

#include "common/strings/joined.h"
#include "storage/remote/object_store.h"

namespace barnabas::node {

struct StoreCalls {
  static std::string shown(const storage::StoreError& error) {
    using enum storage::StoreError::Kind;
    return concat(error.kind == kMissing   ? "missing"
                  : error.kind == kCorrupt ? "corrupt"
                                           : "unavailable",
                  ": ", error.message);
  }
  std::string put(const std::string& key, const std::string& bytes) const {
    const auto done = store->put(key, std::ssize(bytes), [&](std::int64_t at, std::span<std::uint8_t> into) {
      std::copy_n(bytes.begin() + at, into.size(), into.begin());
      return storage::StoreResult<void>();
    });
    return done ? "ok" : shown(done.error());
  }
  std::string put_unreadable(const std::string& key) const {
    const auto done =
        store->put(key, 5, [](std::int64_t, std::span<std::uint8_t>) -> storage::StoreResult<void> {
          return unexpected(storage::StoreError{storage::StoreError::Kind::kCorrupt, "the source"});
        });
    return done ? "ok" : shown(done.error());
  }
  std::string get(const std::string& key, std::int64_t position = 0, std::size_t size = 100) const {
    std::string bytes(size, 0);
    const auto got = store->get(key, position, {reinterpret_cast<std::uint8_t*>(bytes.data()), size});
    return got ? bytes.substr(0, *got) : shown(got.error());
  }
  std::string remove(const std::string& key) const {
    const auto done = store->remove(key);
    return done ? "ok" : shown(done.error());
  }
  std::string list(const std::string& folder = "") const {
    std::multiset<std::string> keys;
    const auto done = store->list(folder, [&](const std::string& key) { keys.insert(key); });
    return done ? joined(keys) : shown(done.error());
  }

  std::unique_ptr<storage::ObjectStore> store;
};

}  // namespace barnabas::node
