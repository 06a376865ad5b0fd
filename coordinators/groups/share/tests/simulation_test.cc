// Simulation of many members that join, leave, stall and change their subscriptions, while topics are
// created, grow and are deleted, initializations fail and the coordinator restarts.
#include <gtest/gtest.h>

#include <map>
#include <set>

#include "common/random.h"
#include "common/strings/text.h"
#include "coordinators/groups/share/target_assignment.h"
#include "coordinators/groups/share/tests/harness.h"

namespace barnabas::groups::share {
namespace {

class Simulation {
 public:
  Simulation(std::uint64_t seed, int members) : random_(seeded_random(seed)) {
    Settings settings;
    settings.max_size = members;
    harness_ = std::make_unique<Harness>(settings);
    harness_->answers_at_once = false;
    for (int i = 0; i < members; ++i)
      members_.push_back(std::make_unique<TestMember>(*harness_, concat("m", i)));
  }

  // All members join at about the same time.
  void join_all() {
    for (const auto& member : members_) {
      member->beat();
      harness_->advance(3);
    }
    expect_epochs_never_back();
  }

  void step() {
    TestMember& member = *members_[random_->below(members_.size())];
    switch (random_->below(20)) {
      case 0:
        member.leave();
        break;
      case 1:
        member.topics = some_topics();
        break;
      case 2:
        grow_topic(topic_name());
        break;
      case 3:
        delete_topic(topic_name());
        break;
      case 4:
        // Some sessions expire, however many members there are.
        harness_->advance(static_cast<std::int64_t>(random_->below(600'000 / members_.size())));
        break;
      case 5:
        if (members_.size() > 100 && random_->below(40) > 0) break;  // replaying the log takes long
        expect_restart_changes_nothing();
        break;
      case 6:
      case 7:
      case 8:
        if (!harness_->asked.empty()) harness_->answer_initialization(random_->below(3) > 0);
        break;
      default:
        member.beat();
    }
    expect_epochs_never_back();
  }

  // All remaining members send heartbeats until nothing changes.
  void settle() {
    for (int round = 0; round < 8; ++round) {
      while (!harness_->asked.empty()) harness_->answer_initialization();
      harness_->advance(round < 2 ? 30'000 : 1'000);
      for (const auto& member : members_) {
        if (member->epoch() > 0 || round == 0) member->beat();
      }
    }
    ASSERT_TRUE(harness_->asked.empty());
  }

  void assign_every(std::int32_t interval_ms) {
    harness_->cluster->timing_of_all.assignment_interval_ms = interval_ms;
  }
  std::size_t size() const { return harness_->group().members().size(); }

  void expect_convergence() {
    const Group* group = harness_->protocol->find("g");
    ASSERT_NE(group, nullptr);
    EXPECT_FALSE(assignment_pending(*group, *harness_->cluster));
    std::map<Uuid, std::set<std::int32_t>> assigned;
    std::set<std::string> subscribed;
    for (const auto& member : members_) {
      if (group->find(member->id()) == nullptr) continue;
      EXPECT_EQ(member->epoch(), group->epoch()) << "the epoch of " << member->id();
      EXPECT_EQ(member->has(), group->target(member->id())) << "the target of " << member->id();
      EXPECT_EQ(member->has(), group->find(member->id())->assigned);
      subscribed.insert(member->topics.begin(), member->topics.end());
      for (const auto& [id, partitions] : member->has()) {
        const auto topic = harness_->cluster->topic(id);
        ASSERT_TRUE(topic) << member->id() << " has a topic that is gone";
        const auto& wanted = member->topics;
        EXPECT_NE(std::find(wanted.begin(), wanted.end(), topic->name), wanted.end())
            << member->id() << " has what it does not subscribe to";
        assigned[id].insert(partitions.begin(), partitions.end());
      }
    }
    for (const std::string& name : subscribed) {
      const auto topic = harness_->cluster->topic(name);
      if (!topic) continue;
      const auto initialized = group->states()->initialized.find(topic->id);
      ASSERT_NE(initialized, group->states()->initialized.end()) << name << " has no state";
      EXPECT_EQ(static_cast<std::int32_t>(assigned[topic->id].size()), topic->partitions)
          << "partitions of " << name << " are assigned to nobody";
    }
  }

 private:
  std::string topic_name() { return concat("t", random_->below(5)); }
  std::vector<std::string> some_topics() {
    std::set<std::string> out;
    for (std::uint64_t i = 0; i <= random_->below(3); ++i) out.insert(topic_name());
    return {out.begin(), out.end()};
  }
  void grow_topic(const std::string& name) {
    const auto topic = harness_->cluster->topic(name);
    harness_->cluster->add(name,
                           (topic ? topic->partitions : 1) + static_cast<std::int32_t>(random_->below(5)));
  }
  void delete_topic(const std::string& name) {
    const auto topic = harness_->cluster->topic(name);
    if (!topic) return;
    harness_->cluster->remove(name);
    if (random_->below(4) == 0) return;  // the coordinator missed the deletion
    Records records;
    harness_->protocol->topics_deleted({topic->id}, records);
    harness_->append(std::move(records));
  }
  void expect_restart_changes_nothing() {
    const std::string before = Harness::picture(*harness_->protocol);
    harness_->restart();
    EXPECT_EQ(Harness::picture(*harness_->protocol), before);
  }
  void expect_epochs_never_back() {
    const Group* group = harness_->protocol->find("g");
    if (group == nullptr) return;
    EXPECT_GE(group->epoch(), epoch_) << "the group's epoch goes back";
    EXPECT_LE(group->target_epoch(), group->epoch());
    epoch_ = group->epoch();
    for (const auto& [id, member] : group->members()) EXPECT_LE(member.epoch, group->target_epoch()) << id;
  }

  std::unique_ptr<Random> random_;
  std::unique_ptr<Harness> harness_;
  std::vector<std::unique_ptr<TestMember>> members_;
  std::int32_t epoch_ = 0;
};

TEST(ShareGroupSimulation, SmallGroupsConverge) {
  for (std::uint64_t seed = 1; seed <= 40; ++seed) {
    SCOPED_TRACE(concat("seed ", seed));
    Simulation simulation(seed, 12);
    for (int i = 0; i < 300; ++i) simulation.step();
    simulation.settle();
    simulation.expect_convergence();
    if (HasFailure()) return;
  }
}

TEST(ShareGroupSimulation, AThousandChangingMembersConverge) {
  for (std::uint64_t seed = 1; seed <= 2; ++seed) {
    SCOPED_TRACE(concat("seed ", seed));
    Simulation simulation(seed, 1'000);
    simulation.assign_every(1'000);
    simulation.join_all();
    EXPECT_EQ(simulation.size(), 1'000u);
    for (int i = 0; i < 5'000; ++i) simulation.step();
    EXPECT_GT(simulation.size(), 500u);
    EXPECT_LT(simulation.size(), 1'000u);
    simulation.settle();
    simulation.expect_convergence();
    if (HasFailure()) return;
  }
}

TEST(ShareGroupSimulation, AThousandMembersShareEvenly) {
  Settings settings;
  settings.max_size = 1'000;
  Harness harness(settings);
  harness.cluster->timing_of_all.assignment_interval_ms = 1'000;
  harness.cluster->add("t", 400);
  std::vector<std::unique_ptr<TestMember>> members;
  for (int i = 0; i < 1'000; ++i) {
    members.push_back(std::make_unique<TestMember>(harness, concat("m", i)));
    members.back()->beat();
    harness.advance(3);
  }
  for (int round = 0; round < 2; ++round) {
    harness.advance(1'000);
    for (const auto& member : members) member->beat();
  }
  std::map<std::int32_t, std::size_t> sharers;
  for (const auto& member : members) {
    EXPECT_EQ(member->epoch(), harness.group().epoch());
    EXPECT_GE(member->partitions(), 1u);
    EXPECT_LE(member->partitions(), 2u);
    for (const auto& [topic, partitions] : member->has()) {
      for (const std::int32_t partition : partitions) ++sharers[partition];
    }
  }
  ASSERT_EQ(sharers.size(), 400u);
  for (const auto& [partition, count] : sharers) EXPECT_LE(count, 3u) << partition;
}

}  // namespace
}  // namespace barnabas::groups::share
