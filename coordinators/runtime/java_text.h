// Hashes and lengths of strings as in Java, over UTF-16. Clients and files depend on them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "common/random.h"

namespace barnabas::coordinators {

// Java's String.hashCode of UTF-8 text; malformed bytes count as U+FFFD.
std::int32_t java_hash(std::string_view utf8);
// Java's String.length: the number of UTF-16 code units.
std::size_t utf16_length(std::string_view utf8);
// Converts UTF-8 to UTF-16.
std::u16string utf16(std::string_view utf8);
// The partition of an internal topic that stores a key, such as the group in __consumer_offsets: |hash| mod
// `partitions`, where |INT_MIN| counts as 0.
std::int32_t coordinator_partition(std::string_view group_id, std::int32_t partitions);
// "xxxxxxxx-xxxx-4xxx-yxxx-xxxxxxxxxxxx", like Java's UUID.randomUUID().toString().
std::string random_uuid_text(Random& random);
// Trims the text and converts ASCII letters to lower case, for comparisons in filters.
std::string folded(std::string_view text);

}  // namespace barnabas::coordinators
