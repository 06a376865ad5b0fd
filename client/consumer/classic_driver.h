// Runs the calls of a ClassicMember, and never blocks.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "client/consumer/classic_member.h"
#include "client/consumer/posted.h"

namespace barnabas::client {

struct Subscription {
  std::set<std::string> topics = {};
  // In place of `topics`: chooses among all topics that are not internal.
  std::function<bool(const std::string&)> matches = {};
};

// Sends heartbeats and joins again by itself, also when topics or partitions appear. Used on the thread of
// `post`. Create it with make_shared; it stops when it is destroyed.
class ClassicDriver : public std::enable_shared_from_this<ClassicDriver> {
 public:
  class Listener {
   public:
    virtual ~Listener() = default;
    // The member must stop reading. It joins again when `done` is called.
    virtual void on_revoked(Task done) = 0;
    // With `continues`, no other member has had partitions that this one keeps.
    virtual void on_assigned(std::vector<TopicPartition> partitions, bool continues) = 0;
    // An error that does not pass. Nothing more is sent.
    virtual void on_failed(Error error) = 0;
  };

  // The references outlive the member. A join blocks the connections of `joining` until the group is
  // complete.
  ClassicDriver(Sender& cluster, Sender& joining, Post post, std::string group, Subscription subscription,
                Listener& listener);

  void start() { look(); }
  // Tells the coordinator, also during a join. Destroy the member after this call; `done` still runs.
  void leave(Callback<void> done);

  const Membership& membership() const { return member_.membership(); }
  const std::set<std::string>& topics() const { return subscription_.topics; }

 private:
  template <class T, class Take>
  Callback<T> later(Take take);
  void pause(std::chrono::milliseconds time, void (ClassicDriver::*next)());
  void look();
  void rejoin();
  void join();
  void synchronize(const ClassicMember::Joined& joined, const std::vector<Topic>& found);
  void beat();
  void recover(const Error& error);

  Sender& cluster_;
  Sender& joining_;
  const Post post_;
  const Coordinator coordinator_;
  Subscription subscription_;  // with a pattern, `topics` has those that match
  Listener& listener_;
  ClassicMember member_;
  bool is_stable_ = false;
  std::int32_t assigned_generation_ = -1;
  int beats_ = 0;
};

}  // namespace barnabas::client
