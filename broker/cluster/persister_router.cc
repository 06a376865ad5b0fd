#include "broker/cluster/persister_router.h"

#include <utility>

#include "broker/cluster/coordinator_leader.h"
#include "coordinators/internal_topics.h"
#include "coordinators/share/key_text.h"
#include "protocol/messages/delete_share_group_state_request.h"
#include "protocol/messages/delete_share_group_state_response.h"
#include "protocol/messages/initialize_share_group_state_request.h"
#include "protocol/messages/initialize_share_group_state_response.h"
#include "protocol/messages/read_share_group_state_request.h"
#include "protocol/messages/read_share_group_state_response.h"
#include "protocol/messages/read_share_group_state_summary_request.h"
#include "protocol/messages/read_share_group_state_summary_response.h"
#include "protocol/messages/write_share_group_state_request.h"
#include "protocol/messages/write_share_group_state_response.h"

namespace barnabas::broker {
namespace {

using coordinators::Answerer;
using protocol::ErrorCode;
using share::PartitionState;
using share::SharePartitionKey;
using share::StateResult;
using share::StateSummary;
using share::StateWrite;

constexpr std::chrono::milliseconds kStateTimeout(5'000);

StateResult& result_of(StateResult& answer) {
  return answer;
}

template <class Answer>
StateResult& result_of(Answer& answer) {
  return answer.result;
}

constexpr auto kTakeNothing = [](auto&, const auto&) {};

}  // namespace

std::int32_t PersisterRouter::coordinator_of(const SharePartitionKey& key) const {
  if (peers_ == nullptr) return broker_id_;
  return coordinator_leader(*metadata_.get(), kShareGroupStateTopic, share::key_text(key)).value_or(-1);
}

template <class Request, class Response, class Answer, class Fill, class Take>
void PersisterRouter::ask(std::int32_t coordinator, const SharePartitionKey& key, Fill fill, Take take,
                          Answerer<Answer> answerer) {
  if (coordinator < 0) {
    Answer answer;
    result_of(answer).error = ErrorCode::kCoordinatorNotAvailable;
    return answerer(std::move(answer));
  }
  Request request;
  request.group_id = key.group_id;
  auto& topic = request.topics.emplace_back();
  topic.topic_id = key.topic_id;
  auto& partition = topic.partitions.emplace_back();
  partition.partition = key.partition;
  fill(partition);
  peers_->send<Response>(
      coordinator, std::move(request), {.timeout = kStateTimeout},
      [take, answerer = std::move(answerer)](Result<Response, client::Error> response) mutable {
        Answer answer;
        StateResult& result = result_of(answer);
        if (!response || response->results.empty() || response->results.front().partitions.empty()) {
          result.error = ErrorCode::kCoordinatorNotAvailable;
          return answerer(std::move(answer));
        }
        const auto& given = response->results.front().partitions.front();
        result.error = protocol::error_from_wire(given.error_code);
        result.error_message = given.error_message.value_or("");
        take(answer, given);
        answerer(std::move(answer));
      });
}

void PersisterRouter::initialize(SharePartitionKey key, std::int32_t state_epoch, std::int64_t start_offset,
                                 Answerer<StateResult> answerer) {
  const std::int32_t coordinator = coordinator_of(key);
  if (coordinator == broker_id_)
    return local_.initialize(std::move(key), state_epoch, start_offset, std::move(answerer));
  ask<protocol::InitializeShareGroupStateRequest, protocol::InitializeShareGroupStateResponse>(
      coordinator, key,
      [=](auto& partition) {
        partition.state_epoch = state_epoch;
        partition.start_offset = start_offset;
      },
      kTakeNothing, std::move(answerer));
}

void PersisterRouter::read(SharePartitionKey key, std::int32_t leader_epoch,
                           Answerer<PartitionState> answerer) {
  const std::int32_t coordinator = coordinator_of(key);
  if (coordinator == broker_id_) return local_.read(std::move(key), leader_epoch, std::move(answerer));
  ask<protocol::ReadShareGroupStateRequest, protocol::ReadShareGroupStateResponse>(
      coordinator, key, [=](auto& partition) { partition.leader_epoch = leader_epoch; },
      [](PartitionState& state, const auto& given) {
        state.state_epoch = given.state_epoch;
        state.start_offset = given.start_offset;
        for (const auto& batch : given.state_batches)
          state.batches.push_back(
              {batch.first_offset, batch.last_offset, batch.delivery_state, batch.delivery_count});
      },
      std::move(answerer));
}

void PersisterRouter::read_summary(SharePartitionKey key, std::int32_t leader_epoch,
                                   Answerer<StateSummary> answerer) {
  const std::int32_t coordinator = coordinator_of(key);
  if (coordinator == broker_id_)
    return local_.read_summary(std::move(key), leader_epoch, std::move(answerer));
  ask<protocol::ReadShareGroupStateSummaryRequest, protocol::ReadShareGroupStateSummaryResponse>(
      coordinator, key, [=](auto& partition) { partition.leader_epoch = leader_epoch; },
      [](StateSummary& state, const auto& given) {
        state.state_epoch = given.state_epoch;
        state.leader_epoch = given.leader_epoch;
        state.start_offset = given.start_offset;
        state.delivery_complete_count = given.delivery_complete_count;
      },
      std::move(answerer));
}

void PersisterRouter::write(SharePartitionKey key, StateWrite state, Answerer<StateResult> answerer) {
  const std::int32_t coordinator = coordinator_of(key);
  if (coordinator == broker_id_) return local_.write(std::move(key), std::move(state), std::move(answerer));
  ask<protocol::WriteShareGroupStateRequest, protocol::WriteShareGroupStateResponse>(
      coordinator, key,
      [&](auto& partition) {
        partition.state_epoch = state.state_epoch;
        partition.leader_epoch = state.leader_epoch;
        partition.start_offset = state.start_offset;
        partition.delivery_complete_count = state.delivery_complete_count;
        for (const share::StateBatch& from : state.batches) {
          auto& batch = partition.state_batches.emplace_back();
          batch.first_offset = from.first_offset;
          batch.last_offset = from.last_offset;
          batch.delivery_state = from.delivery_state;
          batch.delivery_count = from.delivery_count;
        }
      },
      kTakeNothing, std::move(answerer));
}

void PersisterRouter::remove(SharePartitionKey key, Answerer<StateResult> answerer) {
  const std::int32_t coordinator = coordinator_of(key);
  if (coordinator == broker_id_) return local_.remove(std::move(key), std::move(answerer));
  ask<protocol::DeleteShareGroupStateRequest, protocol::DeleteShareGroupStateResponse>(
      coordinator, key, [](auto&) {}, kTakeNothing, std::move(answerer));
}

}  // namespace barnabas::broker
