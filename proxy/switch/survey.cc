#include "proxy/switch/survey.h"

#include <algorithm>
#include <map>

#include "common/text.h"
#include "proxy/cluster_security.h"
#include "proxy/filters/rule_text.h"
#include "proxy/switch/surveyed_cluster.h"

namespace barnabas::proxy {
namespace {

// The copy may also have duplicates, and the records of aborted transactions.
constexpr std::int64_t kComparedRecords = 100, kSearchedRecords = 500;
// MirrorMaker does not copy these under their own names.
constexpr std::string_view kNeverMirrored[] = {"__*", "mm2-*.internal", "*.checkpoints.internal",
                                               "heartbeats"};

bool has_members(const client::GroupListing& group) {
  return group.state != "Empty" && group.state != "Dead";
}

// Whether a client of the virtual cluster can use this topic or group of the upstream.
bool is_within_tenants(const FilterSettings& filters, std::string_view name) {
  const auto covers = [name](const TenantRule& rule) {
    return name.starts_with(rule.prefix.substr(0, rule.prefix.find('{')));
  };
  const bool has_default = filters.tenants.empty() || !filters.prefix.empty();
  return (has_default && name.starts_with(filters.prefix)) || std::ranges::any_of(filters.tenants, covers);
}

class Surveyor {
 public:
  Surveyor(const ClusterSettings& running, SurveyedCluster& source, SurveyedCluster& target, Survey& survey)
      : running_(running), source_(source), target_(target), survey_(survey) {}

  void run(CommitCopy copy) {
    if (!check(source_.read_logs([this](const std::string& name) { return is_wanted(name); }),
               "the current cluster"))
      return;
    const auto in_source = [this](const std::string& name) {
      return std::ranges::binary_search(source_.topics, name, {}, &client::Topic::name);
    };
    if (!check(target_.read_logs(in_source), "the target")) return;
    for (const auto& [partition, error] : source_.unreadable)
      survey_.object(concat("Cannot read ", partition, ": ", error, "."));
    for (const client::Topic& topic : source_.topics) compare_topic(topic);
    const auto groups = source_.groups(), of_target = target_.groups();
    if (!check(groups, "the groups") || !check(of_target, "the target's groups")) return;
    for (const client::GroupListing& group : *groups) {
      const auto twin = std::ranges::lower_bound(*of_target, group.id, {}, &client::GroupListing::id);
      const bool is_there = twin != of_target->end() && twin->id == group.id && has_members(*twin);
      if (is_within_tenants(running_.filters, group.id)) compare_group(group, is_there ? &*twin : nullptr);
    }
    survey_.is_complete = true;
    if (copy == CommitCopy::kNever || (copy == CommitCopy::kWithoutObstacles && survey_.obstacle_count > 0))
      return;
    for (const auto& [group, offsets] : commits_) {
      if (const auto done = target_.commit(group, offsets); !done)
        survey_.object(
            concat("Cannot write the commits of group ", group.id, " to the target: ", done.error(), "."));
    }
  }

 private:
  struct Match {
    std::int64_t shift = 0;  // from the target's offsets to the source's own
    bool is_ready = false;
    std::map<std::int64_t, std::int64_t> places = {};  // of match_tail()
  };

  template <class T>
  bool check(const Result<T, client::Error>& outcome, std::string_view what) {
    if (!outcome) survey_.object(concat("Cannot read ", what, ": ", outcome.error(), "."));
    return outcome.has_value();
  }

  bool is_wanted(const std::string& topic) {
    if (!is_within_tenants(running_.filters, topic)) return false;
    const auto covers = [&topic](std::string_view pattern) { return matches(pattern, topic); };
    if (std::ranges::none_of(kNeverMirrored, covers) &&
        std::ranges::none_of(running_.unmirrored_topics, covers))
      return true;
    survey_.ignored_topics.push_back(topic);
    return false;
  }

  // How clients see this topic of the source.
  MovedTopic shown(const client::Topic& topic) const {
    if (const auto& earlier = running_.course.translation) {
      const auto found = std::ranges::lower_bound(earlier->topics, topic.name, {}, &MovedTopic::name);
      if (found != earlier->topics.end() && found->name == topic.name &&
          (found->id == topic.id || found->id.is_zero()))
        return *found;
    }
    return {topic.name, topic.id, topic.id};
  }

  void compare_topic(const client::Topic& topic) {
    survey_.partitions += topic.partitions.size();
    const auto copy = std::ranges::lower_bound(target_.topics, topic.name, {}, &client::Topic::name);
    if (copy == target_.topics.end() || copy->name != topic.name)
      return survey_.object(concat("The target has no topic ", topic.name, "."));
    MovedTopic& moved = survey_.translation.topics.emplace_back(shown(topic));
    moved.id = copy->id;
    if (moved.shown_id.is_zero()) moved.shown_id = moved.id;
    moved.partitions.resize(topic.partitions.size());
    TopicPartition partition{topic.name, -1};
    for (PartitionShift& place : moved.partitions) {
      ++partition.partition;
      const PartitionShift earlier = std::exchange(place, {});
      const std::int64_t earlier_shift = earlier.shift;
      const auto log = target_.logs.find(partition);
      if (log == target_.logs.end())
        survey_.object(concat(partition, " is missing or cannot be read in the target."));
      if (log == target_.logs.end() || !source_.logs.contains(partition)) continue;
      Match& match = matches_[partition] = compare_partition(partition);
      match.shift =
          std::max(match.shift, -log->second.first - earlier_shift);  // no record gets a negative offset
      place = {earlier_shift + match.shift, log->second.first, log->second.end};
      place.source_first = earlier.lowest_position(source_.logs.at(partition).first);
      if (match.is_ready) ++survey_.partitions_ready;
    }
  }

  Match compare_partition(const TopicPartition& partition) {
    const SurveyedCluster::Log &from = source_.logs.at(partition), &to = target_.logs.at(partition);
    Match match{from.end - to.end};
    const auto refuse = [&](std::string_view why) {
      survey_.object(concat(partition, why));
      return match;
    };
    if (from.stable < from.end) return refuse(" has an open transaction.");
    if (from.appended > from.end) return refuse(" has records that are new or not replicated yet.");
    if (to.stable < to.end) return refuse(" has an open transaction in the target.");
    const auto originals = source_.read_tail(partition, kComparedRecords);
    if (!check(originals, partition.to_string())) return match;
    for (const std::int64_t count : {std::ssize(*originals), kSearchedRecords}) {
      const auto copies = target_.read_tail(partition, count);
      if (!check(copies, concat(partition, " in the target"))) return match;
      auto places = match_tail(*originals, *copies);
      if (!places) continue;
      for (const auto& [original, copy] : *places) match.shift = std::max(match.shift, original - copy);
      return {match.shift, true, std::move(*places)};
    }
    return refuse(" lags: its last records are not at the end of the target.");
  }

  // The offset in the target of the first record that the group has not committed.
  std::int64_t place_of(const client::GroupListing& group, const TopicPartition& partition,
                        std::int64_t offset) {
    const Match& match = matches_.at(partition);
    const SurveyedCluster::Log& log = target_.logs.at(partition);
    const std::int64_t estimate =
        std::max(log.first, std::min(offset, source_.logs.at(partition).end) - match.shift);
    if (!match.is_ready) return estimate;
    if (match.places.empty()) return log.end;
    const auto next = match.places.lower_bound(offset);
    if (next == match.places.end()) return match.places.rbegin()->second + 1;
    if (offset >= match.places.begin()->first) return next->second;
    const auto unread = source_.read_marks(partition, offset, INT64_MAX, 1);
    if (!check(unread, partition.to_string()) || unread->empty()) return estimate;
    const auto copy = target_.find_copy(partition, unread->front());
    if (!check(copy, concat(partition, " in the target"))) return estimate;
    if (*copy < 0) {
      survey_.object(concat("The target lacks the next record of group ", group.id, " in ", partition, "."));
      return estimate;
    }
    if (*copy < estimate && has_members(group))
      survey_.object(concat("Group ", group.id, " must catch up in ", partition,
                            ", where the target has extra records."));
    return *copy;
  }

  // A member that joins again may begin a partition without a commit at its end, behind the released writes.
  // Only in an empty partition is its position known.
  void cover_uncommitted(const client::GroupListing& group, client::CommittedOffsets& moved) {
    const auto assigned = source_.assigned_to(group);
    if (!check(assigned, concat("group ", group.id))) return;
    bool has_warned = survey_.warnings.size() == Survey::kListedMax;
    for (const TopicPartition& partition : *assigned) {
      const auto match = matches_.find(partition);
      if (match == matches_.end() || moved.contains(partition)) continue;
      if (match->second.is_ready && match->second.places.empty()) {
        moved[partition].offset = target_.logs.at(partition).end;
      } else if (!std::exchange(has_warned, true)) {
        survey_.warnings.push_back(concat("Group ", group.id, " has no commit in ", partition,
                                          ". Release the writes only when it is stable in the target."));
      }
    }
  }

  // `twin` is the group in the target, if it has members: only they can commit there.
  void compare_group(const client::GroupListing& group, const client::GroupListing* twin) {
    const std::size_t obstacles_before = survey_.obstacle_count;
    const auto commits = source_.commits_of(group);
    const auto present = twin != nullptr ? target_.commits_of(*twin) : client::CommittedOffsets();
    ++survey_.groups;
    if (!check(commits, concat("group ", group.id)) ||
        !check(present, concat("group ", group.id, " in the target")))
      return;
    client::CommittedOffsets moved;
    bool is_ready = true, is_behind = false;
    for (const auto& [partition, committed] : *commits) {
      if (committed.offset < 0 || !source_.logs.contains(partition)) continue;
      is_ready &= matches_.contains(partition) && matches_.at(partition).is_ready;
      if (!matches_.contains(partition)) continue;
      const std::int64_t offset = place_of(group, partition, committed.offset);
      moved[partition] = {offset, -1, committed.metadata};
      is_behind |= !present->contains(partition) || present->at(partition).offset < offset;
    }
    if (has_members(group)) cover_uncommitted(group, moved);
    if (twin != nullptr && is_behind)
      survey_.object(
          concat("Group ", group.id, " has members in the target, so its commits cannot be copied."));
    if (twin == nullptr && !moved.empty()) commits_.emplace_back(group, std::move(moved));
    if (is_ready && survey_.obstacle_count == obstacles_before) ++survey_.groups_ready;
  }

  const ClusterSettings& running_;
  SurveyedCluster &source_, &target_;
  Survey& survey_;
  std::map<TopicPartition, Match> matches_;
  std::vector<std::pair<client::GroupListing, client::CommittedOffsets>> commits_;
};

}  // namespace

Survey survey_target(network::IoThreads& threads, const ClusterSettings& running, const SwitchTarget& target,
                     CommitCopy copy) {
  Survey survey;
  survey.translation.generation = running.course.generation() + 1;
  if (const WriteGate& gate = *running.course.gate; !gate.is_held())
    survey.object(gate.is_closed() ? "Some writes have no answer yet." : "Writes are not held.");
  const auto here = read_upstream_security(running),
             there = read_upstream_security(leading_to(running, target));
  if (!here || !there) {
    survey.object(here ? there.error() : here.error());
    return survey;
  }
  const std::string id = "barnabas-proxy-switch";
  SurveyedCluster from(threads,
                       {.bootstrap_servers = running.bootstrap_servers, .client_id = id, .security = *here});
  SurveyedCluster to(threads, {.bootstrap_servers = target.servers, .client_id = id, .security = *there});
  Surveyor(running, from, to, survey).run(copy);
  return survey;
}

}  // namespace barnabas::proxy
