#include "tools/clients/group_client.h"

#include <algorithm>
#include <thread>

#include "common/logging.h"

namespace barnabas::tools {
namespace {

using protocol::ErrorCode;
using std::chrono::steady_clock;

const Logger group_client_logger("org.apache.kafka.clients.consumer.internals.ConsumerCoordinator");

constexpr std::chrono::milliseconds kBetweenCounts{10'000};

std::chrono::milliseconds longest_join(const GroupSettings& group) {
  return std::max(group.connection.request_timeout, group.rebalance_timeout + std::chrono::seconds(5));
}

AdminSettings patient(const GroupSettings& group) {
  AdminSettings settings = group.connection;
  settings.api_timeout = std::max(settings.api_timeout, longest_join(group));
  return settings;
}

// Only the requests of a join wait that long for one response. The others must leave a silent coordinator
// before the member's session ends at the next one.
template <class T>
Result<T, client::Error> await_group(AdminClient& admin, const GroupSettings& group,
                                     client::AdminCall<T> call) {
  const client::Admin waiting(admin.sender(), {.total = patient(group).api_timeout,
                                               .attempt = longest_join(group),
                                               .goes_on = [] { return !stop_is_overdue(); }});
  return admin.attempt<T>({call.name, [&](const client::Admin&, client::Callback<T> done) {
                             waiting.run(std::move(call), std::move(done));
                           }});
}

}  // namespace

GroupClient::GroupClient(GroupSettings settings)
    : settings_(std::move(settings)), admin_(patient(settings_)), coordinator_{settings_.group} {}

GroupClient::~GroupClient() {
  if (generation_ < 0 || settings_.instance_id) return;
  admin_.limit_time(settings_.leave_timeout);
  try {
    (void)admin_.attempt(client::leave_group(coordinator_, member_));  // a refusal means that it has left
  } catch (const Failure& failure) {
    group_client_logger.warn("Cannot leave group ", settings_.group, ": ", failure.message());
  }
}

bool GroupClient::still_belongs(ErrorCode error) {
  switch (error) {
    case ErrorCode::kNone:
      return true;
    case ErrorCode::kRebalanceInProgress:
      return false;
    case ErrorCode::kUnknownMemberId:
      member_.clear();
      [[fallthrough]];
    case ErrorCode::kIllegalGeneration:  // with a new id, the rebalance would wait for the old one
      generation_ = -1;
      return false;
    default:
      throw Failure(error);
  }
}

protocol::JoinGroupResponse GroupClient::enter(const std::set<std::string>& topics) {
  const client::JoinOptions options{settings_.session_timeout, settings_.rebalance_timeout,
                                    settings_.offered};
  for (;;) {
    auto response = value_of(
        await_group(admin_, settings_, client::join_group(coordinator_, membership(), topics, options)));
    const ErrorCode error = protocol::error_from_wire(response.error_code);
    if (error == ErrorCode::kMemberIdRequired) {
      member_ = std::move(response.member_id);
    } else if (still_belongs(error)) {
      member_ = response.member_id;
      generation_ = response.generation_id;
      return response;
    }
  }
}

client::PartitionCounts GroupClient::count_partitions(const std::set<std::string>& topics) {
  next_count_ = steady_clock::now() + std::min(settings_.connection.cluster.metadata_max_age, kBetweenCounts);
  client::PartitionCounts counts;
  if (topics.empty()) return counts;
  const auto found =
      admin_.wait<client::FoundLeaders>("metadata", [&](const client::Admin& admin, auto done) {
        client::find_leaders(admin, {topics.begin(), topics.end()}, false, std::move(done));
      });
  for (const auto& [name, topic] : found.topics)
    counts[name] = static_cast<std::int32_t>(topic.partitions.size());
  return counts;
}

std::optional<std::vector<TopicPartition>> GroupClient::synchronize(
    const protocol::JoinGroupResponse& joined) {
  watched_ = client::topics_of_members(joined);
  counts_ = count_partitions(watched_);
  auto assigned =
      await_group(admin_, settings_, client::sync_group(coordinator_, membership(), joined, counts_));
  if (!assigned && !still_belongs(assigned.error().code)) return std::nullopt;
  return std::move(*assigned);
}

CommittedOffsets GroupClient::join(const std::set<std::string>& topics) {
  committed_.clear();  // if the join fails halfway, the old positions must not be committed
  std::optional<std::vector<TopicPartition>> assigned;
  while (!assigned) assigned = synchronize(enter(topics));
  next_heartbeat_ = steady_clock::now() + settings_.heartbeat_interval;
  return begin(*assigned);
}

CommittedOffsets GroupClient::begin(const std::vector<TopicPartition>& assigned) {
  committed_.clear();
  std::optional<CommittedOffsets> offsets;
  while (!offsets) {
    try {
      offsets = admin_.call(client::fetch_stable_offsets(coordinator_, assigned));
    } catch (const Failure& failure) {
      if (failure.code() != ErrorCode::kUnstableOffsetCommit) throw;
      if (stop_signal() != 0) admin_.stop();
      std::this_thread::sleep_for(settings_.connection.retry_backoff);
    }
  }
  for (const TopicPartition& partition : assigned) committed_[partition] = (*offsets)[partition];
  next_commit_ = steady_clock::now() + settings_.commit_interval.value_or(std::chrono::milliseconds(0));
  return committed_;
}

bool GroupClient::heartbeat() {
  const Time now = steady_clock::now();
  if (now < next_heartbeat_) return true;
  next_heartbeat_ = now + settings_.heartbeat_interval;
  const auto beaten = admin_.attempt(client::send_heartbeat(coordinator_, membership()));
  return (beaten || still_belongs(beaten.error().code)) &&
         (now < next_count_ || count_partitions(watched_) == counts_);
}

void GroupClient::commit(const Consumer& consumer, bool now) {
  if (!settings_.commit_interval || generation_ < 0) return;
  if (!now && steady_clock::now() < next_commit_) return;
  next_commit_ = steady_clock::now() + *settings_.commit_interval;
  CommittedOffsets changed;
  for (const auto& [partition, one] : consumer.to_commit(consumer.positions())) {
    const auto found = committed_.find(partition);
    if (one.offset >= 0 && found != committed_.end() && found->second.offset != one.offset)
      changed[partition] = one;
  }
  if (changed.empty()) return;
  try {
    admin_.call(client::commit_offsets({settings_.group}, changed, membership()));
    for (const auto& [partition, committed] : changed) committed_[partition] = committed;
  } catch (const Failure& failure) {
    group_client_logger.warn("Offset commit failed for group ", settings_.group, ": ", failure.message());
  }
}

void GroupClient::commit_now(const CommittedOffsets& offsets) {
  admin_.call(client::commit_offsets({settings_.group}, offsets, membership()));
}

}  // namespace barnabas::tools
