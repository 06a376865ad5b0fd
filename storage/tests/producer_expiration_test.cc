// producer.id.expiration.ms in a log.
#include "storage/log/log_parts.h"
#include "storage/log/log_timestamps.h"
#include "storage/tests/support.h"

namespace barnabas::storage {
namespace {

class ProducerExpiration : public ::testing::Test {
 protected:
  void SetUp() override { log = *harness.open(); }
  // How long ago the test's batches were written.
  std::int64_t age_ms() const { return harness.clock.wall_ms() - kWrittenMs; }

  static constexpr std::int64_t kWrittenMs = 1'700'000'000'000;
  SimulatedFileSystem files;
  LogHarness harness{files};
  std::shared_ptr<Log> log;
};

TEST_F(ProducerExpiration, ChangeAppliesAtNextCheck) {
  ASSERT_TRUE(append(*log, data_batch(1, 0, 0)));
  harness.environment.producer_expiration_ms = age_ms() + 1;
  EXPECT_EQ(log->parts().producers.expire(), 0u);
  harness.environment.producer_expiration_ms = age_ms();
  EXPECT_EQ(log->parts().producers.expire(), 1u);
  EXPECT_FALSE(log->find_producer(1));
  // The producer is unknown, so it may continue with any sequence.
  EXPECT_TRUE(append(*log, data_batch(1, 0, 1)));
}

TEST_F(ProducerExpiration, AnOpenTransactionKeepsItsProducer) {
  ASSERT_TRUE(append(*log, data_batch(1, 0, 0, 1, true)));
  harness.environment.producer_expiration_ms = age_ms();
  EXPECT_EQ(log->parts().producers.expire(), 0u);
  AppendOptions coordinator;
  coordinator.origin = AppendOrigin::kCoordinator;
  ASSERT_TRUE(append(*log, marker_batch(1, 0, true), coordinator));
  EXPECT_EQ(log->parts().producers.expire(), 1u);
}

TEST_F(ProducerExpiration, ExpiresVerifications) {
  const VerificationRequest request{.producer_id = 1, .producer_epoch = 0, .sequence = 0};
  const VerificationGuard guard = log->begin_verification(request);
  harness.environment.producer_expiration_ms = 1'000;
  harness.clock.advance_ms(999);
  log->parts().producers.expire();
  EXPECT_EQ(log->begin_verification(request), guard);
  harness.clock.advance_ms(1);
  log->parts().producers.expire();
  EXPECT_EQ(log->begin_verification(request), guard) << "Its last use counts";
  harness.clock.advance_ms(1'000);
  log->parts().producers.expire();
  EXPECT_NE(log->begin_verification(request), guard);
}

TEST_F(ProducerExpiration, OnlyAnOldLogOrAnExpiryCanHaveForgottenAProducer) {
  EXPECT_FALSE(may_have_expired(*log, 2));
  ASSERT_TRUE(append(*log, data_batch(1, 0, 0)));
  harness.environment.producer_expiration_ms = age_ms();
  EXPECT_TRUE(may_have_expired(*log, 2));
  log->parts().producers.expire();
  harness.environment.producer_expiration_ms = age_ms() + 1;
  EXPECT_TRUE(may_have_expired(*log, 1));
  EXPECT_FALSE(may_have_expired(*log, 2));
}

}  // namespace
}  // namespace barnabas::storage
