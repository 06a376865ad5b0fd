#include "broker/cluster/metadata_follower.h"

#include <algorithm>
#include <utility>

#include "broker/cluster/peers.h"
#include "common/logging.h"
#include "common/text.h"
#include "controller/features.h"
#include "protocol/messages/fetch_request.h"
#include "protocol/messages/fetch_snapshot_request.h"

namespace barnabas::broker {
namespace {

using protocol::ErrorCode;

const Logger logger("broker.MetadataFollower");

constexpr std::string_view kTopic = "__cluster_metadata";
constexpr Uuid kTopicId = Uuid::reserved(1);
constexpr std::int32_t kBytesMax = 8 << 20;
constexpr std::chrono::milliseconds kWait(500);
constexpr std::chrono::milliseconds kFetchTimeout(2'000);  // controller.quorum.request.timeout.ms
constexpr std::chrono::milliseconds kFetchRetryDelay(20);
constexpr std::chrono::seconds kDelayAfterDamage(1);

// During an election, the others still name the leader that has ended. A fetch that waits to connect there
// again keeps this broker from finding the new one, so the first of those waits are short.
client::ClusterOptions follower_options(std::int32_t id, const ControllerLocation& location) {
  client::ClusterOptions options = Peers::options("metadata", id, location.security());
  options.reconnect.initial = std::chrono::milliseconds(2);
  return options;
}

}  // namespace

MetadataFollower::MetadataFollower(network::IoThreads& threads, ControllerLocation& location, Node node)
    : threads_(threads),
      location_(location),
      node_(std::move(node)),
      servers_(threads, threads.shared_loop(0), follower_options(node_.id, location_)),
      copy_(node_.cluster_id) {}

Result<void, std::string> MetadataFollower::start(controller::Controller::Publisher publisher) {
  publisher_ = std::move(publisher);
  fetch();
  ReleasableLock lock(state_);
  changed_.wait(lock, [this]() REQUIRES(state_) {
    return !failure_.empty() || (start_offset_ >= 0 && published_ + 1 >= start_offset_);
  });
  if (!failure_.empty()) return unexpected(failure_);
  return {};
}

bool MetadataFollower::await(std::int64_t offset, std::chrono::milliseconds timeout) {
  ReleasableLock lock(state_);
  return changed_.wait_for(lock, timeout, [this, offset] { return published_ >= offset; });
}

void MetadataFollower::stop() {
  {
    const MutexLock lock(copying_);
    stopped_ = true;
  }
  give_up("the broker stops");
  servers_.stop();
}

void MetadataFollower::give_up(std::string why) {
  const MutexLock lock(state_);
  failure_ = std::move(why);
  changed_.notify_all();
}

void MetadataFollower::fetch_after(std::chrono::milliseconds delay) {
  threads_.after(delay, [this] { fetch(); });
}

void MetadataFollower::fetch() {
  const ControllerLocation::Leader leader = location_.leader();
  protocol::FetchRequest request;
  request.cluster_id = node_.cluster_id;
  request.replica_state.replica_id = node_.id;
  request.max_wait_ms = static_cast<std::int32_t>(kWait.count());
  request.max_bytes = kBytesMax;
  auto& topic = request.topics.emplace_back();
  topic.topic = kTopic;
  topic.topic_id = kTopicId;
  auto& partition = topic.partitions.emplace_back();
  partition.current_leader_epoch = leader.epoch;
  partition.partition_max_bytes = kBytesMax;
  partition.replica_directory_id = node_.directory_id;
  {
    const MutexLock lock(copying_);
    if (stopped_) return;
    const controller::OffsetAndEpoch end = copy_.end();
    partition.fetch_offset = end.offset;
    partition.last_fetched_epoch = end.epoch;
    partition.high_watermark = high_watermark_;
  }
  const client::Address to = leader.address ? *leader.address : location_.next_node();
  servers_.send<protocol::FetchResponse>(to, std::move(request), {.timeout = kFetchTimeout},
                                         [this, to](Result<protocol::FetchResponse, client::Error> response) {
                                           answered(to, std::move(response));
                                         });
}

void MetadataFollower::note_leader(const protocol::FetchResponse& response) {
  const auto& leader = response.responses.front().partitions.front().current_leader;
  const auto node = std::ranges::find(response.node_endpoints, leader.leader_id,
                                      &protocol::FetchResponse::NodeEndpoint::node_id);
  std::optional<client::Address> address;
  if (node != response.node_endpoints.end())
    address = client::Address{node->host, static_cast<std::uint16_t>(node->port)};
  location_.found(leader.leader_id, leader.leader_epoch, std::move(address));
}

void MetadataFollower::answered(const client::Address& from,
                                Result<protocol::FetchResponse, client::Error> response) {
  if (!response) {
    if (response.error().kind == client::Error::Kind::kStopped) return;
    location_.lost(from);
    return fetch_after(kFetchRetryDelay);
  }
  const ErrorCode refusal = protocol::error_from_wire(response->error_code);
  if (refusal != ErrorCode::kNone || response->responses.empty() ||
      response->responses.front().partitions.empty()) {
    const std::string why = concat("The controller at ", from.to_string(),
                                   " refuses to show its metadata: ", protocol::error_name(refusal));
    logger.error(why);
    if (refusal == ErrorCode::kInconsistentClusterId)
      give_up(concat(why, ". This broker belongs to cluster ", node_.cluster_id));
    return fetch_after(kDelayAfterDamage);
  }
  const std::int32_t epoch_before = location_.leader().epoch;
  note_leader(*response);
  const auto& data = response->responses.front().partitions.front();
  if (data.error_code != 0) {
    const bool is_news = location_.leader().epoch != epoch_before;
    if (!is_news && location_.leader().id < 0) location_.lost(from);
    return fetch_after(is_news ? std::chrono::milliseconds(0) : kFetchRetryDelay);
  }
  if (data.snapshot_id.end_offset >= 0)
    return fetch_snapshot({data.snapshot_id.end_offset, data.snapshot_id.epoch}, std::make_shared<Buffer>());
  threads_.run_blocking([this, answer = std::move(*response)] {
    take(answer.responses.front().partitions.front());
    fetch();
  });
}

void MetadataFollower::take(const protocol::FetchResponse::PartitionData& data) {
  const MutexLock lock(copying_);
  if (stopped_) return;
  if (data.diverging_epoch.end_offset >= 0) return copy_.truncate();
  high_watermark_ = std::max(high_watermark_, data.high_watermark);
  const ByteView records = data.records ? data.records->contiguous() : ByteView();
  if (const auto taken = copy_.take(records, high_watermark_); !taken) {
    logger.fatal("Cannot follow the metadata after offset ", copy_.applied_end() - 1, ": ", taken.error(),
                 ". This broker keeps the state that it has until the next start");
    stopped_ = true;
    return give_up(taken.error());
  }
  {
    const MutexLock state(state_);
    if (start_offset_ < 0) start_offset_ = data.high_watermark;
  }
  publish();
}

void MetadataFollower::publish() {
  const std::int32_t leader = location_.leader().id;
  if (copy_.image()->controller_id() != leader) copy_.set_controller_id(leader);
  if (const std::string why = controller::unsupported_reason(copy_.image()->features()); !why.empty()) {
    logger.fatal(why);
    stopped_ = true;
    return give_up(why);
  }
  const controller::ImageChanges changes = copy_.take_changes();
  note_controllers(changes);
  const std::int64_t last = copy_.applied_end() - 1;
  if (last > published_ || !changes.empty()) publisher_(copy_.image(), changes);
  const MutexLock lock(state_);
  published_ = last;
  changed_.notify_all();
}

// The configured ones may be gone when the next leader has to be found.
void MetadataFollower::note_controllers(const controller::ImageChanges& changes) {
  const controller::ControllerMap& controllers = copy_.image()->controllers();
  for (const std::int32_t id : changes.controllers) {
    const auto found = controllers.find(id);
    if (found == controllers.end() || found->second->endpoints.empty()) continue;
    const controller::Endpoint& endpoint = found->second->endpoints.front();
    location_.add({endpoint.host, endpoint.port});
  }
}

void MetadataFollower::fetch_snapshot(controller::OffsetAndEpoch id, std::shared_ptr<Buffer> bytes) {
  const ControllerLocation::Leader leader = location_.leader();
  if (!leader.address) return fetch_after(kFetchRetryDelay);
  protocol::FetchSnapshotRequest request;
  request.cluster_id = node_.cluster_id;
  request.replica_id = node_.id;
  request.max_bytes = kBytesMax;
  auto& topic = request.topics.emplace_back();
  topic.name = kTopic;
  auto& partition = topic.partitions.emplace_back();
  partition.current_leader_epoch = leader.epoch;
  partition.snapshot_id.end_offset = id.offset;
  partition.snapshot_id.epoch = id.epoch;
  partition.position = static_cast<std::int64_t>(bytes->size());
  partition.replica_directory_id = node_.directory_id;
  servers_.send<protocol::FetchSnapshotResponse>(
      *leader.address, std::move(request), {.timeout = kFetchTimeout},
      [this, id, bytes](Result<protocol::FetchSnapshotResponse, client::Error> response) {
        if (!response && response.error().kind == client::Error::Kind::kStopped) return;
        const bool is_whole =
            response && !response->topics.empty() && !response->topics.front().partitions.empty();
        // A newer snapshot may have replaced this one: the next fetch names it.
        if (!is_whole || response->topics.front().partitions.front().error_code != 0)
          return fetch_after(kFetchRetryDelay);
        const auto& part = response->topics.front().partitions.front();
        const ByteView more = part.unaligned_records ? part.unaligned_records->contiguous() : ByteView();
        bytes->insert(bytes->end(), more.begin(), more.end());
        if (static_cast<std::int64_t>(bytes->size()) < part.size && !more.empty())
          return fetch_snapshot(id, bytes);
        threads_.run_blocking([this, id, bytes] {
          {
            const MutexLock lock(copying_);
            if (stopped_) return;
            if (const auto loaded = copy_.load(id, *bytes)) {
              logger.info("Loaded metadata up to offset ", id.offset, " from the controller's snapshot");
              high_watermark_ = std::max(high_watermark_, id.offset);
              publish();
            } else {
              logger.error("The controller's snapshot of the metadata cannot be read: ", loaded.error());
            }
          }
          fetch();
        });
      });
}

}  // namespace barnabas::broker
