#include "broker/handlers/share/apis.h"

#include <memory>
#include <utility>
#include <vector>

#include "coordinators/runtime/gathering.h"

namespace barnabas::broker {
namespace {

using coordinators::Answerer;
using share::PartitionState;
using share::Persister;
using share::SharePartitionKey;
using share::StateBatch;
using share::StateResult;
using share::StateSummary;
using share::StateWrite;

const StateResult& state_result_of(const StateResult& answer) {
  return answer;
}

template <class Answer>
const StateResult& state_result_of(const Answer& answer) {
  return answer.result;
}

// Sets the fields of a successful result.
template <class Result>
void fill_state(const StateResult&, Result&) {}

void fill_state(PartitionState& state, protocol::ReadShareGroupStateResponse::PartitionResult& out) {
  out.state_epoch = state.state_epoch;
  out.start_offset = state.start_offset;
  out.state_batches.reserve(state.batches.size());
  for (const StateBatch& batch : state.batches) {
    auto& added = out.state_batches.emplace_back();
    added.first_offset = batch.first_offset;
    added.last_offset = batch.last_offset;
    added.delivery_state = batch.delivery_state;
    added.delivery_count = batch.delivery_count;
  }
}

void fill_state(StateSummary& state, protocol::ReadShareGroupStateSummaryResponse::PartitionResult& out) {
  out.state_epoch = state.state_epoch;
  out.leader_epoch = state.leader_epoch;
  out.start_offset = state.start_offset;
  out.delivery_complete_count = state.delivery_complete_count;
}

// `answers` must be in the order of the request's partitions.
template <class Response, class Answer, class Request>
Response state_response_of(const Request& request, std::vector<Answer>& answers) {
  Response response;
  auto answer = answers.begin();
  for (const auto& topic : request.topics) {
    if (topic.partitions.empty()) continue;
    auto& results = response.results.emplace_back();
    results.topic_id = topic.topic_id;
    for (const auto& partition : topic.partitions) {
      auto& out = results.partitions.emplace_back();
      out.partition = partition.partition;
      const StateResult& result = state_result_of(*answer);
      out.error_code = static_cast<std::int16_t>(result.error);
      if (result.error == protocol::ErrorCode::kNone) {
        fill_state(*answer, out);
      } else {
        out.error_message = result.error_message;
      }
      ++answer;
    }
  }
  return response;
}

template <class Request>
bool is_complete(const Request& request) {
  if (request.group_id.empty() || request.topics.empty()) return false;
  if constexpr (std::is_same_v<Request, protocol::InitializeShareGroupStateRequest>) return true;
  for (const auto& topic : request.topics) {
    if (topic.partitions.empty()) return false;
  }
  return true;
}

// Calls `ask` for every partition and responds after all have completed.
//   ask: void(SharePartitionKey, Partition of the request, Answerer<Answer>)
template <class Answer, class Request, class Response, class Ask>
void answer_partitions(Request&& request, dispatch::Reply<Response> reply, Ask ask) {
  if (!is_complete(request)) return reply.send(Response());
  std::size_t count = 0;
  for (const auto& topic : request.topics) count += topic.partitions.size();
  const auto kept = std::make_shared<Request>(std::move(request));
  const auto gathering = std::make_shared<coordinators::Gathering<std::vector<Answer>>>(
      std::vector<Answer>(count), count,
      [kept, reply = std::move(reply)](std::vector<Answer>&& answers) mutable {
        reply.send(state_response_of<Response, Answer>(*kept, answers));
      });
  std::size_t index = 0;
  for (const auto& topic : kept->topics) {
    for (const auto& partition : topic.partitions) {
      ask(SharePartitionKey{kept->group_id, topic.topic_id, partition.partition}, partition,
          [gathering, i = index++](Answer&& answer) {
            gathering->part([&](std::vector<Answer>& all) { all[i] = std::move(answer); });
          });
    }
  }
}

StateWrite to_write(const protocol::WriteShareGroupStateRequest::PartitionData& partition) {
  StateWrite write;
  write.state_epoch = partition.state_epoch;
  write.leader_epoch = partition.leader_epoch;
  write.start_offset = partition.start_offset;
  write.delivery_complete_count = partition.delivery_complete_count;
  write.batches.reserve(partition.state_batches.size());
  for (const auto& batch : partition.state_batches) {
    write.batches.push_back(
        {batch.first_offset, batch.last_offset, batch.delivery_state, batch.delivery_count});
  }
  return write;
}

}  // namespace

void handle_initialize_share_group_state(const dispatch::RequestContext&, Persister& coordinator,
                                         protocol::InitializeShareGroupStateRequest&& request,
                                         dispatch::Reply<protocol::InitializeShareGroupStateResponse> reply) {
  answer_partitions<StateResult>(
      std::move(request), std::move(reply),
      [&](SharePartitionKey key, const auto& partition, Answerer<StateResult> answerer) {
        coordinator.initialize(std::move(key), partition.state_epoch, partition.start_offset,
                               std::move(answerer));
      });
}

void handle_read_share_group_state(const dispatch::RequestContext&, Persister& coordinator,
                                   protocol::ReadShareGroupStateRequest&& request,
                                   dispatch::Reply<protocol::ReadShareGroupStateResponse> reply) {
  answer_partitions<PartitionState>(
      std::move(request), std::move(reply),
      [&](SharePartitionKey key, const auto& partition, Answerer<PartitionState> answerer) {
        coordinator.read(std::move(key), partition.leader_epoch, std::move(answerer));
      });
}

void handle_write_share_group_state(const dispatch::RequestContext&, Persister& coordinator,
                                    protocol::WriteShareGroupStateRequest&& request,
                                    dispatch::Reply<protocol::WriteShareGroupStateResponse> reply) {
  answer_partitions<StateResult>(
      std::move(request), std::move(reply),
      [&](SharePartitionKey key, const auto& partition, Answerer<StateResult> answerer) {
        coordinator.write(std::move(key), to_write(partition), std::move(answerer));
      });
}

void handle_delete_share_group_state(const dispatch::RequestContext&, Persister& coordinator,
                                     protocol::DeleteShareGroupStateRequest&& request,
                                     dispatch::Reply<protocol::DeleteShareGroupStateResponse> reply) {
  answer_partitions<StateResult>(std::move(request), std::move(reply),
                                 [&](SharePartitionKey key, const auto&, Answerer<StateResult> answerer) {
                                   coordinator.remove(std::move(key), std::move(answerer));
                                 });
}

void handle_read_share_group_state_summary(
    const dispatch::RequestContext&, Persister& coordinator,
    protocol::ReadShareGroupStateSummaryRequest&& request,
    dispatch::Reply<protocol::ReadShareGroupStateSummaryResponse> reply) {
  answer_partitions<StateSummary>(
      std::move(request), std::move(reply),
      [&](SharePartitionKey key, const auto& partition, Answerer<StateSummary> answerer) {
        coordinator.read_summary(std::move(key), partition.leader_epoch, std::move(answerer));
      });
}

}  // namespace barnabas::broker
