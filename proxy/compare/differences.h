// Compares the responses of two clusters field by field.
#pragma once

#include <string>
#include <vector>

#include "protocol/api_key.h"
#include "proxy/compare/identifiers.h"
#include "proxy/compare/value.h"

namespace barnabas::proxy::compare {

struct Difference {
  std::string path;  // "topics[orders].partitions[0].error_code"
  // Bytes and records are described by size and checksum.
  Value first;
  Value second;
  bool operator==(const Difference&) const = default;
};

// Compares two responses of the same API and version, and learns their identifiers. Items of arrays are
// matched by their names or numbers, whatever their order. Returns at most kMaxDifferences.
std::vector<Difference> find_differences(protocol::ApiKey api, const Field& first, const Field& second,
                                         Identifiers& identifiers);

constexpr std::size_t kMaxDifferences = 20;

}  // namespace barnabas::proxy::compare
