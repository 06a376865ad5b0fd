#include "common/hashing/crc32c.h"
#include "common/strings/text.h"
#include "storage/remote/ownership.h"
#include "storage/tests/tiering_support.h"

namespace barnabas::storage {
namespace {

class TieringClaim : public ::testing::Test {
 protected:
  static constexpr std::int64_t kBeatMs = 1000;
  static constexpr std::uint8_t kHome = 1, kElsewhere = 2;

  // One run of a broker.
  struct Process {
    Process(TieringClaim& test, std::uint8_t place, std::uint8_t boot = 1)
        : own{{.cluster = Uuid::reserved(9),
               .interval_ms = kBeatMs,
               .topics = {Uuid::reserved(8)},
               .place = Uuid::reserved(place),
               .boot = Uuid::reserved(boot)},
              Uuid::random(*test.random)},
          claim(test.store, test.clock, *test.random, [this] { return own; }) {
      own.heartbeat.members = {own.incarnation};
    }
    StoreClaim::Claimant own;
    StoreClaim claim;
  };

  void run(std::initializer_list<Process*> processes, int beats = 6) {
    for (; beats > 0; --beats, clock.advance_ms(kBeatMs))
      for (Process* process : processes) {
        const auto takeover = process->claim.check_write();
        if (!takeover) continue;
        process->own.heartbeat.takeover = *takeover;
        process->own.heartbeat.written_ms = clock.wall_ms();
        ASSERT_TRUE(write_heartbeat(store, process->own.heartbeat));
      }
  }
  void SetUp() override { run({&original}, 1); }

  MemoryStore store;
  ManualClock clock;
  std::unique_ptr<Random> random = seeded_random(1);
  Process original{*this, kHome}, copy{*this, kElsewhere};
};

TEST_F(TieringClaim, ARestartWaitsOnlyAfterAReboot) {
  EXPECT_TRUE(Process(*this, kHome).claim.check_deletion());
  Process rebooted(*this, kHome, 2);
  EXPECT_FALSE(rebooted.claim.check_write());
  EXPECT_TRUE(rebooted.claim.is_watching());
  run({&rebooted});
  EXPECT_TRUE(rebooted.claim.check_deletion());
}

TEST_F(TieringClaim, CopiesStayRefusedWhenTheOriginalStops) {
  Process cloned_machine(*this, kHome, 2);
  run({&original, &copy, &cloned_machine});
  const auto before = store.objects;
  clock.advance_ms(2 * StoreClaim::kDeletionDelayMs);
  run({&copy, &cloned_machine});
  EXPECT_EQ(store.objects, before);
  EXPECT_FALSE(copy.claim.is_watching());
}

TEST_F(TieringClaim, AHeartbeatAdmitsTheBrokersOfItsCluster) {
  run({&original, &copy});
  original.own.heartbeat.members.insert(copy.own.incarnation);
  run({&original}, 1);
  EXPECT_TRUE(copy.claim.check_deletion());
}

TEST_F(TieringClaim, AnOutageDoesNotCountAsAStoppedOriginal) {
  run({&original, &copy}, 1);
  store.fails_from = 0;
  run({&original, &copy});
  store.fails_from = INT32_MAX;
  EXPECT_FALSE(copy.claim.check_write());
}

TEST_F(TieringClaim, DeletionsWaitADayAfterAMove) {
  run({&copy});
  Process restarted(*this, kElsewhere);
  EXPECT_TRUE(restarted.claim.check_write());
  EXPECT_FALSE(restarted.claim.check_deletion());
  clock.advance_ms(StoreClaim::kDeletionDelayMs);
  EXPECT_TRUE(restarted.claim.check_deletion());
  run({&restarted, &original});
  EXPECT_FALSE(original.claim.check_write());
}

TEST_F(TieringClaim, TheDelayBeginsWithTheFirstMove) {
  clock.advance_ms(3 * StoreClaim::kDeletionDelayMs);
  run({&copy});
  EXPECT_FALSE(copy.claim.check_deletion());
  clock.advance_ms(StoreClaim::kDeletionDelayMs / 2);
  Process second(*this, kElsewhere + 1);
  run({&second});
  clock.advance_ms(StoreClaim::kDeletionDelayMs / 2);
  EXPECT_TRUE(second.claim.check_deletion());
}

TEST_F(TieringClaim, OneMovedBrokerDelaysNothingAfterARebootOfAll) {
  Process rebooted(*this, kHome, 2);
  copy.own.heartbeat.broker = 7;
  copy.own.heartbeat.members =
      rebooted.own.heartbeat.members = {copy.own.incarnation, rebooted.own.incarnation};
  run({&copy, &rebooted});
  EXPECT_TRUE(copy.claim.check_deletion());
  EXPECT_TRUE(rebooted.claim.check_deletion());
}

TEST_F(TieringClaim, APausedOriginalTakesTheStoreBackFromASecondCopy) {
  run({&copy});
  Process second(*this, kElsewhere + 1);
  run({&second});
  ASSERT_TRUE(second.claim.check_write());
  run({&second, &original});
  EXPECT_TRUE(original.claim.check_write());
  EXPECT_FALSE(second.claim.check_write());
}

TEST_F(TieringClaim, AHeartbeatOfAnEarlierVersionIsWatchedAndDelaysNoDeletion) {
  const std::string current = original.own.heartbeat.to_text();
  const std::string members = current.substr(0, current.find(R"(,"place")"));
  const std::string earlier = concat(members, R"(,"crc32c":)", crc32c(as_bytes(members)), '}');
  store.objects.begin()->second.assign(earlier.begin(), earlier.end());
  Process upgraded(*this, kHome);
  EXPECT_FALSE(upgraded.claim.check_write());
  run({&upgraded});
  EXPECT_TRUE(upgraded.claim.check_deletion());
}

}  // namespace
}  // namespace barnabas::storage
