#include "services/timeline/relations.h"

#include <algorithm>
#include <set>

#include "common/strings/text.h"
#include "services/doctor/wording.h"

namespace barnabas::services::timeline {
namespace {

// The clocks of brokers are compared by ages.
constexpr std::int64_t kSameTimeMs = 200;
// A client that has deleted a topic may ask for so long whether it is gone.
constexpr std::int64_t kDeletionWaitMs = 3000;

constexpr std::string_view kLatestOffset = "the latest offset";

// What a client has done in a group. Times are those of the last event, or 0.
struct Membership {
  std::set<std::string> topics;  // whose commits it has asked for
  std::int64_t unassigned = 0;   // connections whose last assignment is empty
  std::int64_t joined_ms = 0, left_ms = 0;
  bool has_committed = false;
};

struct Story {
  std::int64_t connections = 0;  // that are open
  std::int64_t active_ms = 0, left_ms = 0;
  bool administers = false, has_found_topic = false;
  std::map<std::string, std::int64_t> read_ms;               // by topic
  std::set<std::pair<std::string, std::int32_t>> explained;  // refused records, by topic and error
  std::set<std::string> deleted_topics;
  std::set<std::string> uncommitted_topics,
      rewound_topics;  // it found no commit; it asked for an earlier offset
  std::map<std::string, Membership> groups;
};

void add_line(Story& story, const Line& line) {
  using enum ClientEvent::Kind;
  const auto raise = [&line](std::int64_t& time_ms) { time_ms = std::max(time_ms, line.time_ms); };
  if (line.is_step()) raise(story.active_ms);
  if (line.kind == kConnected) story.connections += line.count;
  if (line.kind == kDisconnected) story.connections -= line.count;
  if (line.kind == kRead) raise(story.read_ms[line.topic]);
  if (line.kind == kRefusedRecords) story.explained.emplace(line.topic, line.code);
  story.administers |= line.kind == kChangedTopic;
  if (line.kind == kChangedTopic && line.detail == "DeleteTopics") story.deleted_topics.insert(line.topic);
  if (line.kind == kFoundNoCommit) story.uncommitted_topics.insert(line.topic);
  if (line.kind == kFoundOffset && line.detail != kLatestOffset) story.rewound_topics.insert(line.topic);
  story.has_found_topic |= line.kind == kFoundTopic;
  if (line.group().empty()) return;
  Membership& member = story.groups[line.subject];
  if (line.kind == kAssigned && line.topic.empty())
    member.unassigned += line.code == 0 ? line.count : -line.count;
  if (line.kind == kFoundNoCommit || line.kind == kFoundCommit) member.topics.insert(line.topic);
  if (line.kind == kSubscribed) raise(member.joined_ms);
  if (line.kind == kLeft) raise(story.left_ms);
  if (line.kind == kLeft) raise(member.left_ms);
  member.has_committed |= line.kind == kCommitted;
}

// Programs that only measure a lag ask for the same, but join no group.
bool skips_records(const Line& line, const Story& story) {
  return line.kind == ClientEvent::Kind::kFoundOffset && line.detail == kLatestOffset &&
         story.uncommitted_topics.contains(line.topic) && !story.rewound_topics.contains(line.topic) &&
         std::ranges::any_of(story.groups, [](const auto& one) { return one.second.joined_ms > 0; }) &&
         std::ranges::any_of(line.offsets, [](const auto& one) { return one.second > 0; });
}

std::string departure_remark(const Line& line, Story& story, bool has_commits) {
  std::int64_t read_ms = 0;
  for (const std::string& topic : story.groups[line.subject].topics)
    read_ms = std::max(read_ms, story.read_ms[topic]);
  if (read_ms == 0) return {};
  std::string remark = has_commits ? "" : " It fetched records, and the timeline has no commit for them.";
  // Most clients give no reason when they leave for that limit.
  const std::int64_t idle_ms = line.time_ms - read_ms;
  if (line.code == 0 && line.number > 0 && idle_ms > line.number - kSameTimeMs &&
      idle_ms < line.number + 5000)
    remark += concat(" It left ", doctor::duration_text(idle_ms),
                     " after its last records, and its max.poll.interval.ms is ", line.number, ".");
  return remark;
}

bool is_superfluous(const Line& line, Story& story) {
  using enum ClientEvent::Kind;
  constexpr std::int64_t kUsualJoinMs = 5000;
  const Membership& member = story.groups[line.subject];
  if (line.kind == kJoined)
    return member.joined_ms > line.time_ms - kSameTimeMs && member.joined_ms < line.time_ms + kUsualJoinMs;
  if (line.kind == kAssigned) return line.code == 1;
  // A coordinator also knows the reason.
  if (line.kind == kSignedOff) return member.left_ms > line.time_ms - 10 * kSameTimeMs;
  if (line.kind == kRefused) return story.explained.contains({line.topic, line.code});
  return line.kind == kDisconnected &&
         (story.connections > 0 || story.active_ms > line.time_ms + kSameTimeMs);
}

}  // namespace

void relate(Lines& lines) {
  using enum ClientEvent::Kind;
  std::map<std::pair<std::string, std::string>, Story> stories;
  std::set<std::string> assigning, committing;  // groups; a transaction commits under another client id
  for (const Line& line : lines) {
    add_line(stories[{line.client_id, line.host}], line);
    if (line.kind == kAssigned && !line.topic.empty()) assigning.insert(line.subject);
    if (line.kind == kCommitted && !line.detail.empty()) committing.insert(line.subject);
  }
  for (Line& line : lines) {
    Story& story = stories[{line.client_id, line.host}];
    const Membership& member = story.groups[line.subject];
    line.is_overtaken = line.kind == kAssigned ? member.unassigned <= 0
                                               : story.deleted_topics.contains(line.topic) &&
                                                     line.time_ms - line.first_ms < kDeletionWaitMs;
    line.skips_records = skips_records(line, story);
    if (line.kind == kAssigned && line.topic.empty() && !line.is_overtaken &&
        assigning.contains(line.subject))
      line.remark = " A group gives each partition to one member.";
    if (line.kind == kJoined && std::max(member.joined_ms, member.left_ms) < line.time_ms)
      line.remark = " A group answers when its other members have joined again or timed out.";
    if (line.kind == kLeft || line.kind == kSignedOff)
      line.remark = departure_remark(line, story, member.has_committed || committing.contains(line.subject));
    // The last fetch was waiting while its client left.
    if (line.kind == kReadNothing && line.time_ms >= story.left_ms && line.time_ms < story.left_ms + 1000) {
      line.time_ms = story.left_ms - 1;
      line.first_ms = std::min(line.first_ms, line.time_ms);
    }
    if (line.kind == kDisconnected && story.administers && !story.has_found_topic) line.code = 1;
  }
  std::erase_if(lines,
                [&](const Line& line) { return is_superfluous(line, stories[{line.client_id, line.host}]); });
}

}  // namespace barnabas::services::timeline
