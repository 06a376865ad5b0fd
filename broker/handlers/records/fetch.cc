#include "broker/handlers/records/apis.h"

#include <algorithm>

#include "broker/access.h"
#include "broker/fetch/fetch_plan.h"
#include "broker/fetch/parked_fetch.h"
#include "broker/fetch/repair_fetch.h"
#include "protocol/replica_ids.h"
#include "records/legacy/down_conversion.h"

namespace barnabas::broker {
namespace {

constexpr std::int16_t kFirstVersionWithTotalLimit = 3;
constexpr std::int16_t kFirstVersionWithRacks = 11;
constexpr std::int16_t kFirstFetchWithLeaders = 16;
constexpr std::int8_t kFetchCommitted = 1;
// For Fetch 0 to 3. The conversion to old message formats runs on the connection's thread and in memory.
constexpr std::int32_t kMaxConvertedBytes = 4 << 20;

std::int32_t replica_id(const protocol::FetchRequest& request, std::int16_t version) {
  return version >= 15 ? request.replica_state.replica_id : request.replica_id;
}

protocol::FetchResponse failed(protocol::ErrorCode error) {
  protocol::FetchResponse response;
  response.error_code = static_cast<std::int16_t>(error);
  return response;
}

// Sets why the client may not read some partitions. Not for a follower that has the right to be one.
void check_rights(const Access& access, const FetchService& service, std::int16_t version, bool is_follower,
                  FetchPlan& plan) {
  if (!access.is_limited()) return;
  if (is_follower) {
    plan.refuse([](const FetchTopic&) { return protocol::ErrorCode::kTopicAuthorizationFailed; });
    return;
  }
  plan.refuse([access, version, metadata = service.metadata](const FetchTopic& topic) {
    if (version >= kFirstFetchWithTopicIds && topic.id().is_zero())
      return protocol::ErrorCode::kUnknownTopicId;
    const auto image =
        metadata != nullptr ? metadata->get() : std::make_shared<const controller::MetadataImage>();
    return access.topic_refusal(Operation::kRead, *image, topic.id(), topic.name());
  });
}

}  // namespace

void handle_fetch(const dispatch::RequestContext& context, FetchService& service,
                  protocol::FetchRequest&& request, dispatch::Reply<protocol::FetchResponse> reply) {
  const std::int16_t version = context.api_version;
  Follower follower{replica_id(request, version), request.replica_state.replica_epoch};
  const bool is_follower = follower.broker >= 0;
  if (is_follower) reply.from_follower();
  const Access access(context);
  if (follower.broker == protocol::kRepairReplicaId &&
      (!access.is_limited() || access.allows_cluster(Operation::kClusterAction))) {
    reply.from_follower();
    return service.scheduler.run_blocking(
        work::kDiskReads, [&service, request = std::move(request), reply = std::move(reply)]() mutable {
          reply.send(read_for_repair(service, request));
        });
  }
  // A follower raises the high watermark, and its session can evict those of consumers.
  const bool may_follow =
      is_follower && (!access.is_limited() || access.allows_cluster(Operation::kClusterAction));
  auto plan = FetchPlan::make(request, version, service.sessions, may_follow, access.version());
  if (!plan) return reply.send(failed(plan.error()));
  plan->watch(service.partitions, is_follower);
  if (may_follow) {
    follower.session = plan->session_time();
    note_follower(service.partitions, plan->partitions(), follower, service.propose);
  } else {
    check_rights(access, service, version, is_follower, *plan);
  }

  ParkedFetch::Wants wants;
  wants.limits.old_magic = records::message_format_of_fetch(version);
  wants.limits.batch_of_each = version < kFirstVersionWithTotalLimit;
  wants.limits.max_bytes = static_cast<std::int32_t>(
      std::min<std::int64_t>({request.max_bytes, service.max_bytes, reply.largest_response()}));
  if (wants.limits.old_magic) wants.limits.max_bytes = std::min(wants.limits.max_bytes, kMaxConvertedBytes);
  wants.min_bytes = std::min(request.min_bytes, wants.limits.max_bytes);
  wants.max_wait_ms = request.max_wait_ms;
  wants.limits.by_topic_id = version >= kFirstFetchWithTopicIds;
  wants.limits.bound = request.isolation_level == kFetchCommitted ? storage::ReadBound::kLastStable
                                                                  : storage::ReadBound::kHighWatermark;
  if (is_follower) {
    wants.limits.bound = storage::ReadBound::kLogEnd;
    wants.limits.follower = follower.broker;
    wants.limits.quota = service.quota;
  }
  wants.limits.from_followers = !is_follower && version >= kFirstVersionWithRacks;
  wants.limits.files = service.files;
  wants.limits.has_fixed_order = !plan->has_session();
  wants.wants_leaders = version >= kFirstFetchWithLeaders;
  if (wants.limits.from_followers && !request.rack_id.empty()) {
    wants.limits.selector = service.selector;
    wants.limits.rack = std::move(request.rack_id);
  }
  std::make_shared<ParkedFetch>(service, std::move(*plan), wants, context.client, std::move(reply))->begin();
}

}  // namespace barnabas::broker
