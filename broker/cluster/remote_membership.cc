#include "broker/cluster/remote_membership.h"

#include <algorithm>
#include <future>
#include <thread>
#include <utility>

#include "common/logging.h"
#include "common/strings/text.h"
#include "controller/features.h"
#include "protocol/messages/broker_heartbeat_request.h"

namespace barnabas::broker {
namespace {

using protocol::ErrorCode;

const Logger remote_membership_logger("kafka.server.BrokerLifecycleManager");

constexpr std::chrono::milliseconds kRegistrationPause(100);
// Between heartbeats while this broker waits for the controller.
constexpr std::chrono::milliseconds kShortPause(20);
// Stops without the controller's consent after this time, within the ten seconds that Docker gives a
// container.
constexpr std::chrono::seconds kStopTimeout(7);

// If no controller answers for this time, no other broker can become leader.
constexpr std::chrono::milliseconds kMaxSilence(1'500);

std::string refusal_text(ErrorCode error, const std::string& cluster_id) {
  switch (error) {
    case ErrorCode::kDuplicateBrokerRegistration:
      return "another process with this node.id is in the cluster, or was until a few seconds ago";
    case ErrorCode::kInconsistentClusterId:
      return concat("this broker belongs to cluster ", cluster_id, ", the controller to another one");
    case ErrorCode::kUnsupportedVersion:
      return "the cluster uses a feature level that this version does not support";
    default:
      return std::string(protocol::error_name(error));
  }
}

// The next step once the start gives up. `error` is kNone if no controller has answered.
std::string_view registration_remedy(ErrorCode error) {
  switch (error) {
    case ErrorCode::kNone:
      return ". Start the controllers, and check their addresses and logs";
    case ErrorCode::kDuplicateBrokerRegistration:
      return ". If this node replaces that process, stop that process, wait a few seconds, and start again. "
             "A new node needs an unused node.id";
    case ErrorCode::kInconsistentClusterId:
      return ". Check the controllers' addresses and this node's volume (docs/troubleshooting.md)";
    case ErrorCode::kUnsupportedVersion:
      return ". Run a version that supports the cluster's levels (docs/cluster.md)";
    case ErrorCode::kClusterAuthorizationFailed:
      return ". Add this node's principal to super.users of the controllers. If it is User:ANONYMOUS, that "
             "gives all rights to every client without a login";
    default:
      return ". Look for the reason in the active controller's log";
  }
}

void put_disk_usage(const controller::DiskUsage& usage, protocol::BrokerHeartbeatRequest& request) {
  request.survey_id = usage.survey;
  request.total_bytes = usage.total_bytes;
  request.free_bytes = usage.free_bytes;
  for (const bool is_copy : {false, true})
    for (const auto& [name, bytes] : is_copy ? usage.copies : usage.logs) {
      auto& log = request.log_sizes.emplace_back();
      log.topic = name.topic;
      log.partition_index = name.partition;
      log.bytes = bytes;
      log.is_copy = is_copy;
    }
  for (const controller::DirectorySpace& directory : usage.directories) {
    auto& space = request.log_dir_spaces.emplace_back();
    space.id = directory.id;
    space.total_bytes = directory.total_bytes;
    space.free_bytes = directory.free_bytes;
    space.is_cordoned = directory.is_cordoned;
  }
  request.has_failed_log_dir = usage.has_failed_directory;
  request.throttles_receiving = usage.throttles_receiving;
  request.throttles_sending = usage.throttles_sending;
  request.throttles_log_dir_moves = usage.throttles_directory_moves;
}

}  // namespace

void RemoteMembership::register_broker(std::function<void(Registered)> done) {
  protocol::BrokerRegistrationRequest request;
  {
    const MutexLock lock(mutex_);
    request = registration_;
  }
  environment_.controller.ask<protocol::BrokerRegistrationResponse>(
      std::move(request), settings_.session_timeout,
      [done = std::move(done)](Registered response) { done(std::move(response)); });
}

Result<void, std::string> RemoteMembership::join(const controller::BrokerDescription& broker) {
  {
    const MutexLock lock(mutex_);
    registration_.broker_id = settings_.broker_id;
    registration_.cluster_id = settings_.cluster_id;
    registration_.incarnation_id = settings_.incarnation_id;
    for (const controller::Endpoint& endpoint : broker.endpoints) {
      auto& listener = registration_.listeners.emplace_back();
      listener.name = endpoint.listener;
      listener.host = endpoint.host;
      listener.port = endpoint.port;
      listener.security_protocol = endpoint.security_protocol;
    }
    controller::FeatureRanges features = broker.features;
    features[std::string(controller::kMinIsrOfBroker)] = {0, broker.min_isr};
    for (const auto& [name, range] : features) {
      auto& feature = registration_.features.emplace_back();
      feature.name = name;
      feature.min_supported_version = range.min;
      feature.max_supported_version = range.max;
    }
    registration_.rack = broker.rack;
    registration_.log_dirs = directories_ = broker.directories;
    std::ranges::sort(registration_.log_dirs);
    registration_.previous_broker_epoch = broker.previous_broker_epoch;
  }
  const auto deadline = std::chrono::steady_clock::now() + settings_.join_timeout;
  bool told = false;
  while (true) {
    std::promise<Registered> promise;
    register_broker([&promise](Registered response) { promise.set_value(std::move(response)); });
    const Registered response = promise.get_future().get();
    const ErrorCode error = response ? protocol::error_from_wire(response->error_code) : ErrorCode::kNone;
    if (response && error == ErrorCode::kNone) {
      epoch_ = response->broker_epoch;
      break;
    }
    const std::string why =
        response ? refusal_text(error, settings_.cluster_id) : response.error().to_string();
    // After a crash, Apache Kafka's controller waits until the session of the previous process has ended.
    const bool may_pass = !response || error == ErrorCode::kDuplicateBrokerRegistration ||
                          error == ErrorCode::kKafkaStorageError;
    if (!may_pass || std::chrono::steady_clock::now() >= deadline)
      return unexpected(concat("Broker ", settings_.broker_id, " cannot register with the controller: ", why,
                               registration_remedy(error)));
    if (!std::exchange(told, true)) remote_membership_logger.info("Waiting for the registration: ", why);
    std::this_thread::sleep_for(kRegistrationPause);
  }
  remote_membership_logger.info("Registered broker ", settings_.broker_id, " with epoch ", epoch_.load());
  beat();
  if (!environment_.await(epoch_, settings_.join_timeout))
    return unexpected(concat("The controller does not show this broker's registration in its metadata after ",
                             settings_.join_timeout.count(),
                             " ms. Check that a majority of the controllers runs, and read their logs"));
  return {};
}

Result<void, std::string> RemoteMembership::serve() {
  {
    const MutexLock lock(mutex_);
    wants_fence_ = false;
  }
  beat();
  ReleasableLock lock(mutex_);
  changed_.wait(lock, [this]() REQUIRES(mutex_) { return !is_fenced_ || stopped_; });
  return {};
}

void RemoteMembership::leave() {
  if (epoch_ < 0) return;
  {
    const MutexLock lock(mutex_);
    wants_stop_ = true;
  }
  beat();
  const auto deadline = std::chrono::steady_clock::now() + kStopTimeout;
  ReleasableLock lock(mutex_);
  while (!may_stop_ && std::chrono::steady_clock::now() < deadline) {
    const std::int64_t answers = answers_;
    if (!changed_.wait_for(lock, kMaxSilence, [&]() REQUIRES(mutex_) { return answers_ != answers; })) break;
  }
  if (!may_stop_)
    remote_membership_logger.warn(
        "Stopping, although the controller has not moved all partitions to other brokers");
  stopped_ = true;
}

void RemoteMembership::directories_changed(std::vector<Uuid> online) {
  {
    const MutexLock lock(mutex_);
    offline_.clear();
    for (const Uuid& id : directories_)
      if (std::ranges::find(online, id) == online.end()) offline_.push_back(id);
  }
  if (epoch_ >= 0) beat();
}

void RemoteMembership::report(controller::ReplicaReport replicas) {
  {
    const MutexLock lock(mutex_);
    if (!replicas.usage) replicas.usage = std::move(replicas_.usage);
    replicas_ = std::move(replicas);
    has_news_ = true;
  }
  if (epoch_ >= 0) beat();
}

controller::HealthVerdict RemoteMembership::exchange_vitals(controller::Vitals vitals) {
  ReleasableLock lock(mutex_);
  const bool is_news = vitals != vitals_ || vitals != controller::Vitals();
  vitals_ = std::move(vitals);
  controller::HealthVerdict verdict = verdict_;
  // Without a controller, the probes end.
  verdict_.should_probe = false;
  has_news_ |= is_news;
  lock.unlock();
  if (is_news) beat();
  return verdict;
}

void RemoteMembership::cordon(const std::vector<Uuid>& directories) {
  {
    const MutexLock lock(mutex_);
    if (std::exchange(cordoned_, directories) == directories) return;
    sends_cordons_ = true;
    has_news_ = true;
  }
  if (epoch_ >= 0) beat();
}

void RemoteMembership::after_cordon(Task done, std::chrono::milliseconds left) {
  bool is_heard = false;
  {
    const MutexLock lock(mutex_);
    is_heard = heard_cordoned_ == cordoned_ || stopped_;
  }
  if (is_heard || left.count() <= 0) return done();
  environment_.scheduler.after(kShortPause, [this, left, done = std::move(done)]() mutable {
    after_cordon(std::move(done), left - kShortPause);
  });
}

// Apache Kafka's controller can only move all partitions away from a broker with a full disk.
bool RemoteMembership::needs_fence() const {
  return wants_fence_ || (!controller_knows_full_ && !replicas_.full_directories.empty());
}

void RemoteMembership::brokers_changed() {
  {
    const MutexLock lock(mutex_);
    has_news_ = true;
  }
  beat_after(kShortPause);  // the heartbeat names the published offset, which includes the change by then
}

void RemoteMembership::beat_after(std::chrono::milliseconds delay) {
  const MutexLock lock(mutex_);
  if (stopped_) return;
  if (timer_ != 0) environment_.scheduler.cancel(timer_);
  timer_ = environment_.scheduler.after(delay, [this] {
    {
      const MutexLock fired(mutex_);
      timer_ = 0;
    }
    beat();
  });
}

void RemoteMembership::beat() {
  protocol::BrokerHeartbeatRequest request;
  request.broker_id = settings_.broker_id;
  request.broker_epoch = epoch_;
  request.current_metadata_offset = environment_.published();
  std::vector<Uuid> cordoned;
  {
    const MutexLock lock(mutex_);
    // The answer to the heartbeat under way begins the next one.
    if (stopped_ || std::exchange(beating_, true)) return;
    has_news_ = false;
    request.want_fence = needs_fence();
    request.want_shut_down = wants_stop_;
    request.delay_ms = vitals_.delay_ms;
    request.ailment = vitals_.ailment;
    request.silent_leaders = vitals_.silent_leaders;
    request.set_aside_for = verdict_.set_aside_for;
    request.offline_log_dirs = offline_;
    cordoned = cordoned_;
    if (sends_cordons_) request.cordoned_log_dirs = cordoned_;
    request.full_log_dirs = replicas_.full_directories;
    if (const auto usage = std::exchange(replicas_.usage, std::nullopt)) put_disk_usage(*usage, request);
    for (const controller::LeaderlessLog& log : replicas_.leaderless) {
      auto& told = request.leaderless_logs.emplace_back();
      told.topic_id = log.topic_id;
      told.partition_index = log.partition;
      told.leader_epoch = log.leader_epoch;
      told.last_epoch = log.last_epoch;
      told.last_epoch_start_offset = log.last_epoch_start;
      told.end_offset = log.end_offset;
      told.damage_start_offset = log.damage_from;
      told.damage_end_offset = log.damage_to;
      told.end_offset_after_cut = log.end_after_cut;
      told.start_offset = log.start_offset;
    }
  }
  environment_.controller.ask<protocol::BrokerHeartbeatResponse>(
      std::move(request), settings_.session_timeout / 2,
      [this, cordoned = std::move(cordoned)](const Heard& response) { heard(response, cordoned); });
}

std::chrono::milliseconds RemoteMembership::pause() {
  const bool waits = (is_fenced_ && !needs_fence()) || (wants_stop_ && !may_stop_);
  return waits || has_news_ ? kShortPause : settings_.interval;
}

void RemoteMembership::heard(const Heard& response, const std::vector<Uuid>& cordoned) {
  const ErrorCode error = response ? protocol::error_from_wire(response->error_code) : ErrorCode::kNone;
  std::chrono::milliseconds delay{};
  {
    const MutexLock lock(mutex_);
    beating_ = false;
    if (stopped_) return;
    if (!response && response.error().kind == client::Error::Kind::kUnsupportedVersion)
      sends_cordons_ = false;
    if (response && error == ErrorCode::kNone) {
      heard_cordoned_ = cordoned;
      verdict_ = {response->set_aside_for, response->should_probe};
      if (is_fenced_ != response->is_fenced && !wants_stop_)
        remote_membership_logger.info(response->is_fenced ? "The broker has been fenced"
                                                          : "The broker has been unfenced");
      is_fenced_ = response->is_fenced;
      controller_knows_full_ = response->knows_full_log_dirs;
      may_stop_ |= response->should_shut_down;
      ++answers_;
      changed_.notify_all();
    }
    delay = pause();
  }
  if (error == ErrorCode::kStaleBrokerEpoch || error == ErrorCode::kBrokerIdNotRegistered)
    return register_again();
  if (error != ErrorCode::kNone)
    remote_membership_logger.warn("The controller refuses a heartbeat: ", protocol::error_name(error));
  beat_after(response && error == ErrorCode::kNone ? delay : kRegistrationPause);
}

// The controller has lost or replaced the registration. The same process gets it back.
void RemoteMembership::register_again() {
  register_broker([this](const Registered& response) {
    if (response && response->error_code == 0) {
      remote_membership_logger.info("Registered again, with epoch ", response->broker_epoch);
      epoch_ = response->broker_epoch;
    } else if (response && response->error_code == protocol::wire(ErrorCode::kInvalidRegistration)) {
      // This is final, as it is at a start. A removed node gets it.
      remote_membership_logger.warn("Broker ", settings_.broker_id,
                                    " cannot register again, and sends no more heartbeats");
      const MutexLock lock(mutex_);
      stopped_ = may_stop_ = true;
      ++answers_;
      changed_.notify_all();
    }
    beat_after(kRegistrationPause);
  });
}

}  // namespace barnabas::broker
