#include "controller/refusals.h"

#include <set>

namespace barnabas::controller {

std::vector<CreatedTopic> refusal(const CreateTopicsCommand& command, const ApiError& error) {
  std::vector<CreatedTopic> reply;
  for (const CreateTopic& topic : command.topics) {
    CreatedTopic& created = reply.emplace_back();
    created.name = topic.name;
    created.error = error;
  }
  return reply;
}

std::vector<DeletedTopic> refusal(const std::vector<DeletedTopic>& topics, const ApiError& error) {
  std::vector<DeletedTopic> reply = topics;
  for (DeletedTopic& topic : reply) topic.error = error;
  return reply;
}

std::vector<NamedResult> refusal(const CreatePartitionsCommand& command, const ApiError& error) {
  std::vector<NamedResult> reply;
  for (const GrowTopic& topic : command.topics) reply.emplace_back(topic.name, error);
  return reply;
}

std::vector<ElectedPartition> refusal(const ElectLeadersCommand& command, const ApiError& error) {
  std::vector<ElectedPartition> reply;
  if (!command.topics) return reply;
  for (const auto& [name, partitions] : *command.topics)
    for (const std::int32_t partition : partitions) reply.push_back({name, partition, error});
  return reply;
}

std::vector<ReassignedPartition> refusal(const ReassignPartitionsCommand& command, const ApiError& error) {
  std::vector<ReassignedPartition> reply;
  for (const ReassignPartition& wanted : command.partitions)
    reply.push_back({wanted.topic, wanted.partition, error});
  return reply;
}

std::vector<AlteredResource> refusal(const AlterConfigsCommand& command, const ApiError& error) {
  std::vector<AlteredResource> reply;
  for (const AlterResource& resource : command.resources) reply.push_back({resource.resource, error});
  return reply;
}

std::vector<DeletedAcls> refusal(const std::vector<AclFilter>& filters, const ApiError& error) {
  return std::vector<DeletedAcls>(filters.size(), {error, {}});
}

std::vector<NamedResult> refusal(const AlterScramCommand& command, const ApiError& error) {
  std::set<std::string> users;
  for (const ScramDeletion& deletion : command.deletions) users.insert(deletion.user);
  for (const ScramUpsertion& upsertion : command.upsertions) users.insert(upsertion.user);
  std::vector<NamedResult> reply;
  for (const std::string& user : users) reply.emplace_back(user, error);
  return reply;
}

std::vector<ApiError> refusal(const AlterQuotasCommand& command, const ApiError& error) {
  return std::vector<ApiError>(command.entities.size(), error);
}

std::vector<ApiError> refusal(const std::vector<AclEntry>& entries, const ApiError& error) {
  return std::vector<ApiError>(entries.size(), error);
}

}  // namespace barnabas::controller
