#include "services/doctor/fetch_groups.h"

#include <algorithm>
#include <map>
#include <set>
#include <tuple>
#include <vector>

namespace barnabas::services::doctor {
namespace {

using FetchConnection = std::pair<std::int32_t, std::string_view>;
// New members, and the first ranges of connections, of one client id and host in one partition.
using Arrivals = std::vector<const ClientEvent*>;

bool is_new_member(const ClientEvent* step) {
  return step->kind == ClientEvent::Kind::kNewMember;
}

std::int64_t arrival_ms(const ClientEvent* step) {
  return step->first_ms - (is_new_member(step) ? kClocksMs : 0);
}

// Whether all members are of one group, and each connection follows a member of its own.
bool is_unambiguous(std::span<const ClientEvent* const> arrivals) {
  std::int64_t unconnected = 0;
  return std::ranges::all_of(arrivals, [&](const ClientEvent* step) {
    unconnected += is_new_member(step) ? 1 : -1;
    return is_new_member(step) ? step->subject == arrivals.front()->subject : unconnected >= 0;
  });
}

// Arrivals compete with each other until there is a pause.
void add_connections(Arrivals& arrivals, std::map<FetchConnection, std::string>& groups) {
  std::ranges::stable_sort(arrivals, {}, arrival_ms);
  for (auto first = arrivals.begin(), last = first; first != arrivals.end(); first = last) {
    for (++last; last != arrivals.end() && arrival_ms(*last) - arrival_ms(last[-1]) < kOneStartMs;) ++last;
    if (!is_unambiguous({first, last})) continue;
    for (const ClientEvent* step : std::span(first, last))
      if (!is_new_member(step)) groups.emplace(connection_of(*step), (*first)->subject);
  }
}

}  // namespace

bool follows(const ClientEvent& range, const ClientEvent& member) {
  const std::int64_t delay_ms = arrival_ms(&range) - arrival_ms(&member);
  return (member.partitions & ClientEvent::bit_of(range.code)) != 0 && delay_ms >= 0 &&
         delay_ms < kOneStartMs;
}

void add_groups_to_fetches(std::span<ClientEvent> steps) {
  using View = std::string_view;
  std::map<std::tuple<View, View, View, std::int32_t>, Arrivals> arrivals;
  std::vector<ClientEvent*> ranges;
  for (ClientEvent& step : steps) {
    if (step.kind == ClientEvent::Kind::kFetchedRange) ranges.push_back(&step);
    if (!is_new_member(&step)) continue;
    for (std::int32_t index = 0; std::cmp_less(index, ClientEvent::kPartitionsWithRanges); ++index)
      if ((step.partitions & ClientEvent::bit_of(index)) != 0)
        arrivals[{step.client_id, step.host, step.topic, index}].push_back(&step);
  }
  std::ranges::stable_sort(ranges, {}, &ClientEvent::first_ms);
  std::set<std::tuple<FetchConnection, View, std::int32_t>> begun;
  for (const ClientEvent* range : ranges)
    if (begun.emplace(connection_of(*range), range->topic, range->code).second)
      arrivals[{range->client_id, range->host, range->topic, range->code}].push_back(range);
  std::map<FetchConnection, std::string> groups;
  for (auto& [place, own] : arrivals) add_connections(own, groups);
  for (ClientEvent* range : ranges) range->subject = groups[connection_of(*range)];
}

}  // namespace barnabas::services::doctor
