#include "broker/metrics/log_ends.h"

#include "protocol/messages/list_offsets_response.h"

namespace barnabas::broker {
namespace {

// Broker 1 has partition 0 of topic t, which ends at 7, and refuses partition 1. Other brokers do not answer.
class OneLeader final : public client::Sender {
 public:
  void send(client::Target target, std::unique_ptr<client::Call> call) override {
    if (target.node != 1) return held.push_back(std::move(call));
    protocol::ListOffsetsResponse response;
    auto& topic = response.topics.emplace_back();
    topic.name = "t";
    topic.partitions.resize(2);
    topic.partitions[0].offset = 7;
    topic.partitions[1].partition_index = 1;
    topic.partitions[1].error_code = 6;
    protocol::Writer writer;
    response.encode(writer, 7);
    protocol::Reader reader(SharedBytes::own(writer.finish_buffer()));
    ASSERT_TRUE(call->decode(reader, 7));
    call->succeed();
  }
  void after(std::chrono::milliseconds, client::Callback<void> done) override { done({}); }

  std::vector<std::unique_ptr<client::Call>> held;
};

TEST(LogEnds, ASilentLeaderIsAskedAgainOnlyAfterItsRequestHasEnded) {
  const auto brokers = std::make_shared<OneLeader>();
  const auto ends = std::make_shared<LogEnds>(brokers);
  const LogEnds::ByLeader wanted{{1, {{"t", 0}, {"t", 1}}}, {2, {{"t", 2}}}};
  const LogEnds::Ends known{{{"t", 0}, 7}};
  EXPECT_EQ(ends->ask(wanted, std::chrono::milliseconds(1)), known);
  EXPECT_EQ(ends->ask(wanted, std::chrono::hours(1)), known);
  EXPECT_EQ(brokers->held.size(), 1u);
  brokers->held.clear();
  EXPECT_EQ(ends->ask(wanted, std::chrono::milliseconds(1)), known);
  EXPECT_EQ(brokers->held.size(), 1u);
  brokers->held.clear();
}

}  // namespace
}  // namespace barnabas::broker
