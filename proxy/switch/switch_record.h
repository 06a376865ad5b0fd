// The state of a virtual cluster as its instances share it, and what one of them concludes from it.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "proxy/switch/switch_state.h"

namespace barnabas::proxy {

// MirrorMaker and the check leave out names that begin like this.
inline constexpr std::string_view kSwitchTopic = "__barnabas-proxy-switches";

struct SwitchRecord {
  std::string log = {};       // the ids of the cluster and topic that it was written to
  std::int64_t revision = 0;  // one more than that of the record that its writer has seen
  bool is_here = true;        // the cluster with this record is the upstream
  bool is_held = false;
  bool pauses_reads = false;
  bool is_sealed = false;  // no instance gets a lease
  std::shared_ptr<const Translation> translation = {};
  std::vector<Address> servers = {};        // of the upstream
  std::vector<Address> family = {};         // of all targets that the virtual cluster has had
  std::vector<std::string> relatives = {};  // as `log`, of its other targets

  std::int32_t generation() const { return translation ? translation->generation : 0; }
  // A mirror's copy does not count, nor does the second of two changes of the same record.
  bool replaces(const std::optional<SwitchRecord>& last, std::string_view in_log) const {
    return log == in_log && (!last || revision > last->revision);
  }
};

enum class RecordStanding : std::uint8_t {
  kBehind,  // or missing
  kAgrees,
  kAhead,
  kContradicts,  // it names another upstream after as many switches
  kForeign       // of another virtual cluster with the same name
};

inline RecordStanding standing_of(const std::optional<SwitchRecord>& record, const SwitchState& own,
                                  bool is_from_upstream) {
  using enum RecordStanding;
  if (!record) return kBehind;
  if (!is_from_upstream && std::ranges::find_first_of(record->family, own.servers) == record->family.end())
    return kForeign;
  if (record->generation() != own.generation())
    return record->generation() < own.generation() ? kBehind : kAhead;
  return record->is_here == is_from_upstream || own.generation() == 0 ? kAgrees : kContradicts;
}

}  // namespace barnabas::proxy
