#include "apps/admin_backend/readiness.h"

#include <optional>

#include "apps/admin_backend/errors.h"
#include "broker/metadata_cache.h"
#include "broker/partition/partition_manager.h"
#include "broker/topic_creator.h"
#include "common/text.h"
#include "controller/metadata_writer.h"
#include "coordinators/groups/group_coordinator.h"
#include "coordinators/internal_topics.h"

namespace barnabas::apps {
namespace {

using barnabas::groups::GroupDescription;
using protocol::ErrorCode;

admin::Readiness missing(std::string reason) {
  return {false, std::move(reason)};
}

std::optional<std::string> missing_of_broker(const controller::MetadataImage& image, std::int32_t id) {
  if (image.controller_id() < 0) return "There is no active controller.";
  const bool is_only_controller = image.controllers().contains(id) && image.broker(id) == nullptr;
  if (!image.broker_active(id) && !is_only_controller) return concat("Broker ", id, " is fenced.");
  return std::nullopt;
}

std::optional<std::string> missing_of_topic(const broker::GroupParts& parts,
                                            const controller::MetadataImage& image, const std::string& name) {
  const auto topic = image.topic(name);
  if (!topic) return concat("Topic ", name, " does not exist.");
  for (std::int32_t number = 0; number < topic->partition_count(); ++number) {
    const TopicPartition shown{name, number};
    const controller::PartitionImage* partition = topic->partition(number);
    if (partition == nullptr || !partition->has_leader())
      return concat("Partition ", shown, " has no leader.");
    if (partition->leader != parts.node_id) continue;
    const auto served = parts.partitions.find(name, number);
    if (!served || !(*served)->is_leader()) return concat("Partition ", shown, " is not served yet.");
  }
  return std::nullopt;
}

std::optional<std::string> missing_of_group(const GroupDescription& group) {
  switch (group.error) {
    case ErrorCode::kNone:
    case ErrorCode::kGroupIdNotFound:  // the coordinator has loaded; the group has no members or commits yet
      return std::nullopt;
    case ErrorCode::kCoordinatorLoadInProgress:
      return concat("The coordinator of group ", group.group_id, " is loading.");
    default:
      return concat("Group ", group.group_id, " has no coordinator.");
  }
}

void check_groups(groups::GroupCoordinator& coordinator, std::vector<std::string> groups,
                  admin::Answer<admin::Readiness> answer) {
  coordinator.describe(std::move(groups),
                       [answer = std::move(answer)](std::vector<GroupDescription>&& described) mutable {
                         for (const GroupDescription& group : described) {
                           if (auto reason = missing_of_group(group))
                             return answer(missing(std::move(*reason)));
                         }
                         answer(admin::Readiness{true, {}});
                       });
}

}  // namespace

void check_readiness(std::string trouble, const broker::GroupParts& parts,
                     const std::vector<std::string>& topics, std::vector<std::string> groups,
                     admin::Answer<admin::Readiness> answer) {
  if (!trouble.empty()) return answer(missing(std::move(trouble)));
  const auto image = parts.metadata.get();
  if (auto reason = missing_of_broker(*image, parts.node_id)) return answer(missing(std::move(*reason)));
  for (const std::string& topic : topics) {
    if (auto reason = missing_of_topic(parts, *image, topic)) return answer(missing(std::move(*reason)));
  }
  if (groups.empty()) return answer(admin::Readiness{true, {}});
  if (image->topic(kGroupMetadataTopic)) {
    return check_groups(parts.groups, std::move(groups), std::move(answer));
  }
  parts.topic_creator.create({std::string(kGroupMetadataTopic)},
                             [&coordinator = parts.groups, groups = std::move(groups),
                              answer = std::move(answer)](const broker::TopicCreator::Outcome&) mutable {
                               check_groups(coordinator, std::move(groups), std::move(answer));
                             });
}

}  // namespace barnabas::apps
