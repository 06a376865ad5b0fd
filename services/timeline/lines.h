// Folds the events of all brokers into the lines of a timeline.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/monitoring/client_events.h"

namespace barnabas::services::timeline {

// An event with all its repeats. Its topic, if it has one, is in `topic`.
struct Line : ClientEvent {
  std::map<std::int32_t, std::int64_t> offsets = {};  // by partition
  bool is_overtaken = false;                          // another line shows that this one is no problem
  bool skips_records = false;  // a member without a commit has begun at this end of a topic
  std::string remark = {};     // sentences from other lines, each after a space

  std::string_view group() const { return about() == About::kGroup ? subject : std::string_view(); }
  // Where the line stands: what a client repeats by routine at its first time, all else at its last.
  std::int64_t place_ms() const;
};
using Lines = std::vector<Line>;

// Sorted by place. A client's disconnection is a line only if it has no connection left.
Lines fold(std::vector<ClientEvent> events);

struct Selection {
  std::optional<std::string> client_id = {}, group = {}, topic = {};
};
// The lines of a group or topic come with what their clients have done around it. A fetch names no group.
void select(Lines& lines, const Selection& wanted);
// Keeps the latest lines, with up to half of the room for earlier ones that `matters` chooses.
void limit(Lines& lines, std::size_t most, const std::function<bool(const Line&)>& matters);

}  // namespace barnabas::services::timeline
