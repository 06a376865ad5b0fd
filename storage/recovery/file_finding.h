// Something that is wrong with the files of a node, as a start logs it and `storage check` prints it.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace barnabas::storage {

struct FileFinding {
  enum class Kind : std::uint8_t {
    kLostRecords,  // this replica lacks records that it had synced
    kRebuilt,      // the node replaces the file, and no record is lost
    kUnusable,     // the operator must act
    kTornEnd,      // of unsynced data after a crash, which is no damage
  };
  Kind kind = Kind::kLostRecords;
  std::string path;
  std::string problem;            // without a period
  std::string_view outcome;       // a literal: sentences about what the node will do
  std::int64_t from = 0, to = 0;  // as in Damage
};
using FileFindings = std::vector<FileFinding>;

inline constexpr std::string_view kOutcomeOfRebuild = "A start rebuilds the file.";

}  // namespace barnabas::storage
