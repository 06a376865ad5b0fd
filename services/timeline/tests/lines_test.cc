#include <gtest/gtest.h>

#include "services/timeline/sentences.h"

namespace barnabas::services::timeline {
namespace {

class TimelineLines : public ::testing::Test {
 protected:
  using Kind = ClientEvent::Kind;
  using Texts = std::vector<std::string>;

  ClientEvent& add(Kind kind, std::string subject = {}, std::string topic = {}) {
    const std::int64_t time_ms = 1000 * std::ssize(events);
    return events.emplace_back(ClientEvent{.kind = kind,
                                           .time_ms = time_ms,
                                           .subject = std::move(subject),
                                           .client_id = "app",
                                           .host = "host",
                                           .topic = std::move(topic),
                                           .first_ms = time_ms});
  }
  Texts texts(const Selection& wanted = {}, std::size_t most = 100) const {
    Lines lines = fold(events);
    select(lines, wanted);
    limit(lines, most, [](const Line& line) { return is_problem(line, {}); });
    Texts all;
    for (const Line& line : lines)
      all.push_back((is_problem(line, {}) ? "! " : "") + tell(line, {}, {}).text + line.remark);
    return all;
  }

  std::vector<ClientEvent> events;
};

TEST_F(TimelineLines, TheBrokersOfATopicGiveOneLine) {
  for (const std::int32_t partition : {0, 1, 2, 5, 62, 99}) {
    ClientEvent& sent = add(Kind::kSent, "", "t");
    sent.number = 2;
    sent.partitions = ClientEvent::bit_of(partition);
  }
  EXPECT_EQ(texts(),
            Texts{"Sent 12 records to partitions 0-2, 5, 62 and higher ones of topic 't', with acks=0."});
}

TEST_F(TimelineLines, OnlyTheLastConnectionIsADisconnection) {
  add(Kind::kConnected, "L").count = 2;
  add(Kind::kDisconnected).code = 1;
  EXPECT_EQ(texts(), Texts{"Connected to listener L."});
  add(Kind::kDisconnected);
  EXPECT_EQ(texts().back(), "Disconnected.");
}

TEST_F(TimelineLines, AnEmptyAssignmentIsAProblemUntilTheNextOne) {
  add(Kind::kAssigned, "g");
  EXPECT_EQ(texts().front(), "! Was assigned nothing in group 'g'.");
  add(Kind::kAssigned, "g").code = 1;
  EXPECT_EQ(texts(), Texts{"Was assigned nothing in group 'g'."});
}

TEST_F(TimelineLines, AGroupHasTheFetchesOfItsClientsFromItsTopics) {
  add(Kind::kSubscribed, "g", "t");
  add(Kind::kSubscribed, "other", "u");
  add(Kind::kRead, "", "t").number = 5;
  add(Kind::kRead, "", "u");
  add(Kind::kRead, "", "t").client_id = "stranger";
  EXPECT_EQ(texts({.group = "g"}),
            (Texts{"Joined group 'g' for topic 't'.", "Fetched 5 bytes from topic 't'."}));
  EXPECT_EQ(texts({.topic = "t"}).size(), 3U);
  EXPECT_EQ(texts({.client_id = "stranger"}).size(), 1U);
}

TEST_F(TimelineLines, ALimitKeepsAnOlderProblem) {
  add(Kind::kAssigned, "g");
  for (const char* group : {"a", "b", "c"}) add(Kind::kSubscribed, group);
  EXPECT_EQ(texts({}, 2), (Texts{"! Was assigned nothing in group 'g'.", "Joined group 'c'."}));
}

TEST_F(TimelineLines, ADepartureNamesTheMissingCommitAndTheTimeSinceTheLastRecords) {
  add(Kind::kFoundNoCommit, "g", "t");
  add(Kind::kRead, "", "t");
  add(Kind::kLeft, "g").number = 1000;
  EXPECT_EQ(texts().back(),
            "Left group 'g'. It fetched records, and the timeline has no commit for them. It left 1 second "
            "after its last records, and its max.poll.interval.ms is 1000.");
  events.back().number = 300'000;
  add(Kind::kCommitted, "g", "t").time_ms = 0;
  EXPECT_EQ(texts().back(), "Left group 'g'.");
}

TEST_F(TimelineLines, ARequestToJoinShowsUntilItsPromptAnswer) {
  add(Kind::kConnected, "L");
  add(Kind::kJoined, "g");
  EXPECT_TRUE(texts().back().starts_with("Asked to join group 'g'. A group answers"));
  add(Kind::kSubscribed, "g");
  EXPECT_EQ(texts(), (Texts{"Connected to listener L.", "Joined group 'g'."}));
}

TEST_F(TimelineLines, AFetchThatWasWaitingStandsBeforeTheDeparture) {
  add(Kind::kConnected, "L");
  add(Kind::kLeft, "g");
  add(Kind::kReadNothing).time_ms -= 500;
  EXPECT_EQ(texts().back(), "Left group 'g'.");
}

TEST_F(TimelineLines, AClientMayAskForATopicThatItHasDeleted) {
  ClientEvent& asked = add(Kind::kRefused, "", "t");
  asked.detail = "Metadata";
  asked.code = 3;
  EXPECT_EQ(texts().front(), "! Asked for the unknown topic 't'.");
  add(Kind::kChangedTopic, "", "t").detail = "DeleteTopics";
  EXPECT_EQ(texts().front(), "Asked for the unknown topic 't'.");
  events.front().time_ms += 5000;
  EXPECT_EQ(texts().back(), "! Asked for the unknown topic 't'.");
}

}  // namespace
}  // namespace barnabas::services::timeline
