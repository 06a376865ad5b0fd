#include "broker/handlers/transactions/apis.h"

#include "broker/access.h"
#include "coordinators/internal_topics.h"
#include "coordinators/runtime/log_errors.h"

namespace barnabas::broker {
namespace {

using protocol::ErrorCode;
using protocol::TxnOffsetCommitRequest;
using protocol::TxnOffsetCommitResponse;

// It also has the errors GROUP_ID_NOT_FOUND and STALE_MEMBER_EPOCH.
constexpr std::int16_t kFirstTxnCommitWithTopicIds = 6;

// The command for the coordinator, and the response with a place for each of its results.
struct Commit {
  struct Place {
    std::size_t topic;
    std::vector<std::size_t> partitions;
  };
  groups::TransactionalCommitCommand command;
  std::vector<Place> places;  // parallel to the command's topics
  TxnOffsetCommitResponse response;
};

// Adds existing partitions to the command. For others, sets the error in the response.
void take_topic(const controller::MetadataImage& image, const Access& access,
                TxnOffsetCommitRequest::TxnOffsetCommitRequestTopic&& topic, bool by_id, Commit& commit) {
  const auto found = by_id ? image.topic(topic.topic_id) : image.topic(topic.name);
  auto& answer = commit.response.topics.emplace_back();
  answer.name = topic.name;
  answer.topic_id = topic.topic_id;
  groups::CommitTopic offsets;
  offsets.name = found != nullptr ? found->name : topic.name;
  if (found != nullptr) offsets.topic_id = found->id;
  ErrorCode refusal = ErrorCode::kNone;
  if (by_id && found == nullptr)
    refusal = ErrorCode::kUnknownTopicId;
  else if (!access.allows_topic(Operation::kRead, offsets.name))
    refusal = ErrorCode::kTopicAuthorizationFailed;
  Commit::Place place{commit.response.topics.size() - 1, {}};
  for (auto& partition : topic.partitions) {
    auto& result = answer.partitions.emplace_back();
    result.partition_index = partition.partition_index;
    if (refusal != ErrorCode::kNone || found == nullptr ||
        found->partition(partition.partition_index) == nullptr) {
      result.error_code =
          protocol::wire(refusal != ErrorCode::kNone ? refusal : ErrorCode::kUnknownTopicOrPartition);
      continue;
    }
    place.partitions.push_back(answer.partitions.size() - 1);
    offsets.partitions.push_back({partition.partition_index, partition.committed_offset,
                                  partition.committed_leader_epoch, std::move(partition.committed_metadata)});
  }
  if (offsets.partitions.empty()) return;
  commit.command.commit.topics.push_back(std::move(offsets));
  commit.places.push_back(std::move(place));
}

Commit commit_of(const controller::MetadataImage& image, const Access& access,
                 TxnOffsetCommitRequest&& request, bool by_id) {
  Commit out;
  auto& command = out.command;
  command.producer_id = request.producer_id;
  command.producer_epoch = request.producer_epoch;
  command.commit.group_id = std::move(request.group_id);
  command.commit.generation_id = request.generation_id_or_member_epoch;
  command.commit.member_id = std::move(request.member_id);
  command.commit.instance_id = std::move(request.group_instance_id);
  command.commit.expects_group_not_found = by_id;
  for (auto& topic : request.topics) take_topic(image, access, std::move(topic), by_id, out);
  return out;
}

ErrorCode refusal_of(const Access& access, const TxnOffsetCommitRequest& request) {
  if (!access.allows_transaction(Operation::kWrite, request.transactional_id))
    return ErrorCode::kTransactionalIdAuthorizationFailed;
  return access.allows_group(Operation::kRead, request.group_id) ? ErrorCode::kNone
                                                                 : ErrorCode::kGroupAuthorizationFailed;
}

// The same error for every partition.
TxnOffsetCommitResponse refused_response(const TxnOffsetCommitRequest& request, ErrorCode error) {
  TxnOffsetCommitResponse response;
  for (const auto& topic : request.topics) {
    auto& refused = response.topics.emplace_back();
    refused.name = topic.name;
    refused.topic_id = topic.topic_id;
    for (const auto& partition : topic.partitions) {
      auto& result = refused.partitions.emplace_back();
      result.partition_index = partition.partition_index;
      result.error_code = protocol::wire(error);
    }
  }
  return response;
}

// Producers that send versions 0 and 1 do not retry after COORDINATOR_LOAD_IN_PROGRESS, so they get
// COORDINATOR_NOT_AVAILABLE. In versions without topic ids, UNKNOWN_TOPIC_ID becomes
// UNKNOWN_TOPIC_OR_PARTITION.
ErrorCode txn_commit_error_for(ErrorCode error, std::int16_t version) {
  constexpr std::int16_t kFirstThatWaitsForLoading = 2;
  if (error == ErrorCode::kUnknownTopicId && version < kFirstTxnCommitWithTopicIds)
    return ErrorCode::kUnknownTopicOrPartition;
  const bool is_loading = error == ErrorCode::kCoordinatorLoadInProgress;
  return is_loading && version < kFirstThatWaitsForLoading ? ErrorCode::kCoordinatorNotAvailable : error;
}

void answer(Commit& commit, const groups::CommitReply& committed,
            dispatch::Reply<TxnOffsetCommitResponse>& reply) {
  for (std::size_t i = 0; i < commit.places.size(); ++i) {
    auto& topic = commit.response.topics[commit.places[i].topic];
    for (std::size_t k = 0; k < commit.places[i].partitions.size(); ++k) {
      const ErrorCode error =
          committed.error != ErrorCode::kNone ? committed.error : committed.topics[i].partitions[k].error;
      topic.partitions[commit.places[i].partitions[k]].error_code =
          static_cast<std::int16_t>(txn_commit_error_for(error, reply.version()));
    }
  }
  reply.send(commit.response);
}

}  // namespace

void handle_txn_offset_commit(const dispatch::RequestContext& context, TxnOffsetCommitService& service,
                              TxnOffsetCommitRequest&& request,
                              dispatch::Reply<TxnOffsetCommitResponse> reply) {
  const Access access(context);
  if (const ErrorCode refused = refusal_of(access, request); refused != ErrorCode::kNone)
    return reply.send(refused_response(request, refused));
  TransactionVerifier::Question question;
  question.transactional_id = std::move(request.transactional_id);
  question.producer_id = request.producer_id;
  question.producer_epoch = request.producer_epoch;
  question.support = offset_commit_support(context.api_version);
  auto commit = commit_of(*service.metadata.get(), access, std::move(request),
                          context.api_version >= kFirstTxnCommitWithTopicIds);
  if (commit.places.empty()) return reply.send(commit.response);
  const std::string& group_id = commit.command.commit.group_id;
  if (group_id.empty()) return answer(commit, {.error = ErrorCode::kInvalidGroupId}, reply);
  auto partition = service.partitions.find(kGroupMetadataTopic, service.groups.partition_for(group_id));
  if (!partition) return answer(commit, {.error = ErrorCode::kNotCoordinator}, reply);
  service.verifier.verify(
      std::move(question), {{std::move(*partition), -1}},
      [&groups = service.groups, commit = std::move(commit),
       reply = std::move(reply)](std::vector<TransactionVerifier::Verdict> verdicts) mutable {
        const auto& verdict = verdicts.front();
        if (verdict.error != ErrorCode::kNone)
          return answer(commit, {.error = coordinators::coordinator_error(verdict.error)}, reply);
        commit.command.guard = verdict.guard;
        auto command = std::move(commit.command);
        groups.commit_in_transaction(
            std::move(command),
            [commit = std::move(commit), reply = std::move(reply)](groups::CommitReply&& committed) mutable {
              answer(commit, committed, reply);
            });
      });
}

}  // namespace barnabas::broker
