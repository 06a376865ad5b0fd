#include "client/consumer/classic_driver.h"

namespace barnabas::client {
namespace {

using std::chrono::milliseconds;

constexpr milliseconds kRebalanceTimeout(60'000);
constexpr milliseconds kHeartbeatInterval(1'000), kPauseAfterError(100);
constexpr int kBeatsBetweenLooks = 3;  // at the topics

// Each request is sent once, because ClassicDriver::recover() decides about the next one.
Admin once(Sender& sender, milliseconds time = milliseconds(10'000)) {
  return Admin(sender, {.total = time, .attempt = time});
}

}  // namespace

ClassicDriver::ClassicDriver(Sender& cluster, Sender& joining, Post post, std::string group,
                             Subscription subscription, Listener& listener)
    : cluster_(cluster),
      joining_(joining),
      post_(std::move(post)),
      coordinator_{std::move(group)},
      subscription_(std::move(subscription)),
      listener_(listener),
      member_(coordinator_, {.rebalance_timeout = kRebalanceTimeout}) {}

// `take` gets only a success.
template <class T, class Take>
Callback<T> ClassicDriver::later(Take take) {
  return posted<T>(post_, weak_from_this(), [this, next = std::move(take)](Result<T, Error> outcome) mutable {
    if (!outcome) return recover(outcome.error());
    next(std::move(*outcome));
  });
}

void ClassicDriver::pause(milliseconds time, void (ClassicDriver::*next)()) {
  cluster_.after(time, posted<void>(post_, weak_from_this(), [this, next](const Result<void, Error>& due) {
                   if (due) (this->*next)();
                 }));
}

// Joins if the member has not, or if the topics differ from those of the assignment.
void ClassicDriver::look() {
  const auto decide = [this](bool has_changed) {
    if (has_changed || !is_stable_) return rejoin();
    pause(kHeartbeatInterval, &ClassicDriver::beat);
  };
  if (!subscription_.matches && member_.watched().empty()) return decide(false);
  const auto names = subscription_.matches ? std::nullopt : std::optional(member_.watched());
  once(cluster_).run(find_topics(names, false), later<std::vector<Topic>>([this, decide](const auto& found) {
                       const std::set<std::string> before = subscription_.topics;
                       if (subscription_.matches) {
                         subscription_.topics.clear();
                         for (const Topic& topic : found)
                           if (!topic.internal && subscription_.matches(topic.name))
                             subscription_.topics.insert(topic.name);
                       }
                       decide(before != subscription_.topics || member_.is_outdated(found));
                     }));
}

void ClassicDriver::rejoin() {
  if (!std::exchange(is_stable_, false)) return join();
  listener_.on_revoked([weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->join();
  });
}

void ClassicDriver::join() {
  const auto answered = [this](const ClassicMember::Joined& joined) {
    const auto has_joined = member_.take(joined);
    if (!has_joined) return recover(has_joined.error());
    if (!*has_joined) return join();
    if (member_.watched().empty()) return synchronize(joined, {});
    once(cluster_).run(find_topics(member_.watched(), false),
                       later<std::vector<Topic>>(std::bind_front(&ClassicDriver::synchronize, this, joined)));
  };
  // Other members may have asked for Kafka's default of five minutes.
  once(joining_, std::chrono::minutes(6))
      .run(member_.join(subscription_.topics), later<ClassicMember::Joined>(answered));
}

void ClassicDriver::synchronize(const ClassicMember::Joined& joined, const std::vector<Topic>& found) {
  const auto synchronized = [this](std::vector<TopicPartition> partitions) {
    is_stable_ = true;
    const std::int32_t before = std::exchange(assigned_generation_, membership().generation);
    pause(kHeartbeatInterval, &ClassicDriver::beat);
    listener_.on_assigned(std::move(partitions), before >= 0 && before + 1 == membership().generation);
  };
  once(joining_, kRebalanceTimeout)
      .run(member_.synchronize(joined, found), later<std::vector<TopicPartition>>(synchronized));
}

void ClassicDriver::beat() {
  const auto answered = [this](const Result<void, Error>& outcome) {
    if (!outcome) return recover(outcome.error());
    if (++beats_ % kBeatsBetweenLooks == 0) return look();
    pause(kHeartbeatInterval, &ClassicDriver::beat);
  };
  once(cluster_).run(member_.heartbeat(), posted<void>(post_, weak_from_this(), answered));
}

void ClassicDriver::recover(const Error& error) {
  if (member_.take_error(error.code)) {
    if (!member_.is_member()) assigned_generation_ = -1;
    return rejoin();
  }
  if (!error.may_pass()) return listener_.on_failed(error);
  *coordinator_.node = -1;
  pause(kPauseAfterError, is_stable_ ? &ClassicDriver::beat : &ClassicDriver::look);
}

void ClassicDriver::leave(Callback<void> done) {
  if (membership().member.empty()) return done({});
  Admin(cluster_, {.total = milliseconds(5'000), .goes_on = [] { return true; }})
      .run(member_.leave(), std::move(done));
}

}  // namespace barnabas::client
