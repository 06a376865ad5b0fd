// A consumer that is used over HTTP.
#pragma once

#include <chrono>
#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "client/consumer/classic_driver.h"
#include "client/consumer/consumer.h"

namespace barnabas::services::rest_proxy {

struct ConsumedRecord {
  // A key or a value.
  struct Part {
    std::optional<Buffer> bytes = {};
    std::optional<Buffer> schema_header = {};
  };
  TopicPartition partition;
  std::int64_t offset = 0;
  Part key = {}, value = {};
};

// Used on the thread of `post`, where its callbacks run, too; a destroyed instance drops them. Begin an
// operation only after the previous one has called back. Create it with make_shared.
class Instance : public std::enable_shared_from_this<Instance>, private client::ClassicDriver::Listener {
 public:
  using Time = std::chrono::steady_clock::time_point;
  template <class T>
  using Next = std::move_only_function<void(Result<T, client::Error>)>;
  using Records = std::vector<ConsumedRecord>;

  struct Settings {
    std::string group;
    std::optional<std::int64_t> reset = client::kLatest;  // as in ConsumerOptions
    bool commits = true;  // before each poll, and before it gives up partitions
    bool committed_only = false;
  };
  // `cluster` outlives the instance. Joins and fetches, which block their connections, use `own`.
  Instance(client::Sender& cluster, std::shared_ptr<client::Sender> own, client::Post post,
           Settings settings);

  bool is_subscribed() const { return member_ != nullptr; }
  std::set<std::string> topics() const { return member_ ? member_->topics() : std::set<std::string>(); }
  const client::Positions& positions() const { return consumer_.positions(); }
  bool is_idle() const { return !is_subscribed() && positions().empty(); }
  bool has_failed() const { return failure_.has_value(); }
  // Those that its user has named, in a subscription or an assignment; none for a pattern.
  std::set<std::string> named_topics() const;
  // Stops reading and leaves the group without a commit, also during an operation. Polls get the error until
  // the next subscription or assignment.
  void expel(client::Error why);

  // Calls back when no rebalance is under way, or after ten seconds.
  void when_settled(Next<void> next);
  // Both replace the partitions, and call back as when_settled() does.
  void subscribe(client::Subscription subscription, std::string pattern, Next<void> next);
  void assign(std::vector<TopicPartition> partitions, Next<void> next);
  // Commits if the instance does so by itself, gives up the partitions and leaves the group.
  void unsubscribe(Task next);
  // The same at any time; a poll that is under way gets no records. Only destroy the instance afterwards.
  void abandon(Task next);

  // Calls back shortly after the first records have arrived, or at the deadline. Only the first record may
  // exceed `bytes_max`. Call delivered() afterwards.
  void poll(Time deadline, std::size_t bytes_max, Next<Records> next);
  // The next poll returns the records from these offsets again.
  void delivered(const client::Positions& unsent);

  // Without offsets: those behind the delivered records.
  void commit(std::optional<client::CommittedOffsets> offsets, Next<void> next);
  void committed(Next<client::CommittedOffsets> next);
  // Offsets may be kEarliest and kLatest. Partitions that the instance does not have are ignored.
  void seek(const client::Positions& wanted, Task next);
  // To the first record that is not older than the time in ms, or else to the end.
  void seek_by_time(client::Positions times, Next<void> next);

 private:
  struct Poll {
    std::size_t bytes_left = 0;
    Next<Records> next;
    Records records = {};
  };

  template <class T, class Take>
  client::Callback<T> later(Take take);
  void on_revoked(Task done) override;
  void on_assigned(std::vector<TopicPartition> partitions, bool continues) override;
  void on_failed(client::Error error) override;

  void begin_reading(const std::vector<TopicPartition>& partitions, client::Positions kept);
  void resolve(client::Positions wanted, std::move_only_function<void(client::Positions)> next);
  void seek_each(std::map<std::int64_t, client::Leaders> by_time, Next<void> next);
  void settle();
  void move_back(const client::Positions& positions);
  void commit_by_itself(Task next);
  void collect();
  bool take(const client::ReceivedRecord& received);
  void end_poll_after(std::chrono::milliseconds time);
  void end_poll();

  client::Sender& cluster_;
  const std::shared_ptr<client::Sender> own_;
  const client::Post post_;
  const Settings settings_;
  const client::Admin admin_;
  const client::Coordinator coordinator_;
  const std::shared_ptr<Task> wake_;  // for the consumer, which is created before weak_from_this() works
  client::Consumer consumer_;
  std::shared_ptr<client::ClassicDriver> member_;  // null without a subscription
  std::string pattern_;                            // of the subscription; empty for a list of topics
  std::set<TopicPartition> unplaced_;     // without an offset and without `reset`; polls fail until a seek
  std::optional<client::Error> failure_;  // until the next subscription or assignment
  bool is_settled_ = true;
  std::uint64_t assignment_ = 0;  // changes with the partitions, so that late answers are ignored
  Next<void> waiting_;            // for is_settled_
  std::uint64_t wait_ = 0;        // changes with `waiting_` and `poll_`, so that old timers are ignored
  std::optional<Poll> poll_;
  client::Positions undelivered_;  // the first offsets that the current poll has read
  client::Positions committed_;
};

}  // namespace barnabas::services::rest_proxy
