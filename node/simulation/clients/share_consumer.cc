// Accepts most records of a share group. It releases some at their first delivery, and rejects some.
#include "client/consumer/fetched_records.h"
#include "node/simulation/clients/requests.h"
#include "node/simulation/clients/workload.h"
#include "protocol/messages/alter_share_group_offsets_request.h"
#include "protocol/messages/alter_share_group_offsets_response.h"
#include "protocol/messages/initialize_share_group_state_request.h"
#include "protocol/messages/initialize_share_group_state_response.h"
#include "protocol/messages/share_acknowledge_request.h"
#include "protocol/messages/share_acknowledge_response.h"
#include "protocol/messages/share_fetch_request.h"
#include "protocol/messages/share_fetch_response.h"
#include "protocol/messages/share_group_heartbeat_request.h"
#include "protocol/messages/share_group_heartbeat_response.h"
#include "protocol/messages/update_features_request.h"
#include "protocol/messages/update_features_response.h"

namespace barnabas::node::simulation {
namespace {

class ShareConsumer final : public Workload {
 public:
  using Workload::Workload;

  void prepare() override {
    protocol::UpdateFeaturesRequest request;
    request.feature_updates.emplace_back().feature = "share.version";
    request.feature_updates[0].max_version_level = 2;
    client_.ask<protocol::UpdateFeaturesResponse>(client_.any_broker(), request, 2);
    configure(client_, Resource::kGroup, kShareGroup, "share.auto.offset.reset", "earliest");
    configure(client_, Resource::kGroup, kShareGroup, "errors.deadletterqueue.topic.name", kDeadLetters);
    try {
      create_topic(client_, kDeadLetters, {dice_.sample(plan_.brokers, plan_.copies)},
                   {{"errors.deadletterqueue.group.enable", "true"}});
    } catch (const Setback& setback) {
      // The creation is repeated if the operator has just removed the active controller.
      if (setback.code != ErrorCode::kTopicAlreadyExists) throw;
    }
    scheduler().sleep(500ms);  // until all brokers know the settings
    protocol::AlterShareGroupOffsetsRequest reset;
    reset.group_id = kShareGroup;
    reset.topics.emplace_back().topic_name = kQueue;
    reset.topics[0].partitions.emplace_back().start_offset = 0;
    if (dice_.one_in(2)) return;
    client_.ask<protocol::AlterShareGroupOffsetsResponse>(client_.coordinator(kShareGroup), reset, 0);
    was_reset_ = true;
  }

  // Each step has a session of its own.
  void step() override {
    beat();
    const Partition partition = client_.any_partition(kQueue);
    const int leader = client_.leader(partition);
    auto request = about<protocol::ShareFetchRequest>(partition);
    request.max_records = request.batch_size = request.max_wait_ms = 200;
    auto closing = about<protocol::ShareAcknowledgeRequest>(partition);
    closing.share_session_epoch = -1;
    auto& verdicts = closing.topics[0].partitions[0].acknowledgement_batches;
    const auto response = client_.ask<protocol::ShareFetchResponse>(leader, request, 1);
    for (const auto& topic : response.responses)
      for (const auto& acquired : topic.partitions.at(0).acquired_records) {
        note_delivery(acquired.first_offset, acquired.last_offset, leader);
        verdicts.emplace_back().first_offset = acquired.first_offset;
        verdicts.back().last_offset = acquired.last_offset;
        verdicts.back().acknowledge_types = {acquired.delivery_count == 1 && dice_.one_in(5)
                                                 ? kRelease
                                                 : dice_.pick({kAccept, kAccept, kReject})};
      }
    client_.ask<protocol::ShareAcknowledgeResponse>(leader, closing, 1);
    for (const auto& verdict : verdicts)
      for (std::int64_t offset = verdict.first_offset; offset <= verdict.last_offset; ++offset)
        if (verdict.acknowledge_types[0] != kRelease) settled_[offset] = verdict.acknowledge_types[0];
    if (dice_.one_in(8)) client_.exchange<protocol::ShareAcknowledgeResponse>(leader, closing, 1);
    if (was_reset_ && dice_.one_in(8)) repeat_reset(partition);
  }

  void finish() override {
    loses_answers_ = false;  // Otherwise a long backlog takes more time than the check of progress allows.
    do step();
    while (std::exchange(has_received_, false));
    for (std::int64_t offset = history_.ledger(client_.any_partition(kQueue)).end() - 1; offset >= 0;
         --offset)
      if (!delivered_.contains(offset)) throw Setback{concat("offset ", offset, " is not delivered")};
    const std::set<std::string> letters = read_dead_letters();
    for (const auto& [offset, verdict] : settled_)
      if (verdict == kReject && !letters.contains(concat(offset)))
        throw Setback{concat("the rejected offset ", offset, " has no dead letter")};
  }

 private:
  static constexpr const char* kMember = "c2hhcmluZy1tZW1iZXItMQ";
  static constexpr std::int8_t kAccept = 1, kRelease = 2, kReject = 3;
  static constexpr const char *kShareGroup = "sharing", *kDeadLetters = "dlq.queue";

  template <class Request>
  static Request about(const Partition& partition) {
    Request request;
    request.group_id = kShareGroup;
    request.member_id = kMember;
    request.topics.emplace_back().topic_id = partition.topic_id;
    request.topics[0].partitions.emplace_back();
    return request;
  }

  // A late copy of what the group's coordinator has sent for the first reset.
  void repeat_reset(const Partition& partition) {
    protocol::InitializeShareGroupStateRequest request;
    request.group_id = kShareGroup;
    request.topics.emplace_back().topic_id = partition.topic_id;
    request.topics[0].partitions.emplace_back().state_epoch = 2;
    client_.exchange<protocol::InitializeShareGroupStateResponse>(client_.any_broker(), request, 0);
  }

  void beat() {
    protocol::ShareGroupHeartbeatRequest request;
    request.group_id = kShareGroup;
    request.member_id = kMember;
    request.member_epoch = std::exchange(epoch_, 0);
    request.subscribed_topic_names.emplace(1, kQueue);
    const auto response =
        client_.ask<protocol::ShareGroupHeartbeatResponse>(client_.coordinator(kShareGroup), request, 1);
    epoch_ = request.member_epoch;
    if (loses_answers_) maybe_lose_answer();
    epoch_ = response.member_epoch;
    was_assigned_ |= response.assignment && !response.assignment->topic_partitions.empty();
    // Until then, the group may initialize the partition's state again.
    if (!was_assigned_) throw Setback{"the share group has assigned no partition yet"};
  }

  void note_delivery(std::int64_t first, std::int64_t last, int node) {
    note_detail(concat("node ", node, " delivers the offsets ", first, " to ", last));
    for (std::int64_t offset = first; offset <= last; ++offset) {
      delivered_.insert(offset);
      has_received_ = true;
      if (settled_.contains(offset))
        violate("shares_are_delivered",
                concat("offset ", offset, " was settled, and comes again from node ", node));
    }
  }

  // Returns the offsets that they name.
  std::set<std::string> read_dead_letters() {
    const Partition partition = client_.any_partition(kDeadLetters);
    const std::int64_t end = list_offset(client_, partition, kLatestOffset);
    std::set<std::string> offsets;
    const auto take = [&offsets](const client::ReceivedRecord& letter) {
      letter.record->headers.for_each([&offsets](const records::HeaderView& header) {
        if (header.key == "__dlq.errors.offset") offsets.emplace(as_text(header.value.value()));
      });
      return true;
    };
    for (client::Position position; position.offset < end;) {
      const auto batches =
          fetch(client_, client_.leader(partition), partition, position.offset, 1 << 20).records.value();
      if (batches.empty() || !client::read_fetched({}, batches.contiguous(), {}, position, take))
        throw Setback{"the dead letters cannot be read"};
    }
    return offsets;
  }

  std::int32_t epoch_ = 0;
  bool loses_answers_ = true;
  bool was_reset_ = false;
  bool was_assigned_ = false;
  bool has_received_ = false;
  std::set<std::int64_t> delivered_;
  std::map<std::int64_t, std::int8_t> settled_;
};

}  // namespace

std::unique_ptr<Workload> share_consumer(Scene scene) {
  return std::make_unique<ShareConsumer>(scene);
}

}  // namespace barnabas::node::simulation
