// Replies to commands that were rejected as a whole: the error for each of their items.
#pragma once

#include <vector>

#include "controller/commands.h"

namespace barnabas::controller {

std::vector<CreatedTopic> refusal(const CreateTopicsCommand& command, const ApiError& error);
std::vector<DeletedTopic> refusal(const std::vector<DeletedTopic>& topics, const ApiError& error);
std::vector<NamedResult> refusal(const CreatePartitionsCommand& command, const ApiError& error);
std::vector<ElectedPartition> refusal(const ElectLeadersCommand& command, const ApiError& error);
std::vector<ReassignedPartition> refusal(const ReassignPartitionsCommand& command, const ApiError& error);
std::vector<AlteredResource> refusal(const AlterConfigsCommand& command, const ApiError& error);
std::vector<DeletedAcls> refusal(const std::vector<AclFilter>& filters, const ApiError& error);
std::vector<NamedResult> refusal(const AlterScramCommand& command, const ApiError& error);
std::vector<ApiError> refusal(const AlterQuotasCommand& command, const ApiError& error);
std::vector<ApiError> refusal(const std::vector<AclEntry>& entries, const ApiError& error);

}  // namespace barnabas::controller
