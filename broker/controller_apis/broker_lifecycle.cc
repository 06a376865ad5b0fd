#include "broker/controller_apis/apis.h"

#include <algorithm>
#include <utility>

#include "broker/controller_apis/refusals.h"
#include "common/logging.h"
#include "common/strings/text.h"
#include "controller/moved_nodes.h"
#include "protocol/error_code.h"

namespace barnabas::broker {
namespace {

using protocol::ErrorCode;
using protocol::wire;

const Logger lifecycle_logger("broker.Nodes");

controller::BrokerDescription description_of(protocol::BrokerRegistrationRequest&& request) {
  controller::BrokerDescription broker;
  broker.id = request.broker_id;
  broker.incarnation_id = request.incarnation_id;
  for (auto& listener : request.listeners)
    broker.endpoints.emplace_back(std::move(listener.name), std::move(listener.host), listener.port,
                                  listener.security_protocol);
  for (auto& feature : request.features)
    broker.features[std::move(feature.name)] = {feature.min_supported_version, feature.max_supported_version};
  broker.rack = std::move(request.rack);
  broker.directories = std::move(request.log_dirs);
  broker.previous_broker_epoch = request.previous_broker_epoch;
  return broker;
}

controller::DiskUsage disk_usage_in(const protocol::BrokerHeartbeatRequest& request) {
  // These keep sums from overflowing.
  constexpr std::int64_t kMaxLogBytes = std::int64_t{1} << 46, kMaxDirectoryBytes = std::int64_t{1} << 52;
  controller::DiskUsage usage{request.survey_id, request.total_bytes, request.free_bytes};
  for (const auto& log : request.log_sizes)
    (log.is_copy ? usage.copies : usage.logs)[{log.topic, log.partition_index}] =
        std::clamp<std::int64_t>(log.bytes, 0, kMaxLogBytes);
  for (const auto& space : request.log_dir_spaces)
    usage.directories.push_back({space.id, std::min(space.total_bytes, kMaxDirectoryBytes),
                                 std::min(space.free_bytes, kMaxDirectoryBytes), space.is_cordoned});
  usage.has_failed_directory = request.has_failed_log_dir;
  usage.throttles_receiving = request.throttles_receiving;
  usage.throttles_sending = request.throttles_sending;
  usage.throttles_directory_moves = request.throttles_log_dir_moves;
  return usage;
}

}  // namespace

void handle_broker_registration(const dispatch::RequestContext& context, const NodeService& service,
                                protocol::BrokerRegistrationRequest&& request,
                                dispatch::Reply<protocol::BrokerRegistrationResponse> reply) {
  protocol::BrokerRegistrationResponse response;
  const std::int32_t id = request.broker_id;
  const Registrant registrant{id, request.incarnation_id, context.client->peer_address};
  const auto refuse = [&](ErrorCode error, const std::string& why) {
    note_refused_registration(registrant, {error, why});
    response.error_code = wire(error);
    reply.send(response);
  };
  const std::string cluster_id = service.metadata.get()->cluster_id();
  if (request.cluster_id != cluster_id)
    return refuse(ErrorCode::kInconsistentClusterId,
                  concat("it belongs to cluster ", request.cluster_id, ", this controller to ", cluster_id));
  if (service.has_own_broker && id == service.node_id)
    return refuse(ErrorCode::kDuplicateBrokerRegistration, "the controller's own broker has this node.id");
  const auto image = service.metadata.get();
  const auto* known = image->broker(id);
  controller::BrokerDescription broker = description_of(std::move(request));
  if (known != nullptr && known->incarnation_id != broker.incarnation_id)
    service.liveness.make_way(id, controller::has_moved(known->endpoints, broker.endpoints));
  service.controller.register_broker(
      std::move(broker),
      [registrant, reply = std::move(reply)](controller::ApiResult<std::int64_t> epoch) mutable {
        protocol::BrokerRegistrationResponse registered;
        if (epoch) {
          lifecycle_logger.info("Registered broker ", registrant.id, " at ", registrant.host, " with epoch ",
                                *epoch);
          registered.broker_epoch = *epoch;
        } else {
          note_refused_registration(registrant, epoch.error());
          registered.error_code = wire(epoch.error().code);
        }
        reply.send(registered);
      });
}

void handle_broker_heartbeat(const dispatch::RequestContext& context, const NodeService& service,
                             protocol::BrokerHeartbeatRequest&& request,
                             dispatch::Reply<protocol::BrokerHeartbeatResponse> reply) {
  service.liveness.watch(*context.client, request.broker_id, Liveness::Use::kHeartbeats);
  controller::BrokerHeartbeat beat;
  beat.broker = request.broker_id;
  beat.epoch = request.broker_epoch;
  beat.metadata_offset = request.current_metadata_offset;
  beat.wants_fence = request.want_fence;
  beat.wants_shutdown = request.want_shut_down;
  beat.vitals = {request.delay_ms, std::move(request.ailment), std::move(request.silent_leaders),
                 std::move(request.set_aside_for)};
  beat.offline_directories = std::move(request.offline_log_dirs);
  if (request.cordoned_log_dirs) beat.cordoned_directories = std::move(*request.cordoned_log_dirs);
  beat.replicas.full_directories = std::move(request.full_log_dirs);
  for (const auto& log : request.leaderless_logs)
    beat.replicas.leaderless.push_back({log.topic_id, log.partition_index, log.leader_epoch, log.last_epoch,
                                        log.last_epoch_start_offset, log.end_offset, log.damage_start_offset,
                                        log.damage_end_offset, log.end_offset_after_cut, log.start_offset});
  if (request.survey_id >= 0) beat.replicas.usage = disk_usage_in(request);
  service.controller.heartbeat(
      std::move(beat),
      [reply = std::move(reply)](controller::ApiResult<controller::HeartbeatReply> heard) mutable {
        protocol::BrokerHeartbeatResponse response;
        if (heard) {
          response.is_caught_up = heard->is_caught_up;
          response.is_fenced = heard->is_fenced;
          response.set_aside_for = heard->health.set_aside_for;
          response.should_probe = heard->health.should_probe;
          response.should_shut_down = heard->may_shut_down;
          response.knows_full_log_dirs = true;
        } else {
          note_stale_epoch(heard.error());
          response.error_code = wire(heard.error().code);
        }
        reply.send(response);
      });
}

void handle_allocate_producer_ids(const dispatch::RequestContext&, const NodeService& service,
                                  protocol::AllocateProducerIdsRequest&& request,
                                  dispatch::Reply<protocol::AllocateProducerIdsResponse> reply) {
  service.controller.allocate_producer_ids(
      request.broker_id, request.broker_epoch,
      [reply = std::move(reply)](controller::ApiResult<controller::ProducerIdBlock> block) mutable {
        protocol::AllocateProducerIdsResponse response;
        if (block) {
          response.producer_id_start = block->first;
          response.producer_id_len = block->count;
        } else {
          note_stale_epoch(block.error());
          response.error_code = wire(block.error().code);
        }
        reply.send(response);
      });
}

}  // namespace barnabas::broker
