#include "client/consumer/group_member.h"

#include <algorithm>

namespace barnabas::client {
namespace {

using protocol::ErrorCode;
using std::chrono::milliseconds;

constexpr milliseconds kSessionTimeout(45'000), kRebalanceTimeout(60'000);
constexpr milliseconds kHeartbeatInterval(1'000), kPauseAfterError(100);
constexpr int kBeatsBetweenLooks = 3;  // at the topics

// Each request is sent once, because GroupMember::recover() decides about the next one.
Admin once(Sender& sender, milliseconds time = milliseconds(10'000)) {
  return Admin(sender, {.total = time, .attempt = time});
}

std::int32_t partitions_of(const std::vector<Topic>& sorted, const std::string& name) {
  const auto found = std::ranges::lower_bound(sorted, name, {}, &Topic::name);
  return found == sorted.end() || found->name != name ? 0
                                                      : static_cast<std::int32_t>(found->partitions.size());
}

std::vector<std::string> names_in(const PartitionCounts& counts) {
  std::vector<std::string> names;
  names.reserve(counts.size());
  for (const auto& [name, count] : counts) names.push_back(name);
  return names;
}

}  // namespace

GroupMember::GroupMember(Sender& cluster, Sender& joining, Post post, std::string group,
                         Subscription subscription, Listener& listener)
    : cluster_(cluster),
      joining_(joining),
      post_(std::move(post)),
      coordinator_{std::move(group)},
      subscription_(std::move(subscription)),
      listener_(listener) {}

// `take` gets only a success.
template <class T, class Take>
Callback<T> GroupMember::later(Take take) {
  return posted<T>(post_, weak_from_this(), [this, next = std::move(take)](Result<T, Error> outcome) mutable {
    if (!outcome) return recover(outcome.error());
    next(std::move(*outcome));
  });
}

void GroupMember::pause(milliseconds time, void (GroupMember::*next)()) {
  cluster_.after(time, posted<void>(post_, weak_from_this(), [this, next](const Result<void, Error>& due) {
                   if (due) (this->*next)();
                 }));
}

// Joins if the member has not, or if the topics differ from those of the assignment.
void GroupMember::look() {
  const auto decide = [this](bool has_changed) {
    if (has_changed || !is_stable_) return rejoin();
    pause(kHeartbeatInterval, &GroupMember::beat);
  };
  if (!subscription_.matches && watched_.empty()) return decide(false);
  const auto names = subscription_.matches ? std::nullopt : std::optional(names_in(watched_));
  once(cluster_).run(
      find_topics(names, false), later<std::vector<Topic>>([this, decide](const auto& found) {
        const std::set<std::string> before = subscription_.topics;
        if (subscription_.matches) {
          subscription_.topics.clear();
          for (const Topic& topic : found)
            if (!topic.internal && subscription_.matches(topic.name)) subscription_.topics.insert(topic.name);
        }
        decide(before != subscription_.topics || std::ranges::any_of(watched_, [&](const auto& one) {
                 return partitions_of(found, one.first) != one.second;
               }));
      }));
}

void GroupMember::rejoin() {
  if (!std::exchange(is_stable_, false)) return join();
  listener_.on_revoked([weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->join();
  });
}

void GroupMember::join() {
  watched_.clear();
  const auto joined = [this](const protocol::JoinGroupResponse& response) {
    const bool needs_id = response.error_code == protocol::wire(ErrorCode::kMemberIdRequired);
    if (response.error_code != 0 && !needs_id) return recover(refusal(response.error_code).error());
    membership_.member = response.member_id;
    if (needs_id) return join();
    membership_.generation = response.generation_id;
    lead(response);
  };
  // Other members may have asked for Kafka's default of five minutes.
  once(joining_, std::chrono::minutes(6))
      .run(join_group(coordinator_, membership_, subscription_.topics, {kSessionTimeout, kRebalanceTimeout}),
           later<protocol::JoinGroupResponse>(joined));
}

// Only the leader gets the members, and so has topics to look up.
void GroupMember::lead(const protocol::JoinGroupResponse& joined) {
  for (const std::string& topic : topics_of_members(joined)) watched_[topic] = 0;
  if (watched_.empty()) return synchronize(joined);
  once(cluster_).run(find_topics(names_in(watched_), false),
                     later<std::vector<Topic>>([this, joined](const auto& found) {
                       for (auto& [name, count] : watched_) count = partitions_of(found, name);
                       synchronize(joined);
                     }));
}

void GroupMember::synchronize(const protocol::JoinGroupResponse& joined) {
  const auto synchronized = [this](std::vector<TopicPartition> partitions) {
    is_stable_ = true;
    const std::int32_t before = std::exchange(assigned_generation_, membership_.generation);
    pause(kHeartbeatInterval, &GroupMember::beat);
    listener_.on_assigned(std::move(partitions), before >= 0 && before + 1 == membership_.generation);
  };
  once(joining_, kRebalanceTimeout)
      .run(sync_group(coordinator_, membership_, joined, watched_),
           later<std::vector<TopicPartition>>(synchronized));
}

void GroupMember::beat() {
  const auto answered = [this](const Result<void, Error>& outcome) {
    if (!outcome) return recover(outcome.error());
    if (++beats_ % kBeatsBetweenLooks == 0) return look();
    pause(kHeartbeatInterval, &GroupMember::beat);
  };
  once(cluster_).run(send_heartbeat(coordinator_, membership_),
                     posted<void>(post_, weak_from_this(), answered));
}

void GroupMember::recover(const Error& error) {
  if (error.code == ErrorCode::kUnknownMemberId || error.code == ErrorCode::kIllegalGeneration) {
    if (error.code == ErrorCode::kUnknownMemberId) membership_.member.clear();
    assigned_generation_ = -1;
    return rejoin();
  }
  if (error.code == ErrorCode::kRebalanceInProgress) return rejoin();
  if (!error.may_pass()) return listener_.on_failed(error);
  *coordinator_.node = -1;
  pause(kPauseAfterError, is_stable_ ? &GroupMember::beat : &GroupMember::look);
}

void GroupMember::leave(Callback<void> done) {
  if (membership_.member.empty()) return done({});
  Admin(cluster_, {.total = milliseconds(5'000), .goes_on = [] { return true; }})
      .run(leave_group(coordinator_, membership_.member), std::move(done));
}

}  // namespace barnabas::client
