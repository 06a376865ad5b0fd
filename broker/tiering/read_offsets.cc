#include "broker/tiering/read_offsets.h"

#include <algorithm>

#include "broker/tiering/leader_questions.h"
#include "client/admin/cluster.h"
#include "client/admin/groups.h"
#include "client/admin/offsets_of_groups.h"
#include "coordinators/internal_topics.h"

namespace barnabas::broker {
namespace {

// More than a partition gets in the time that a backup can lose.
constexpr std::int64_t kMostSkippedOffsets = 1'000'000'000;
constexpr std::int64_t kSurveyLifeMs = 1000;

bool has_all_coordinators(const controller::MetadataImage& image) {
  const auto topic = image.topic(kGroupMetadataTopic);
  for (std::int32_t i = 0; topic && topic->partition(i) != nullptr; ++i)
    if (!topic->partition(i)->has_leader()) return false;
  return true;
}

}  // namespace

bool ReadOffsets::ask(const client::Requester& requester, Survey& survey) const {
  const auto brokers = requester.call(client::find_brokers());
  if (!brokers) return false;
  const auto groups = requester.call(client::list_groups(brokers->nodes));
  if (!groups) return false;
  client::GroupsByCoordinator committing;
  for (const client::GroupListing& group : *groups) {
    if (group.protocol != "share") {
      committing[group.coordinator].push_back(group.id);
      continue;
    }
    const auto found =
        requester.call(client::describe_share_offsets(client::node(group.coordinator), {group.id}));
    if (!found || !found->contains(group.id) || !found->at(group.id)) return false;
    for (const client::ShareOffset& one : *found->at(group.id)) survey.shared.insert(one.partition);
  }
  client::OffsetsByGroup all = client::offsets_of_groups(requester, committing);
  for (const auto& [coordinator, ids] : committing)
    for (const std::string& id : ids) {
      if (!all.contains(id))
        all.merge(
            requester.call(client::fetch_offsets_of(coordinator, {id})).value_or(client::OffsetsByGroup()));
      if (!all.contains(id)) return false;
      for (const auto& [partition, commit] : all.at(id))
        survey.highest[partition] = std::max(survey.highest[partition], commit.offset);
    }
  return true;
}

std::int64_t ReadOffsets::next_offset(const TopicPartition& partition, std::int64_t end) {
  const MutexLock lock(mutex_);
  if (const Clock& clock = shared_.environment.clock; clock.monotonic_ms() >= valid_until_ms_) {
    const auto image = shared_.metadata.get();
    survey_ = {};
    bool has_answers = image->topic(kGroupMetadataTopic) == nullptr;
    for (client::Requester requester(sender_, kQuestionTime); !has_answers;)
      if (has_answers = ask(requester, survey_); !has_answers && !(is_running_ && requester.pause())) break;
    survey_.is_complete = has_answers && has_all_coordinators(*image);
    valid_until_ms_ = clock.monotonic_ms() + kSurveyLifeMs;
  }
  const std::int64_t most = end + kMostSkippedOffsets;
  // A log without records in the store is mostly one that never had any.
  if (end > 0 && (!survey_.is_complete || survey_.shared.contains(partition))) return most;
  const auto read = survey_.highest.find(partition);
  return read == survey_.highest.end() ? end : std::clamp(read->second, end, most);
}

}  // namespace barnabas::broker
