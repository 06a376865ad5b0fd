#include "broker/cluster/metadata_follower.h"

#include <algorithm>
#include <utility>

#include "broker/cluster/metadata_fetch.h"
#include "broker/cluster/peers.h"
#include "common/logging.h"
#include "common/strings/text.h"
#include "common/topic_partition.h"
#include "controller/features.h"
#include "protocol/messages/fetch_snapshot_request.h"

namespace barnabas::broker {
namespace {

using protocol::ErrorCode;

const Logger follower_logger("broker.MetadataFollower");

constexpr std::int32_t kMaxBytes = 8 << 20;
constexpr std::chrono::milliseconds kWait(500);
constexpr std::chrono::milliseconds kFetchTimeout(2'000);  // controller.quorum.request.timeout.ms
constexpr std::chrono::milliseconds kFetchRetryDelay(20);
// Counts from the sending of a fetch, so it must outlast two waits. A controller answers for up to 2 s after
// it is replaced, so the lease ends before any session of 4 s or more.
constexpr std::int64_t kMetadataLeaseMs = 2'000;
constexpr std::chrono::seconds kDelayAfterDamage(1);
// A leader that was replaced also lacks committed records, but resigns within three seconds.
constexpr std::chrono::milliseconds kDelayAfterDoubt(100);
constexpr int kDoubtsToRefuse = 40;
constexpr std::string_view kOtherClusterAdvice =
    ". Either this node has a wrong volume, cluster id or controller address, or the controllers have begun "
    "a new cluster by mistake. Check these settings and the topics of both clusters. If nobody needs the "
    "topics of one cluster, stop its nodes and rename their log directories, so that they start empty "
    "(docs/troubleshooting.md)";

// During an election, the others still name the leader that has ended. A fetch that waits to connect there
// again keeps this broker from finding the new one, so the first of those waits are short.
client::ClusterOptions follower_options(std::int32_t id, const ControllerLocation& location) {
  client::ClusterOptions options = Peers::options("metadata", id, location.security());
  options.reconnect.initial = std::chrono::milliseconds(2);
  return options;
}

}  // namespace

MetadataFollower::MetadataFollower(network::IoThreads& threads, ControllerLocation& location, Node node,
                                   controller::HistoryFile history, QuorumTraffic& traffic)
    : threads_(threads),
      location_(location),
      node_(std::move(node)),
      servers_(threads, follower_options(node_.id, location_), traffic),
      copy_(node_.cluster_id),
      history_(std::move(history)) {
  location_.start_over(history_.mark().epoch);
}

Result<void, std::string> MetadataFollower::start(controller::Controller::Publisher publisher) {
  publisher_ = std::move(publisher);
  fetch();
  std::string addresses;
  for (const auto& node : location_.nodes())
    addresses += concat(addresses.empty() ? "" : ", ", node.address.to_string());
  constexpr std::chrono::seconds kBetweenWarnings(10);
  ReleasableLock lock(state_);
  while (!changed_.wait_for(lock, kBetweenWarnings,
                            [this]() REQUIRES(state_) { return !failure_.empty() || published_ >= 0; }))
    follower_logger.warn("Waiting for metadata from the controllers at ", addresses,
                         ". A majority of them must run and reach each other");
  if (!failure_.empty()) return unexpected(failure_);
  return {};
}

bool MetadataFollower::await(std::int64_t offset, std::chrono::milliseconds timeout) {
  ReleasableLock lock(state_);
  return changed_.wait_for(lock, timeout, [this, offset] { return published_ >= offset; });
}

controller::QuorumStatus MetadataFollower::status() {
  const ControllerLocation::Leader leader = location_.leader();
  const MutexLock lock(state_);
  status_.state = leader.address ? "observer" : "unattached";
  status_.leader_id = leader.address ? leader.id : -1;
  status_.epoch = leader.epoch;
  return status_;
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

void MetadataFollower::fetch_more() {
  if (refuses_leader_) return fetch_after(kDelayAfterDoubt);
  fetch();
}

void MetadataFollower::fetch() {
  const ControllerLocation::Leader leader = location_.leader();
  controller::MetadataFetch wanted;
  wanted.replica = {node_.id, node_.directory_id};
  wanted.leader_epoch = leader.epoch;
  wanted.wait_ms = kWait.count();
  wanted.bytes_max = kMaxBytes;
  controller::HistoryMark mark;
  {
    const MutexLock lock(copying_);
    if (stopped_) return;
    wanted.offset = copy_.end().offset;
    wanted.last_epoch = copy_.end().epoch;
    wanted.high_watermark = high_watermark_;
    if (!leader.is_confirmed)
      mark = std::ranges::max(history_.mark(), copy_.last_applied(), {}, &controller::HistoryMark::offset);
  }
  if (mark.is_set()) mark.ask_in(wanted);
  const client::Address to = leader.address ? *leader.address : location_.next_node();
  asked_ms_ = node_.clock.monotonic_ms();
  servers_.send<protocol::FetchResponse>(
      to, metadata_fetch_request(node_.cluster_id, wanted), {.timeout = kFetchTimeout},
      [this, to, mark](const Result<protocol::FetchResponse, client::Error>& response) {
        if (response) return answered(to, mark, fetched_metadata(*response));
        if (response.error().kind == client::Error::Kind::kStopped) return;
        lease_until_ms_ = INT64_MIN;  // a broker without a connection may be fenced at once
        note_contact(to, QuorumContact::Answer::kNone);
        location_.lost(to);
        fetch_after(kFetchRetryDelay);
      });
}

void MetadataFollower::note_contact(const client::Address& asked, QuorumContact::Answer answer) {
  node_.contact.note(asked, answer, location_, node_.clock.monotonic_ms());
}

void MetadataFollower::note_leader(const controller::FetchedMetadata& answer) {
  std::optional<client::Address> address;
  if (!answer.leader_endpoints.empty())
    address = client::Address{answer.leader_endpoints.front().host, answer.leader_endpoints.front().port};
  location_.found(answer.leader_id, answer.leader_epoch, std::move(address));
}

void MetadataFollower::doubt(const client::Address& leader) {
  const MutexLock lock(copying_);
  if (++doubts_ >= kDoubtsToRefuse && !refuses_leader_.exchange(true))
    follower_logger.error(history_.refusal(leader.to_string()));
  if (published_ < 0) discard_copy();
  location_.start_over(std::max(history_.mark().epoch, copy_.end().epoch));
  fetch_after(kDelayAfterDoubt);
}

void MetadataFollower::answered(const client::Address& from, const controller::HistoryMark& asked_for,
                                controller::FetchedMetadata answer) {
  using enum QuorumContact::Answer;
  note_contact(from, answer.error == ErrorCode::kNone ? kOfLeader : kOfOther);
  if (answer.error != ErrorCode::kNone && answer.error != ErrorCode::kBrokerNotAvailable &&
      answer.leader_epoch < 0) {
    const std::string why = concat("The controller at ", from.to_string(),
                                   " refuses to show its metadata: ", protocol::error_name(answer.error));
    follower_logger.error(
        why, answer.error == ErrorCode::kClusterAuthorizationFailed
                 ? ". Add the principal of the nodes to super.users; without logins, it is User:ANONYMOUS"
                 : "");
    if (answer.error == ErrorCode::kInconsistentClusterId) {
      strangers_.insert(from.to_string());
      const auto is_stranger = [this](const auto& node) {
        return strangers_.contains(node.address.to_string());
      };
      // One node alone may have lost its disk.
      const auto nodes = location_.nodes();
      if (2 * std::ranges::count_if(nodes, is_stranger) >= std::ssize(nodes))
        give_up(concat(why, ". This broker belongs to cluster ", node_.cluster_id, kOtherClusterAdvice));
    }
    location_.lost(from);
    return fetch_after(kDelayAfterDamage);
  }
  const std::int32_t epoch_before = location_.leader().epoch;
  note_leader(answer);
  if (answer.error == ErrorCode::kUnknownLeaderEpoch) return doubt(from);
  if (answer.error != ErrorCode::kNone) {
    const bool is_news = location_.leader().epoch != epoch_before;
    if (!is_news) location_.lost(from);
    return fetch_after(is_news ? std::chrono::milliseconds(0) : kFetchRetryDelay);
  }
  if (asked_for.is_set() && asked_for.is_missing_in(answer)) return doubt(from);
  location_.confirm(from);
  doubts_ = 0;
  if (published_ >= 0) refuses_leader_ = false;
  if (asked_for.is_set()) return fetch();
  if (answer.snapshot) return fetch_snapshot(*answer.snapshot, std::make_shared<Buffer>());
  threads_.run_blocking(work::kReplication, [this, answer = std::move(answer)] {
    take(answer);
    fetch_more();
  });
}

void MetadataFollower::take(const controller::FetchedMetadata& answer) {
  const MutexLock lock(copying_);
  if (stopped_) return;
  if (answer.diverging) return copy_.truncate();
  high_watermark_ = std::max(high_watermark_, answer.high_watermark);
  const std::int64_t end_before = copy_.end().offset;
  if (const auto taken = copy_.take(answer.records, high_watermark_); !taken) {
    follower_logger.fatal("Cannot follow the metadata after offset ", copy_.applied_end() - 1, ": ",
                          taken.error(), ". This broker keeps the state that it has until the next start");
    stopped_ = true;
    const std::string& why = taken.error().message;
    // A message of several sentences has its own next step.
    return give_up(concat(
        "Cannot follow the controller's metadata: ", why,
        why.contains(". ")
            ? ""
            : ". Check that this version supports the cluster's levels, and read the controller's log"));
  }
  {
    const MutexLock state(state_);
    status_.high_watermark = copy_.applied_end();
    status_.log_end_offset = copy_.end().offset;
    status_.fetched_records += copy_.end().offset - end_before;
    if (copy_.applied_end() >= high_watermark_) status_.current_at_ms = node_.clock.monotonic_ms();
    // A new leader's high watermark can be below what this node has seen. Its newer logs would be strays.
    if (start_offset_ < 0 && answer.high_watermark > std::max<std::int64_t>(history_.mark().offset, 0))
      start_offset_ = answer.high_watermark;
  }
  publish();
  if (answer.high_watermark > 0 && published_ + 1 >= high_watermark_)
    lease_until_ms_ = asked_ms_ + kMetadataLeaseMs;
}

void MetadataFollower::discard_copy() {
  copy_ = controller::MetadataCopy(node_.cluster_id);
  high_watermark_ = -1;
  const MutexLock lock(state_);
  start_offset_ = -1;
}

// Only the whole log shows whether it fits the node's data. Until then nothing of it is published or noted.
bool MetadataFollower::accept_first_image() {
  {
    const MutexLock lock(state_);
    if (start_offset_ < 0 || copy_.applied_end() < start_offset_) return false;
  }
  if (!node_.is_foreign(*copy_.image())) {
    refuses_leader_ = false;
    return true;
  }
  if (!refuses_leader_.exchange(true))
    follower_logger.error(controller::other_history_message(
        concat(location_.leader().id), "it knows neither this broker nor one of its topics"));
  discard_copy();
  location_.start_over(history_.mark().epoch);
  return false;
}

void MetadataFollower::publish() {
  if (published_ < 0 && !accept_first_image()) return;
  history_.note(copy_.last_applied());
  const std::int32_t leader = location_.leader().id;
  if (copy_.image()->controller_id() != leader) copy_.set_controller_id(leader);
  if (const std::string why = controller::unsupported_reason(copy_.image()->features()); !why.empty()) {
    follower_logger.fatal(why);
    stopped_ = true;
    return give_up(why);
  }
  const controller::ImageChanges changes = copy_.take_changes();
  note_controllers(changes);
  node_.contact.set_voters(copy_.voters().voters());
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
  request.max_bytes = kMaxBytes;
  auto& topic = request.topics.emplace_back();
  topic.name = kMetadataTopic;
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
        threads_.run_blocking(work::kReplication, [this, id, bytes] {
          {
            const MutexLock lock(copying_);
            if (stopped_) return;
            if (const auto loaded = copy_.load(id, *bytes)) {
              follower_logger.info("Loaded metadata up to offset ", id.offset,
                                   " from the controller's snapshot");
              high_watermark_ = std::max(high_watermark_, id.offset);
              publish();
            } else {
              follower_logger.error("The controller's snapshot of the metadata cannot be read: ",
                                    loaded.error());
              return fetch_after(kDelayAfterDamage);
            }
          }
          fetch_more();
        });
      });
}

}  // namespace barnabas::broker
