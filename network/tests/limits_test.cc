#include <gtest/gtest.h>

#include <algorithm>
#include <deque>

#include "network/connection_limits.h"
#include "network/memory_budget.h"

namespace barnabas::network {
namespace {

using Limit = Crowding::Limit;

class Crowd {
 public:
  struct Member {
    std::optional<Admission> admission;
    bool is_dismissed = false;
  };
  explicit Crowd(ConnectionLimits::Limits most)
      : limits(std::make_shared<ConnectionLimits>(std::move(most))) {}

  // Null if it is refused.
  Member* connect(const std::string& address = "x", const std::string& listener = "A") {
    crowding.reset();
    auto admission = limits->admit(listener, address, crowding);
    if (!admission) return nullptr;
    Member& member = members.emplace_back(std::move(admission));
    member.admission->note_request(std::ssize(members) * pause_ns);
    member.admission->on_dismissal([&member] { member.is_dismissed = true; });
    return &member;
  }
  // Whether the client is served. Connections that must close do so.
  bool join(const std::string& name, bool is_essential = false, const std::string& address = "x") {
    Member* member = connect(address);
    const bool stays = member != nullptr && member->admission->introduce({name, name, is_essential});
    for (Member& one : members)
      if (one.is_dismissed || (&one == member && !stays)) one.admission.reset();
    return stays;
  }
  int join_often(int times, const std::string& name, bool is_essential = false) {
    int served = 0;
    while (times-- > 0) served += join(name, is_essential) ? 1 : 0;
    return served;
  }
  std::int64_t dismissed() const { return std::ranges::count(members, true, &Member::is_dismissed); }

  std::shared_ptr<ConnectionLimits> limits;
  std::int64_t pause_ns = 60'000'000'000;  // between two connections
  std::deque<Member> members;
  std::optional<Crowding> crowding;
};

TEST(ConnectionLimits, LimitsTotalPerListenerAndPerAddress) {
  Crowd crowd({.in_all = 4,
               .per_address = 2,
               .per_address_overrides = {{"10.0.0.9", 3}},
               .per_listener = {{"SMALL", 1}}});
  EXPECT_TRUE(crowd.connect("10.0.0.1"));
  EXPECT_TRUE(crowd.connect("10.0.0.2", "SMALL"));
  EXPECT_FALSE(crowd.connect("10.0.0.3", "SMALL"));
  EXPECT_EQ(crowd.crowding->limit, Limit::kOfListener);
  EXPECT_TRUE(crowd.connect("10.0.0.1"));
  EXPECT_FALSE(crowd.connect("10.0.0.1"));
  EXPECT_EQ(crowd.crowding->limit, Limit::kOfAddress);
  EXPECT_TRUE(crowd.connect("10.0.0.9"));
  EXPECT_FALSE(crowd.connect("10.0.0.9"));
  EXPECT_EQ(crowd.crowding->limit, Limit::kInAll);
  crowd.members[0].admission.reset();
  crowd.members[1].admission.reset();
  EXPECT_TRUE(crowd.connect("10.0.0.9"));
  EXPECT_TRUE(crowd.connect("10.0.0.9")) << "the override allows three";
  EXPECT_EQ(crowd.limits->count(), 4);
  EXPECT_EQ(crowd.limits->count_from("10.0.0.9"), 3);
  EXPECT_EQ(crowd.limits->count_from("10.0.0.2"), 0);
}

TEST(ConnectionLimits, NewLimitsApplyToNewConnections) {
  Crowd crowd({});
  EXPECT_EQ(crowd.join_often(2, "app"), 2);
  crowd.limits->set({.in_all = 1});
  EXPECT_FALSE(crowd.connect());
  EXPECT_EQ(crowd.limits->count(), 2);
}

TEST(ConnectionLimits, ALeakGivesItsIdlestConnectionsToOthers) {
  Crowd crowd({.descriptors = 10, .guests = 2});
  EXPECT_EQ(crowd.join_often(20, "leak"), 10);
  EXPECT_EQ(crowd.crowding->limit, Limit::kOpenFiles);
  EXPECT_EQ(crowd.crowding->client_id, "leak");
  EXPECT_EQ(crowd.crowding->connections, 10);
  crowd.members[0].admission->note_request(1000 * crowd.pause_ns);
  EXPECT_TRUE(crowd.join("app"));
  EXPECT_TRUE(crowd.members[1].is_dismissed);
  EXPECT_EQ(crowd.join_often(20, "app"), 4) << "up to an equal share";
  EXPECT_FALSE(crowd.join("leak"));
  EXPECT_EQ(crowd.limits->count(), 10);
}

TEST(ConnectionLimits, OnlyEssentialClientsDisplaceEqualOnes) {
  Crowd crowd({.in_all = 2, .guests = 2});
  EXPECT_TRUE(crowd.join("one") && crowd.join("two"));
  EXPECT_FALSE(crowd.join("three"));
  EXPECT_EQ(crowd.join_often(3, "node", true), 3) << "the last one as a guest";
  EXPECT_FALSE(crowd.join("one"));
  EXPECT_EQ(crowd.dismissed(), 2);
}

TEST(ConnectionLimits, ALeakUnderManyNamesDisplacesNoBusyConnection) {
  Crowd crowd({.in_all = 30, .guests = 2});
  crowd.pause_ns = 1'000'000;
  EXPECT_EQ(crowd.join_often(10, "busy"), 10);
  for (int count = 0; count < 50; ++count) EXPECT_EQ(crowd.join(std::to_string(count)), count < 20);
  EXPECT_EQ(crowd.dismissed(), 0);
  EXPECT_TRUE(crowd.join("node", true));
}

TEST(ConnectionLimits, AConnectionThatWaitsForAnAnswerIsNotIdle) {
  Crowd crowd({.in_all = 4, .guests = 2});
  EXPECT_EQ(crowd.join_often(4, "waiting"), 4);
  for (auto& member : crowd.members) member.admission->set_awaits_answer(true);
  EXPECT_FALSE(crowd.join("other"));
  EXPECT_TRUE(crowd.join("node", true));
}

TEST(ConnectionLimits, ALeakOfEssentialClientsIsALeak) {
  Crowd crowd({.in_all = 30, .guests = 2});
  EXPECT_TRUE(crowd.join("app"));
  EXPECT_EQ(crowd.join_often(50, "admin", true), 29);
  EXPECT_TRUE(crowd.join("other"));
  EXPECT_FALSE(crowd.members[0].is_dismissed);
}

TEST(ConnectionLimits, AnAddressAtItsLimitDisplacesOnlyItsOwnConnections) {
  Crowd crowd({.per_address = 2, .per_address_overrides = {{"large", 9}, {"banned", 0}}, .guests = 2});
  for (int count = 0; count < 5; ++count) EXPECT_TRUE(crowd.join("app", false, "large"));
  EXPECT_EQ(crowd.join_often(3, "leak"), 2);
  EXPECT_FALSE(crowd.join("app"));
  EXPECT_TRUE(crowd.join("node", true));
  EXPECT_EQ(crowd.limits->count_from("large"), 5);
  EXPECT_EQ(crowd.limits->count_from("x"), 2);
  EXPECT_FALSE(crowd.connect("banned"));
}

TEST(ConnectionLimits, SilentGuestsDisplaceThoseOfTheirOwnAddressAndAreBounded) {
  Crowd crowd({.in_all = 1, .guests = 3});
  crowd.connect();
  Crowd::Member* node = crowd.connect("node");
  while (crowd.connect() != nullptr) ASSERT_LE(crowd.members.size(), 7u);
  EXPECT_EQ(crowd.dismissed(), 3);
  EXPECT_TRUE(node->admission->is_stranger());
  EXPECT_TRUE(node->admission->introduce({"node", "node", true}));
}

TEST(ConnectionLimits, TheCommonRateSparesTheListenersOfNodes) {
  ConnectionLimits limits({.creations_per_second = 1, .of_nodes = {"CONTROLLER"}});
  EXPECT_EQ(limits.delay_before_accept_ms("CONTROLLER", 1), 0);
  EXPECT_EQ(limits.delay_before_accept_ms("A", 1), 0);
  EXPECT_GT(limits.delay_before_accept_ms("A", 1), 0);
  EXPECT_EQ(limits.delay_before_accept_ms("CONTROLLER", 1), 0);
}

TEST(ConnectionLimits, CreationRateDelaysConnections) {
  ConnectionLimits limits({.creations_per_second = 10});
  constexpr std::int64_t kSecondNs = 1'000'000'000;
  for (int connection = 0; connection < 10; ++connection)
    EXPECT_EQ(limits.delay_before_accept_ms("ANY", kSecondNs), 0) << connection;
  EXPECT_EQ(limits.delay_before_accept_ms("ANY", kSecondNs), 100);
  EXPECT_EQ(limits.delay_before_accept_ms("ANY", kSecondNs + kSecondNs / 20), 50);
  EXPECT_EQ(limits.delay_before_accept_ms("ANY", kSecondNs + kSecondNs / 10), 0);
  EXPECT_EQ(ConnectionLimits().delay_before_accept_ms("ANY", 0), 0);
}

TEST(ConnectionLimits, AListenerHasARateOfItsOwn) {
  ConnectionLimits limits({.creations_per_second = 3, .creations_per_listener = {{"SLOW", 1}}});
  EXPECT_EQ(limits.delay_before_accept_ms("SLOW", 1), 0);
  EXPECT_EQ(limits.delay_before_accept_ms("SLOW", 1), 1000);
  EXPECT_EQ(limits.delay_before_accept_ms("ANY", 1), 0);
  EXPECT_EQ(limits.delay_before_accept_ms("ANY", 1), 0);
  EXPECT_EQ(limits.delay_before_accept_ms("ANY", 1), 334);
}

TEST(MemoryBudget, ResumesWaitersWhenNoLongerExhausted) {
  auto budget = std::make_shared<MemoryBudget>(100);
  int woken = 0;
  EXPECT_FALSE(budget->wait([&] { ++woken; })) << "not exhausted";
  BudgetCharge first(budget, 60);
  BudgetCharge second(budget, 60);
  EXPECT_TRUE(budget->exhausted());
  EXPECT_FALSE(budget->exhausted_for_begun_frames());
  EXPECT_TRUE(budget->wait([&] { ++woken; }));
  second.resize(50);
  EXPECT_EQ(woken, 0);
  {
    const BudgetCharge gone = std::move(first);
  }
  EXPECT_EQ(woken, 1);
  EXPECT_EQ(budget->used(), 50);
  second.resize(250);
  EXPECT_TRUE(budget->exhausted_for_begun_frames());
}

TEST(MemoryBudget, WithoutALimitOnlyCounts) {
  auto budget = std::make_shared<MemoryBudget>(0);
  const BudgetCharge charge(budget, 1'000'000'000'000);
  EXPECT_FALSE(budget->exhausted());
  EXPECT_FALSE(budget->wait([] { FAIL(); }));
  EXPECT_EQ(budget->used(), 1'000'000'000'000);
}

}  // namespace
}  // namespace barnabas::network
