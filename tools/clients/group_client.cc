#include "tools/clients/group_client.h"

#include <algorithm>
#include <thread>

#include "common/logging.h"
#include "tools/admin/topics.h"

namespace barnabas::tools {
namespace {

using protocol::ErrorCode;
using std::chrono::steady_clock;

const Logger group_client_logger("org.apache.kafka.clients.consumer.internals.ConsumerCoordinator");
const Logger member_logger("org.apache.kafka.clients.consumer.internals.ConsumerHeartbeatRequestManager");

constexpr std::chrono::milliseconds kBetweenCounts{10'000}, kInstanceRetry{500};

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

// False if the member has to join again. Throws Failure for errors that do not pass.
template <class T>
bool has_succeeded(client::ClassicMember& member, const Result<T, client::Error>& outcome) {
  if (!outcome && !member.take_error(outcome.error().code)) throw Failure(outcome.error().code);
  return outcome.has_value();
}

}  // namespace

GroupClient::GroupClient(GroupSettings settings)
    : settings_(std::move(settings)),
      admin_(patient(settings_)),
      coordinator_{settings_.group},
      member_(settings_.servers_assign ? Member(Assigned(coordinator_, settings_))
                                       : Member(Classic(coordinator_, settings_))) {}

GroupClient::~GroupClient() {
  if (!is_member()) return;
  admin_.limit_time(settings_.leave_timeout);
  try {
    if (auto* assigned = std::get_if<Assigned>(&member_))
      send(*assigned, assigned->leave());
    else if (!settings_.instance_id)
      (void)admin_.attempt(std::get<Classic>(member_).leave());  // a refusal means that it has left
  } catch (const Failure& failure) {
    const Logger& of_protocol = settings_.servers_assign ? member_logger : group_client_logger;
    of_protocol.warn("Cannot leave group ", settings_.group, ": ", failure.message());
  }
}

bool GroupClient::is_member() const {
  return std::visit([](const auto& member) { return member.is_member(); }, member_);
}

CommittedOffsets GroupClient::join(const std::set<std::string>& topics) {
  return std::visit([&](auto& member) { return join(member, topics); }, member_);
}

CommittedOffsets GroupClient::join(Classic& member, const std::set<std::string>& topics) {
  committed_.clear();  // if the join fails halfway, the old positions must not be committed
  for (;;) {
    const auto joined = value_of(await_group(admin_, settings_, member.join(topics)));
    if (const auto taken = member.take(joined); !has_succeeded(member, taken) || !*taken) continue;
    const auto assigned = await_group(admin_, settings_, member.synchronize(joined, find_watched(member)));
    if (!has_succeeded(member, assigned)) continue;
    next_heartbeat_ = steady_clock::now() + settings_.heartbeat_interval;
    return begin(*assigned);
  }
}

CommittedOffsets GroupClient::join(Assigned& member, const std::set<std::string>& topics) {
  std::map<Uuid, std::string> names;
  for (const std::string& name : topics)
    if (const auto topic = find_topic(admin_, name, false)) names[topic->id] = name;
  std::vector<TopicPartition> partitions;
  do {
    partitions = member.accept(topics, names);
    std::erase_if(held_,
                  [&](const auto& one) { return std::ranges::find(partitions, one) == partitions.end(); });
  } while (!send(member, member.heartbeat()));
  CommittedOffsets committed = begin(partitions);
  kept_ = std::exchange(held_, {partitions.begin(), partitions.end()});
  return committed;
}

std::vector<Topic> GroupClient::find_watched(const Classic& member) {
  next_count_ = steady_clock::now() + std::min(settings_.connection.cluster.metadata_max_age, kBetweenCounts);
  if (member.watched().empty()) return {};
  return admin_.wait<std::vector<Topic>>("metadata", client::find_topics(member.watched(), false).begin);
}

bool GroupClient::send(Assigned& member, client::AdminCall<Assigned::Response> call) {
  const auto response = admin_.call(std::move(call));
  const ErrorCode error = protocol::error_from_wire(response.error_code);
  if (!member.take(response)) throw Failure(error, response.error_message);
  if (error == ErrorCode::kNone) {
    next_heartbeat_ = steady_clock::now() + std::chrono::milliseconds(response.heartbeat_interval_ms);
  } else if (error == ErrorCode::kUnreleasedInstanceId) {  // another member has not left yet
    if (stop_signal() != 0) admin_.stop();
    std::this_thread::sleep_for(kInstanceRetry);
  }
  return member.is_settled();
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
  if (auto* assigned = std::get_if<Assigned>(&member_)) return send(*assigned, assigned->heartbeat());
  Classic& member = std::get<Classic>(member_);
  next_heartbeat_ = now + settings_.heartbeat_interval;
  return has_succeeded(member, admin_.attempt(member.heartbeat())) &&
         (now < next_count_ || !member.is_outdated(find_watched(member)));
}

void GroupClient::commit(const Consumer& consumer, bool now) {
  if (!settings_.commit_interval || !is_member()) return;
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
    commit_now(changed);
    for (const auto& [partition, committed] : changed) committed_[partition] = committed;
  } catch (const Failure& failure) {
    group_client_logger.warn("Offset commit failed for group ", settings_.group, ": ", failure.message());
  }
}

void GroupClient::commit_now(const CommittedOffsets& offsets) {
  client::Membership membership = std::visit([](const auto& member) { return member.membership(); }, member_);
  // An empty group would take a commit without a generation for that of an admin.
  if (!is_member()) throw Failure(ErrorCode::kUnknownMemberId);
  admin_.call(client::commit_offsets({settings_.group}, offsets, membership));
}

}  // namespace barnabas::tools
