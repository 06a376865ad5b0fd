#include "node/simulation/round.h"

#include <list>

#include "common/logging.h"
#include "node/simulation/backup_check.h"
#include "node/simulation/clients/requests.h"
#include "node/simulation/copy_check.h"
#include "node/simulation/inspector.h"
#include "node/simulation/mishaps.h"
#include "node/simulation/resizer.h"

namespace barnabas::node::simulation {
namespace {

constexpr Time kProgressTimeout = 60s;  // for any kind of progress
constexpr Time kLastEpisode = 25s;      // No later one begins, except the first.

// Repeats the steps of a workload on a thread of its own.
struct Runner {
  void run() {
    while (!ends) {
      try {
        if (scheduler().now() < rests_from) {
          workload->step();
          ++steps;
          reach(name);
        }
      } catch (const Setback& setback) {
        note_detail(last_setback = concat(name, ": ", setback.text));
        workload->client().forget();
        scheduler().sleep(scheduler().dice().up_to(300ms));
      }
      scheduler().wait(this, scheduler().now() + scheduler().dice().up_to(2 * pause));
    }
  }

  std::string name;
  Time pause;  // the mean between two steps
  std::unique_ptr<Workload> workload;
  pthread_t thread{};
  Time rests_from = kNever;
  bool ends = false;
  int steps = 0;  // that have succeeded
  std::string last_setback = {};
};

class Round {
 public:
  explicit Round(const Plan& plan) : plan_(plan) {
    history_.tombstone_time = plan.tombstone_time;
    history_.producer_time = plan.producer_time;
    the_network().latency = plan.latency;
    the_network().window_bytes = plan.window_bytes;
    for (const int id : plan.nodes)
      hosts_.try_emplace(id, plan, id, store_, std::bind_front(&CopyCheck::see, &copies_));
    set_log_sink([this](std::string_view line) { read_log(scheduler().process().host, line); });
    before_violation([this](const std::string& text) { inspector_.show_records(text); });
    for (const auto& [key, value] : plan.choices) note_detail(concat(key, "=", value));
  }

  void run() {
    await("the cluster is founded", [this] {
      if (inspector_.require_whole() < plan_.controllers.size()) throw Setback{"a voter is missing"};
    });
    create_topics();
    start_workloads();
    await_steps();
    do disturb();
    while (scheduler().now() < kLastEpisode);
    await_steps();
    finish_workloads();
    inspect();
  }

 private:
  void read_log(int node, std::string_view line) {
    hosts_.at(node).read_log(line, lost_partitions_);
    if (line.contains("This controller is no voter") && mishaps_.has_undone_empty_disk(node))
      lost_vote_ = node;
  }

  void await(const std::string& goal, FunctionRef<void()> attempt) { await(goal, attempt, client_); }
  void await(const std::string& goal, FunctionRef<void()> attempt, Client& client) {
    for (const Time began = scheduler().now();; client.forget()) {
      mishaps_.tend();
      try {
        return attempt();
      } catch (const Setback& setback) {
        const Time waited = scheduler().now() - began;
        if (waited > kProgressTimeout)
          violate("progress", concat("not within a minute: ", goal, ": ", setback.text));
        scheduler().sleep(100ms + waited / 20);
      }
    }
  }

  void pass_time(Time time) {
    for (; time > 0s; time -= 200ms) {
      scheduler().sleep(std::min<Time>(time, 200ms));
      mishaps_.tend();
    }
  }

  void create_topics() {
    const auto create = [this](const char* topic, std::size_t count, Settings settings, bool may_be_tiered) {
      std::vector<Ids> replicas(count);
      for (Ids& ids : replicas) ids = dice_.sample(plan_.brokers, plan_.copies);
      settings.merge(plan_.topic_settings(may_be_tiered));
      await(concat(topic, " is created"), [&] { create_topic(client_, topic, replicas, settings); });
    };
    create(kPlain, dice_.between<std::size_t>(1, 2), {}, true);
    create(kKeyed, 1,
           {{"cleanup.policy", "compact"}, {"delete.retention.ms", concat(plan_.tombstone_time / 1ms)}},
           false);
    if (has_pipeline_) create(kOutput, dice_.between<std::size_t>(1, 2), {}, true);
    if (has_unclean_topic_)
      create(kUnclean, 1, {{"unclean.leader.election.enable", "true"}, {"min.insync.replicas", "1"}}, false);
    create(kExpiring, 1, {{"retention.ms", concat(Ledger::kRetention / 1ms)}}, dice_.one_in(2));
    for (const char* topic : {kQueue, kRenewed, kIdle}) create(topic, 1, {}, dice_.one_in(2));
    await("the coordinators exist", [this] {
      client_.coordinator("group");
      client_.coordinator("transaction", true);
      for (const char* topic : {"__consumer_offsets", "__transaction_state"})
        configure(client_, Resource::kTopic, topic, "internal.segment.bytes", "4096");
    });
  }

  // Writers come before readers, so that they also finish first.
  void start_workloads() {
    const auto add = [this](bool is_chosen, const char* name, Time pause,
                            std::unique_ptr<Workload> workload) {
      if (!is_chosen) return;
      Runner& runner =
          runners_.emplace_back(name, pause * dice_.pick({1, 4, 4, 12, 12}) / 4, std::move(workload));
      await(runner.name + " begin", [&runner] { runner.workload->prepare(); });
      runner.thread = scheduler().spawn(scheduler().process(), [&runner] { runner.run(); });
    };
    const auto some = [this, odds = dice_.pick({2, 4})] { return dice_.one_in(odds); };
    const bool shares = dice_.one_in(3), is_classic = dice_.one_in(4);
    add(true, "operations", 300ms, cluster_operator(scene_));
    add(true, "plain_writes", 100ms, idempotent_producer(scene_, kPlain));
    add(!dice_.one_in(3), "keyed_writes", 100ms, idempotent_producer(scene_, kKeyed));
    add(dice_.one_in(4), "expiring_writes", 300ms, idempotent_producer(scene_, kExpiring));
    add(some(), "renewed_writes", 300ms, idempotent_producer(scene_, kRenewed));
    add(shares || has_pipeline_, "queue_writes", 300ms, idempotent_producer(scene_, kQueue));
    add(true, "idle_writes", 1h, idempotent_producer(scene_, kIdle));
    add(some(), "old_transactions", 100ms, transactional_producer(scene_, 1));
    add(some(), "new_transactions", 100ms, transactional_producer(scene_, 2));
    add(has_pipeline_, "pipeline", 100ms, pipeline(scene_, dice_.between(1, 2)));
    add(dice_.one_in(4), "hasty_writes", 100ms, hasty_producer(scene_, kPlain));
    add(has_unclean_topic_, "unclean_writes", 100ms, hasty_producer(scene_, kUnclean));
    for (int count = 0; count < 2; ++count) {
      add(some(), "commits", 100ms, committer(scene_));
      add(is_classic, "classic_heartbeats", 400ms, classic_member(scene_));
      add(some(), "session_reads", 100ms, session_reader(scene_));
    }
    add(dice_.one_in(4), "consumer_heartbeats", 200ms, consumer_group(scene_));
    add(dice_.one_in(5), "streams_heartbeats", 200ms, streams_group(scene_));
    add(shares, "share_fetches", 200ms, share_consumer(scene_));
    add(true, "random_reads", 80ms, random_reader(scene_));
    if (!plan_.resizes) return;
    auto resizer = std::make_unique<Resizer>(plan_, history_, hosts_, store_);
    resizer_ = resizer.get();
    add(true, "resizing_steps", 600ms, std::move(resizer));
  }

  // Every workload completes a step. The operator may have left kRenewed deleted.
  void await_steps() {
    for (Runner& runner : runners_) runner.steps = 0;
    await("all workloads are served", [this] {
      std::string reason;
      for (Runner& runner : runners_) {
        if (runner.steps > 0 || runner.name == "renewed_writes") continue;
        scheduler().wake(&runner);
        reason = runner.last_setback.empty() ? runner.name : runner.last_setback;
      }
      if (!reason.empty()) throw Setback{reason};
    });
  }

  // The operator soon rests, since a cluster is not whole while replicas move.
  void await_whole() {
    runners_.front().rests_from = scheduler().now() + dice_.pick({0s, 2s});
    await("the cluster is whole", [this] {
      // The node cannot tell that its empty disk has removed the vote, and asks the operator.
      if (lost_vote_) add_voter(client_, describe_quorum(client_), *lost_vote_);
      if (resizer_ != nullptr) resizer_->require_removed(client_, mishaps_);
      inspector_.require_whole();
    });
    lost_vote_.reset();
    runners_.front().rests_from = kNever;
  }

  void require_readable() {
    for (const auto& entry : history_.ledgers) {
      const std::int64_t end = entry.second.end();
      if (end == 0 || entry.first.topic == kRenewed) continue;
      await("all records are readable", [&] { inspector_.require_readable(entry.first, end); });
    }
  }

  void pause() {
    if (dice_.one_in(2)) scheduler().wake(&runners_.front());
    pass_time(dice_.up_to(dice_.pick<Time>({20ms, 500ms, 500ms, 3s, 3s, 6s})));
  }

  void begin_fault(int node) {
    mishaps_.begin_fault(node);
    copies_.check_voters();
    pause();
  }

  void end_fault() {
    if (mishaps_.has_only_filled_disks()) require_readable();
    if (dice_.one_in(4)) {
      mishaps_.try_restart();
      pause();
    }
    if (dice_.one_in(2)) check_service();
    mishaps_.end_fault();
  }

  // Faults begin and end in any order.
  void scatter_faults() {
    for (int left = dice_.pick({1, 2, 3, 4, 6}); left > 0;) {
      if (dice_.one_in(1 + static_cast<int>(mishaps_.lasting()))) {
        begin_fault(dice_.one_in(2) ? mishaps_.victim() : dice_.element(plan_.nodes));
        --left;
      } else {
        end_fault();
        pause();
      }
    }
  }

  // As in a hasty rolling restart, each node's fault begins as soon as the one before has ended.
  void roll_faults() {
    for (const int node : dice_.sample(plan_.nodes, 3)) {
      begin_fault(node);
      if (mishaps_.lasting() > 0) end_fault();
    }
  }

  // The nodes fail one after the other.
  void pile_faults() {
    for (const int node : dice_.sample(plan_.nodes, dice_.pick<std::size_t>({2, 3, 3, 5}))) begin_fault(node);
  }

  void disturb() {
    history_.calm_since = scheduler().now();
    history_.troubled.clear();
    pass_time(dice_.up_to(2s));
    await_whole();
    if (resizer_ != nullptr) resizer_->maybe_add_node();
    mishaps_.begin_episode();
    if (resizer_ != nullptr) resizer_->maybe_remove_node(mishaps_);
    (this->*dice_.pick({&Round::scatter_faults, &Round::roll_faults, &Round::pile_faults}))();
    const bool is_long = dice_.one_in(mishaps_.lasting() > 2 ? 2 : 5);
    for (; mishaps_.lasting() > 1; pause()) end_fault();
    if (mishaps_.lasting() > 0) {
      if (is_long) pass_time(12s);  // The last fault outlasts most time-outs.
      end_fault();
    }
    mishaps_.end_episode();
    await_whole();
    note_step("the cluster is whole");
    require_readable();
    check_history();
    for (const auto& [partition, ledger] : history_.ledgers) ledger.check_skipped(false);
  }

  void check_history() {
    if (plan_.has_backup) await("the points are read", [this] { check_points(store_, history_, plan_); });
  }

  // What the cluster must still do while faults last.
  void check_service() {
    if (!mishaps_.spares_quorum()) return;
    await("a majority changes metadata", [this] {
      configure(client_, Resource::kTopic, kIdle, "segment.jitter.ms", concat(++history_.last_number));
    });
    if (!mishaps_.spares_partitions()) return;
    const Runner& writer = *std::next(runners_.begin());
    await("a majority takes records", [&writer, before = writer.steps] {
      if (writer.steps < before + 2) throw Setback{writer.last_setback};
    });
    reach("service_during_faults");
  }

  void finish_workloads() {
    for (Runner& runner : runners_) {
      runner.ends = true;
      scheduler().wake(&runner);
    }
    for (const Runner& runner : runners_) scheduler().join(runner.thread);
    await_whole();
    if (dice_.one_in(2)) await("each replica can lead", [this] { inspector_.require_preferred_leaders(); });
    for (Runner& runner : runners_) {
      runner.workload->client().forget();
      await(runner.name + " end", [&runner] { runner.workload->finish(); }, runner.workload->client());
    }
    note_step("the workloads have finished");
  }

  // A batch whose only copy is lost cannot be stored in order if the producer's next one has stayed.
  void judge(const Refusal& refusal) const {
    if (!history_.ledgers.at(refusal.partition).is_passed_over(*refusal.record) ||
        !lost_partitions_.contains(refusal.partition.to_string()))
      violate("producers_are_served", refusal.text);
  }

  void inspect() {
    PartitionStates states;
    client_.forget();
    await("the partitions are known", [&] { states = client_.states(); });
    for (const auto& entry : states)
      if (entry.first.topic != kUnclean)
        await("the replicas agree", [&] { inspector_.read_replicas(entry.first); });
    // By now, the records have shown which of the unanswered commits took effect.
    for (Transaction& transaction : history_.transactions)
      if (!transaction.group.empty())
        await("offsets are stable", [&] { inspector_.read_offset(transaction); });
    if (plan_.has_backup)
      await("the backup is complete", [this] { check_backup(store_, history_, client_); });
    check_history();
    for (const auto& [partition, ledger] : history_.ledgers) ledger.check_skipped(true);
    for (const Refusal& refusal : history_.refusals) judge(refusal);
    await("the disks are right", [this] { inspector_.read_disks(); });
  }

  Plan plan_;
  Dice& dice_ = scheduler().dice();
  const bool has_pipeline_ = dice_.one_in(3),
             has_unclean_topic_ = plan_.brokers.size() > 1 && dice_.one_in(4);
  History history_;
  const Scene scene_{plan_, history_};
  Disk store_{"/store", 2ms};
  Hosts hosts_;
  Client client_{plan_};
  Mishaps mishaps_{plan_, hosts_, store_, history_};
  Inspector inspector_{scene_, hosts_, client_};
  CopyCheck copies_{plan_, hosts_, history_};
  Resizer* resizer_ = nullptr;  // of a runner
  std::optional<int> lost_vote_;
  std::set<std::string> lost_partitions_;
  std::list<Runner> runners_;  // The operator is the first, and the writer of kPlain the second.
};

}  // namespace

void run_round(const Plan& plan) {
  Round round(plan);
  round.run();
  pass();
}

}  // namespace barnabas::node::simulation
