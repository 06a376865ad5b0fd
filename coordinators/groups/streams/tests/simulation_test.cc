// Seeded simulation of members that join, leave, stall and lose their connection. Checks the named invariants
// after every step.
#include <gtest/gtest.h>

#include "common/random.h"
#include "common/strings/text.h"
#include "coordinators/groups/streams/tests/harness.h"

namespace barnabas::groups::streams {
namespace {

class Simulation {
 public:
  Simulation(std::uint64_t seed, std::size_t members, std::size_t threads)
      : random_(seeded_random(seed * 7919 + 1)) {
    harness_.cluster->add("t", members > kMany ? 250 : 1 + below(10));
    for (std::size_t i = 0; i < members; ++i) {
      HeartbeatCommand join = joining(concat("m-", i), word_count(), concat("p-", i / threads));
      if (below(members > kMany ? 50 : 2) == 0) join.endpoint = Endpoint{concat("host-", i / threads), 7'000};
      members_.push_back(std::make_unique<TestMember>(harness_, std::move(join)));
    }
  }

  // All members join at about the same time.
  void join_all() {
    harness_.cluster->config.assignment_interval_ms = 1'000;
    for (auto& member : members_) {
      member->beat();
      harness_.create_missing();
      harness_.advance(3);
    }
    check();
  }
  std::size_t size() const { return harness_.group().members().size(); }

  void step() {
    TestMember& member = *members_[random_->next() % members_.size()];
    switch (below(40)) {
      case 0:
        member.leave();
        break;
      case 1:
        pass(20'000 + below(40'000));  // some sessions expire
        break;
      case 2:
        harness_.cluster->config.standby_replicas = below(3);
        break;
      case 3:
        harness_.cluster->config.assignment_interval_ms = below(2) * 1'000;
        break;
      case 4:
        harness_.cluster->config.initial_rebalance_delay_ms = below(2) * 3'000;
        break;
      case 5:
        if (members_.size() > kMany && below(40) > 0) break;  // replaying the log takes long
        harness_.restart();
        break;
      case 6:
        member.lazy = !member.lazy;
        break;
      default:
        member.beat();
        harness_.create_missing();
        pass(below(200));
    }
    if (members_.size() <= kMany || ++steps_ % 50 == 0) check();
  }

  // All members send heartbeats until nothing changes.
  void settle() {
    for (auto& member : members_) member->lazy = false;
    for (int round = 0; round < 20; ++round) {
      for (auto& member : members_) {
        member->beat();
        harness_.create_missing();
      }
      harness_.advance(1'500);
      check();
    }
  }

  void check_converged() {
    EXPECT_EQ(harness_.state(), "Stable");
    std::map<std::pair<std::string, std::int32_t>, int> owners;
    for (const auto& member : members_) {
      EXPECT_EQ(member->owned(), harness_.group().target(member->id())) << member->id();
      for (const auto& [subtopology, numbers] : member->owned().active) {
        for (const std::int32_t number : numbers) ++owners[{subtopology, number}];
      }
    }
    const std::int32_t tasks = harness_.cluster->topic("t")->partitions;
    for (const char* subtopology : {"0", "1"}) {
      for (std::int32_t number = 0; number < tasks; ++number) {
        const int had_by = owners[{subtopology, number}];
        EXPECT_EQ(had_by, 1) << subtopology << "_" << number;
      }
    }
  }

 private:
  static constexpr std::size_t kMany = 100;

  // Divides the time among many members, so that each gets its turn in the same time.
  void pass(std::int64_t ms) {
    harness_.advance(members_.size() > kMany ? ms * 20 / static_cast<std::int64_t>(members_.size()) : ms);
  }

  // NoActiveTaskOwnedTwice, NoTaskTwiceInAProcess, and what GroupInvariants checks.
  void check() {
    if (harness_.protocol->find("g") == nullptr) return;
    const Group& group = harness_.group();
    std::set<std::pair<std::string, std::int32_t>> active;
    // A member gets the standby of a task while it revokes the active task.
    std::map<std::string, std::map<std::pair<std::string, std::int32_t>, std::string>> by_process;
    for (const auto& [id, member] : group.members()) {
      for (const AssignedTasks* some : {&member.assigned, &member.pending_revocation}) {
        const TaskSet owned = numbers_of(some->active);
        for (const auto& [subtopology, numbers] : owned) {
          for (const std::int32_t number : numbers) {
            const bool fresh = active.insert({subtopology, number}).second;
            ASSERT_TRUE(fresh) << "NoActiveTaskOwnedTwice: " << subtopology << "_" << number;
          }
        }
        for (const TaskSet* tasks : {&owned, &some->standby}) {
          for (const auto& [subtopology, numbers] : *tasks) {
            for (const std::int32_t number : numbers) {
              const auto [owner, fresh] = by_process[member.process_id].insert({{subtopology, number}, id});
              const bool is_demoted =
                  owner->second == id && some == &member.pending_revocation && tasks == &owned;
              ASSERT_TRUE(fresh || is_demoted) << "NoTaskTwiceInAProcess: " << subtopology << "_" << number;
            }
          }
        }
      }
    }
    invariants_.check(harness_);
  }

  std::int32_t below(std::uint32_t limit) { return static_cast<std::int32_t>(random_->next() % limit); }

  Harness harness_;
  std::unique_ptr<Random> random_;
  std::vector<std::unique_ptr<TestMember>> members_;
  GroupInvariants<Harness> invariants_;
  int steps_ = 0;
};

TEST(StreamsGroupSimulation, SmallGroupsKeepTheirInvariantsAndSettle) {
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    SCOPED_TRACE(concat("seed ", seed));
    Simulation simulation(seed, 2 + seed % 8, 1 + seed % 3);
    for (int i = 0; i < 300 && !testing::Test::HasFatalFailure(); ++i) simulation.step();
    simulation.settle();
    simulation.check_converged();
    if (testing::Test::HasFailure()) return;
  }
}

TEST(StreamsGroupSimulation, AThousandChangingMembersSettle) {
  Simulation simulation(1, 1'000, 4);
  simulation.join_all();
  EXPECT_EQ(simulation.size(), 1'000u);
  for (int i = 0; i < 3'000 && !testing::Test::HasFatalFailure(); ++i) simulation.step();
  EXPECT_GT(simulation.size(), 500u);
  EXPECT_LT(simulation.size(), 1'000u);
  simulation.settle();
  simulation.check_converged();
}

TEST(StreamsGroupSimulation, TwoHundredMembersSettle) {
  Harness harness;
  harness.cluster->add("wide", 600);
  harness.cluster->config.assignment_interval_ms = 1'000;
  harness.cluster->config.standby_replicas = 1;
  std::vector<std::unique_ptr<TestMember>> members;
  for (int i = 0; i < 200; ++i) {
    members.push_back(std::make_unique<TestMember>(
        harness, joining(concat("m-", i), one_step("wide", true), concat("p-", i / 4))));
  }
  for (int round = 0; round < 16; ++round) {
    for (auto& member : members) {
      member->beat();
      harness.create_missing();
      harness.advance(20);
    }
  }
  EXPECT_EQ(harness.state(), "Stable");
  for (const auto& member : members) EXPECT_EQ(member->active_tasks(), 3u);
}

}  // namespace
}  // namespace barnabas::groups::streams
