// A hash map with string keys and lookup by std::string_view.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <unordered_map>

namespace barnabas {

// With std::hash<std::string>, libstdc++ searches maps of up to 20 entries linearly instead of hashing, with
// a cache miss for each entry. Not noexcept, so that libstdc++ caches the hashes in the entries.
struct TextHash {
  using is_transparent = void;
  std::size_t operator()(std::string_view text) const { return std::hash<std::string_view>()(text); }
};

template <class Value>
using TextMap = std::unordered_map<std::string, Value, TextHash, std::equal_to<>>;

}  // namespace barnabas
