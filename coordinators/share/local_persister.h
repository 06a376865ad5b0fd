// The share coordinator for callers within this broker: creates __share_group_state when it is first needed,
// and retries while a shard is not ready.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>

#include "common/scheduler.h"
#include "coordinators/share/persister.h"

namespace barnabas::share {

// Thread-safe. The references in Environment must outlive it, and it must outlive the scheduler's last
// callback. A request that waits for a retry is a timer and does not block a thread. After about five seconds
// it fails with the coordinator's error.
class LocalPersister final : public Persister {
 public:
  struct Environment {
    Persister& coordinator;
    Scheduler& scheduler;
    std::function<bool()> topic_exists;
    // Calls `done` once the topic exists or could not be created.
    std::function<void(Task done)> create_topic;
  };
  explicit LocalPersister(Environment environment) : environment_(std::move(environment)) {}

  // Stops all retries.
  void shut_down() { shut_down_ = true; }

  void initialize(SharePartitionKey key, std::int32_t state_epoch, std::int64_t start_offset,
                  coordinators::Answerer<StateResult> answerer) override;
  void read(SharePartitionKey key, std::int32_t leader_epoch,
            coordinators::Answerer<PartitionState> answerer) override;
  void read_summary(SharePartitionKey key, std::int32_t leader_epoch,
                    coordinators::Answerer<StateSummary> answerer) override;
  void write(SharePartitionKey key, StateWrite state, coordinators::Answerer<StateResult> answerer) override;
  void remove(SharePartitionKey key, coordinators::Answerer<StateResult> answerer) override;

 private:
  template <class Answer>
  struct Question;
  template <class Answer>
  void begin(std::function<void(coordinators::Answerer<Answer>)> ask,
             coordinators::Answerer<Answer> answerer);
  template <class Answer>
  void attempt(std::shared_ptr<Question<Answer>> question);
  template <class Answer>
  void ask(std::shared_ptr<Question<Answer>> question);

  const Environment environment_;
  std::atomic<bool> shut_down_{false};
};

}  // namespace barnabas::share
