#include "broker/cluster/quorum_contact.h"

#include <gmock/gmock.h>

#include "controller/quorum/voter_set.h"

namespace barnabas::broker {
namespace {

using ::testing::HasSubstr;
using ::testing::StartsWith;

// Nodes 1 to `answering` respond at `now_ms`, and the others up to `all` do not.
std::string outage_after(QuorumContact& contact, int answering, int all, std::int64_t now_ms,
                         bool has_ids = true) {
  std::vector<ControllerLocation::Node> nodes;
  for (int id = 1; id <= all; ++id)
    nodes.push_back({has_ids ? id : -1, {"h", static_cast<std::uint16_t>(id)}});
  const ControllerLocation known(nodes);
  for (const auto& node : nodes)
    contact.note(
        node.address,
        node.address.port <= answering ? QuorumContact::Answer::kOfOther : QuorumContact::Answer::kNone,
        known, now_ms);
  return contact.outage();
}

TEST(QuorumContact, NamesTheNodesThatRestoreTheMajority) {
  QuorumContact contact;
  EXPECT_EQ(outage_after(contact, 1, 3, 0), "");
  EXPECT_THAT(outage_after(contact, 1, 3, 2'000),
              StartsWith("The majority of the controllers is lost, with 2 of 3 silent. Start node 2 (h:2) or "
                         "node 3 (h:3)."));
  EXPECT_THAT(outage_after(contact, 0, 3, 2'000), HasSubstr("Start 2 of these: node 1 (h:1), node 2"));
  contact.note({"h", 1}, QuorumContact::Answer::kOfLeader, ControllerLocation({}), 3'000);
  EXPECT_EQ(contact.outage(), "");
  EXPECT_EQ(outage_after(contact, 1, 3, 60'000), "") << "the time begins again";
}

TEST(QuorumContact, AMajorityThatElectsNobodyIsNotCalledLost) {
  QuorumContact contact;
  outage_after(contact, 2, 3, 0);
  EXPECT_EQ(outage_after(contact, 2, 3, 9'000), "");
  EXPECT_THAT(outage_after(contact, 2, 3, 10'000),
              StartsWith("There is no active controller. Start the silent controllers: node 3 (h:3)."));
}

TEST(QuorumContact, BootstrapServersAreNotTakenForTheVoters) {
  QuorumContact contact;
  outage_after(contact, 1, 3, 0, false);
  EXPECT_THAT(outage_after(contact, 1, 3, 10'000, false), StartsWith("There is no active controller."));
  std::vector<controller::Voter> voters(1);
  voters[0].key.id = 7;
  voters[0].endpoints.emplace_back().host = "h";
  voters[0].endpoints[0].port = 3;
  contact.set_voters(voters);
  EXPECT_THAT(outage_after(contact, 1, 3, 10'000, false), HasSubstr("1 of 1 silent. Start node 7 (h:3)."));
}

}  // namespace
}  // namespace barnabas::broker
