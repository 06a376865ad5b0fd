#include "broker/tiering/read_offsets.h"

#include <algorithm>

#include "broker/tiering/leader_questions.h"
#include "client/admin/cluster.h"
#include "client/admin/groups.h"
#include "client/admin/offsets_of_groups.h"
#include "common/logging.h"
#include "coordinators/internal_topics.h"

namespace barnabas::broker {
namespace {

const Logger read_offsets_logger("broker.Backup");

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

Result<void, client::Error> ReadOffsets::ask(const client::Requester& requester, Survey& survey) const {
  const auto brokers = requester.call(client::find_brokers());
  if (!brokers) return unexpected(brokers.error());
  const auto groups = requester.call(client::list_groups(brokers->nodes));
  if (!groups) return unexpected(groups.error());
  client::GroupsByCoordinator committing;
  for (const client::GroupListing& group : *groups) {
    if (group.protocol != "share") {
      committing[group.coordinator].push_back(group.id);
      continue;
    }
    const auto found =
        requester.call(client::describe_share_offsets(client::node(group.coordinator), {group.id}));
    if (!found) return unexpected(found.error());
    for (const auto& [id, offsets] : *found) {
      if (!offsets && offsets.error().code != protocol::ErrorCode::kGroupIdNotFound)
        return unexpected(offsets.error());
      for (const client::ShareOffset& one : offsets.value_or(std::vector<client::ShareOffset>()))
        survey.shared.insert(one.partition);
    }
  }
  client::OffsetsByGroup all = client::offsets_of_groups(requester, committing);
  for (const auto& [coordinator, ids] : committing)
    for (const std::string& id : ids) {
      const auto commits = all.contains(id) ? std::move(all.at(id))
                                            : requester.call(client::fetch_offsets(client::Coordinator{id}));
      if (!commits) return unexpected(commits.error());
      for (const auto& [partition, commit] : *commits)
        survey.highest[partition] = std::max(survey.highest[partition], commit.offset);
    }
  return {};
}

ReadOffsets::Survey ReadOffsets::take_survey(bool is_patient) const {
  Survey survey;
  survey.is_patient = is_patient;
  client::Requester requester(sender_, kQuestionTime);
  do {
    const auto image = shared_.metadata.get();
    if (image->topic(kGroupMetadataTopic) == nullptr) break;
    survey.outcome = ask(requester, survey);
    if (survey.outcome && is_patient && !has_all_coordinators(*image))
      survey.outcome = client::refusal(protocol::ErrorCode::kCoordinatorNotAvailable);
  } while (!survey.outcome && survey.outcome.error().may_pass() && is_running_ && requester.pause());
  return survey;
}

std::int64_t ReadOffsets::next_offset(const TopicPartition& partition, std::int64_t end,
                                      bool is_loss_certain) {
  const MutexLock lock(mutex_);
  if (const Clock& clock = shared_.environment.clock;
      clock.monotonic_ms() >= valid_until_ms_ || (is_loss_certain && !survey_.is_patient)) {
    survey_ = take_survey(is_loss_certain);
    valid_until_ms_ = clock.monotonic_ms() + kSurveyLifeMs;
  }
  const std::int64_t most = end + kMostSkippedOffsets;
  if (is_loss_certain && (!survey_.outcome || survey_.shared.contains(partition))) {
    read_offsets_logger.warn(
        "It is unknown how far the groups have read ", partition, ": ",
        survey_.outcome ? "one of them is a share group" : survey_.outcome.error().to_string());
    return most;
  }
  const auto read = survey_.highest.find(partition);
  return read == survey_.highest.end() ? end : std::clamp(read->second, end, most);
}

}  // namespace barnabas::broker
