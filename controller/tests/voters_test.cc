// Controllers whose voters are named in the metadata log: they are added, removed, moved and replaced.
#include <gtest/gtest.h>

#include <deque>
#include <map>

#include "common/strings/text.h"
#include "controller/log/voter_history.h"
#include "controller/tests/harness.h"

namespace barnabas::controller {
namespace {

using protocol::ErrorCode;
using storage::SimulatedFileSystem;
using testing::Node;

constexpr std::uint16_t kPort = 9090;  // plus the node's id

// Controllers on simulated disks. Requests reach the node that listens at the voter's port.
class Controllers {
 public:
  void start(std::int32_t id, Node::Voters voters, std::vector<std::int32_t> others = {}) {
    Member& member = members_[id];
    if (!member.files) {
      member.files = std::make_unique<SimulatedFileSystem>(++disks_);
      member.directory = Uuid::reserved(200 + disks_);
    }
    member.port = member.port == 0 ? static_cast<std::uint16_t>(kPort + id) : member.port;
    member.link = std::make_unique<Link>(*this, id);
    member.node = std::make_unique<Node>(*member.files, static_cast<std::uint64_t>(id));
    Node& node = *member.node;
    node.clock.advance_ms(now_);
    node.config.node_id = id;
    node.config.directory_id = member.directory;
    node.config.controller_endpoints = {Endpoint("CONTROLLER", "localhost", member.port, 0)};
    ASSERT_TRUE(node.format(voters));
    if (voters == Node::Voters::kConfigured) {
      node.config.static_voters = {voter(id)};
      for (const std::int32_t other : others) node.config.static_voters.push_back(voter(other));
    } else {
      for (const std::int32_t other : others) node.config.bootstrap_nodes.push_back(voter(other));
      node.config.joins_voters = voters == Node::Voters::kOfOthers;
    }
    node.active = std::make_unique<ActiveController>(node.environment, node.clock, *node.random, node.schema,
                                                     node.config);
    ++member.life;
    node.active->quorum().connect(*member.link,
                                  [this, id, life = member.life](std::move_only_function<void()> task) {
                                    events_.push_back([this, id, life, task = std::move(task)]() mutable {
                                      if (members_[id].node && members_[id].life == life) task();
                                    });
                                  });
    const auto started = node.active->start();
    ASSERT_TRUE(started) << started.error().message;
  }
  // Starts one controller, which the others join.
  void start_three() {
    start(1, Node::Voters::kNamed, {2, 3});
    run(5'000);
    start(2, Node::Voters::kOfOthers, {1});
    start(3, Node::Voters::kOfOthers, {1});
    run(3'000);
  }
  void stop(std::int32_t id) { members_[id].node.reset(); }
  void lose_disk(std::int32_t id) {
    stop(id);
    members_[id].files.reset();
  }
  void move(std::int32_t id, std::uint16_t port) { members_[id].port = port; }

  void run(std::int64_t ms) {
    for (const std::int64_t until = now_ + ms; now_ < until; ++now_) {
      for (std::deque<Event> due = std::exchange(events_, {}); !due.empty(); due.pop_front()) due.front()();
      for (auto& [id, member] : members_) {
        if (!member.node) continue;
        member.node->clock.advance_ms(1);
        member.node->active->quorum().commit();
        member.node->active->housekeep();
        ASSERT_FALSE(member.node->active->quorum().failed()) << "node " << id;
      }
    }
  }

  ActiveController& at(std::int32_t id) { return *members_[id].node->active; }
  std::int32_t leader() {
    for (auto& [id, member] : members_)
      if (member.node && member.node->active->quorum().leads()) return id;
    return -1;
  }
  // "1, 2, 3", as the node knows them.
  std::string voters(std::int32_t id) {
    std::string text;
    for (const Voter& one : at(id).quorum().describe().nodes)
      text += concat(text.empty() ? "" : ", ", one.key.id);
    return text;
  }
  ReplicaKey key(std::int32_t id) { return {id, members_[id].directory}; }
  Voter voter(std::int32_t id) {
    Voter one;
    one.key.id = id;
    VoterEndpoint endpoint;
    endpoint.listener = "CONTROLLER";
    endpoint.host = "localhost";
    endpoint.port = members_[id].port == 0 ? static_cast<std::uint16_t>(kPort + id) : members_[id].port;
    one.endpoints = {endpoint};
    return one;
  }

 private:
  using Event = std::move_only_function<void()>;

  class Link final : public QuorumLink {
   public:
    Link(Controllers& all, std::int32_t from) : all_(all), from_(from) {}
    void ask_for_vote(const Voter& to, const VoteRequest& request, Done<VoteAnswer> done) override {
      all_.send<VoteAnswer>(
          from_, to, [request](ActiveController& it) { return it.quorum().vote(request); }, std::move(done));
    }
    void announce_leader(const Voter& to, const LeaderNotice& leader, Done<LeaderNotice> done) override {
      all_.send<LeaderNotice>(
          from_, to, [leader](ActiveController& it) { return it.quorum().note_leader(leader); },
          std::move(done));
    }
    void announce_resignation(const Voter& to, const LeaderNotice& leader,
                              const std::vector<ReplicaKey>& successors) override {
      all_.send<bool>(
          from_, to,
          [leader, successors](ActiveController& it) {
            it.quorum().note_resignation(leader, successors);
            return true;
          },
          [](std::optional<bool>) {});
    }
    void fetch(const Voter& to, const MetadataFetch& fetch, Done<FetchedMetadata> done) override {
      all_.send<FetchedMetadata>(
          from_, to, [fetch](ActiveController& it) { return it.fetch(fetch); }, std::move(done));
    }
    void fetch_snapshot(const Voter& to, const SnapshotFetch& fetch, Done<FetchedSnapshot> done) override {
      all_.send<FetchedSnapshot>(
          from_, to, [fetch](ActiveController& it) { return it.fetch(fetch); }, std::move(done));
    }
    void register_controller(const Voter& to, const ControllerRegistration& who,
                             Done<ApiError> done) override {
      all_.send<ApiError>(
          from_, to, [who](ActiveController& it) { return it.register_controller(who); }, std::move(done));
    }
    void ask_for_versions(const Voter& to, Done<VersionRange> done) override {
      all_.send<VersionRange>(
          from_, to, [](ActiveController&) { return VersionRange{0, 1}; }, std::move(done));
    }
    void add_voter(const Voter& to, const Voter& voter, Done<ApiError> done) override {
      all_.send<ApiError>(
          from_, to, [voter](ActiveController& it) { return it.voters().add_voter(voter); }, std::move(done));
    }
    void remove_voter(const Voter& to, const ReplicaKey& voter, Done<ApiError> done) override {
      all_.send<ApiError>(
          from_, to, [voter](ActiveController& it) { return it.voters().remove_voter(voter); },
          std::move(done));
    }
    void update_voter(const Voter& to, std::int32_t epoch, const Voter& voter, Done<ApiError> done) override {
      all_.send<ApiError>(
          from_, to, [epoch, voter](ActiveController& it) { return it.voters().update_voter(epoch, voter); },
          std::move(done));
    }

   private:
    Controllers& all_;
    const std::int32_t from_;
  };

  struct Member {
    std::unique_ptr<SimulatedFileSystem> files;
    Uuid directory;
    std::uint16_t port = 0;
    std::unique_ptr<Link> link;
    std::unique_ptr<Node> node;
    int life = 0;
  };

  template <class Reply, class Handle>
  void send(std::int32_t from, const Voter& to, Handle handle, QuorumLink::Done<Reply> done) {
    const auto answer =
        [this, from, life = members_[from].life,
         done = std::make_shared<QuorumLink::Done<Reply>>(std::move(done))](std::optional<Reply> reply) {
          if (members_[from].node && members_[from].life == life) (*done)(std::move(reply));
        };
    const std::uint16_t port = to.endpoints.empty() ? std::uint16_t{0} : to.endpoints.front().port;
    events_.push_back([this, port, handle = std::move(handle), answer]() mutable {
      for (auto& [id, member] : members_)
        if (member.node && member.port == port) return answer(handle(*member.node->active));
      answer(std::nullopt);
    });
  }

  std::map<std::int32_t, Member> members_;
  std::deque<Event> events_;
  std::int64_t now_ = 0;
  std::uint64_t disks_ = 0;
};

void create_topic(ActiveController& leader, const std::string& name) {
  protocol::TopicRecord topic;
  topic.name = name;
  topic.topic_id = Uuid::reserved(500 + static_cast<std::uint64_t>(name.size()));
  ASSERT_TRUE(leader.append({topic}).ok());
}

TEST(VotersTest, NewControllersBecomeVotersAndReplaceTheFirst) {
  Controllers all;
  all.start_three();
  for (const std::int32_t id : {1, 2, 3}) EXPECT_EQ(all.voters(id), "1, 2, 3") << "node " << id;
  create_topic(all.at(1), "orders");
  all.run(100);
  all.stop(1);
  all.run(6'000);
  ASSERT_GT(all.leader(), 1);
  EXPECT_TRUE(all.at(all.leader()).image()->topic("orders"));
  create_topic(all.at(all.leader()), "payments");
  all.start(1, Node::Voters::kNamed, {2, 3});
  all.run(3'000);
  EXPECT_TRUE(all.at(1).image()->topic("payments")) << "as a follower";
  EXPECT_EQ(all.voters(1), "1, 2, 3");
}

TEST(VotersTest, ALeaderThatIsRemovedHandsOver) {
  Controllers all;
  all.start_three();
  ASSERT_EQ(all.leader(), 1);
  EXPECT_EQ(all.at(1).voters().remove_voter(all.key(1)), ApiError());
  all.run(4'000);
  ASSERT_GT(all.leader(), 1);
  EXPECT_EQ(all.voters(all.leader()), "2, 3");
  create_topic(all.at(all.leader()), "orders");
  all.run(1'000);
  EXPECT_TRUE(all.at(1).image()->topic("orders")) << "follows without a vote";

  // The last of them can lead alone, too.
  const std::int32_t last = all.leader() == 2 ? 3 : 2;
  EXPECT_EQ(all.at(all.leader()).voters().remove_voter(all.key(all.leader())), ApiError());
  all.run(4'000);
  EXPECT_EQ(all.leader(), last);
  EXPECT_EQ(all.voters(last), concat(last));
}

ApiResult<balance::ChangeReply> remove_node(Controllers& all, std::int32_t node) {
  return all.at(all.leader()).balancer().change({.change = balance::Change::kRemove, .node = node});
}

TEST(VotersTest, TheNextControllerEndsTheRemovalOfTheActiveOne) {
  Controllers all;
  all.start_three();
  ASSERT_TRUE(remove_node(all, 1));
  all.run(5'000);
  ASSERT_GT(all.leader(), 1);
  ActiveController& leader = all.at(all.leader());
  EXPECT_EQ(all.voters(all.leader()), "2, 3");
  EXPECT_TRUE(leader.balancer().status().changes.empty());
  EXPECT_EQ(leader.balancer().status().nodes.size(), 2u);
  EXPECT_TRUE(was_removed(*all.at(1).image(), 1, all.key(1).directory_id));
  EXPECT_EQ(leader.voters().check_new_voter(all.key(1)).code, ErrorCode::kInvalidRequest);
  all.lose_disk(1);
  all.start(1, Node::Voters::kOfOthers, {2, 3});
  all.run(3'000);
  EXPECT_EQ(leader.quorum().describe().voters.size(), 3u) << "An empty node may take the id";
}

TEST(VotersTest, NeitherRemovalNorStopMayCostTheMajority) {
  Controllers all;
  all.start_three();
  EXPECT_TRUE(all.at(1).balancer().status().nodes[1].stop_risks.empty());
  all.stop(3);
  all.run(10);
  all.at(1).balancer().ask_for_sizes();
  all.run(1'600);
  ASSERT_FALSE(all.at(1).balancer().awaits_sizes());
  const auto nodes = all.at(1).balancer().status().nodes;
  EXPECT_EQ(nodes[1].stop_risks.size(), 1u);
  EXPECT_FALSE(nodes[2].is_alive);
  EXPECT_FALSE(remove_node(all, 2));
  ASSERT_TRUE(remove_node(all, 3));
  all.run(1'000);
  EXPECT_EQ(all.voters(1), "1, 2");
}

TEST(VotersTest, AFixedVoterIsRemovedAlthoughTheLeaderHasNeverSeenIt) {
  Controllers all;
  all.start(1, Node::Voters::kConfigured, {2, 3});
  all.start(2, Node::Voters::kConfigured, {1, 3});
  all.start(3, Node::Voters::kConfigured, {1, 2});
  all.run(6'000);
  for (const std::int32_t id : {1, 2, 3}) all.stop(id);
  all.start(1, Node::Voters::kConfigured, {2, 3});
  all.start(2, Node::Voters::kConfigured, {1, 3});
  all.run(8'000);
  ASSERT_GT(all.leader(), 0);
  ASSERT_TRUE(remove_node(all, 3));
  all.run(2'000);
  EXPECT_EQ(all.at(1).quorum().describe().voters.size(), 2u);
  EXPECT_TRUE(was_ever_removed(*all.at(2).image(), 3));
}

TEST(VotersTest, AVoterThatLostItsDiskIsReplacedByItself) {
  Controllers all;
  all.start_three();
  const ReplicaKey before = all.key(3);
  all.lose_disk(3);
  all.run(500);
  all.start(3, Node::Voters::kOfOthers, {1});
  all.run(3'000);
  ASSERT_NE(all.key(3), before);
  EXPECT_EQ(all.voters(1), "1, 2, 3");
  EXPECT_EQ(all.at(1).quorum().describe().nodes.back().key, all.key(3));
  EXPECT_EQ(all.at(3).image()->offset(), all.at(1).image()->offset());
}

TEST(VotersTest, AVoterThatMovesTellsTheLeader) {
  Controllers all;
  all.start_three();
  all.stop(2);
  all.move(2, 9999);
  all.start(2, Node::Voters::kOfOthers, {1});
  all.run(3'000);
  EXPECT_EQ(all.at(3).quorum().describe().nodes[1].endpoints.front().port, 9999);
  all.stop(1);
  all.move(1, 9998);
  all.run(6'000);
  ASSERT_GT(all.leader(), 1) << "both can be reached";
  all.start(1, Node::Voters::kNamed, {3});
  all.run(3'000);
  EXPECT_EQ(all.at(3).quorum().describe().nodes[0].endpoints.front().port, 9998);
}

TEST(VotersTest, VotersThatAllMoveFindEachOtherThroughTheirSettings) {
  Controllers all;
  all.start_three();
  create_topic(all.at(1), "orders");
  all.run(100);
  for (const std::int32_t id : {1, 2, 3}) {
    all.stop(id);
    all.move(id, static_cast<std::uint16_t>(9990 + id));
  }
  all.start(1, Node::Voters::kNamed, {2, 3});
  all.start(2, Node::Voters::kNamed, {1, 3});
  all.run(5'000);
  ASSERT_GT(all.leader(), 0);
  EXPECT_EQ(all.at(1).quorum().describe().nodes[2].endpoints.front().port, kUnknownPort);
  EXPECT_EQ(all.at(1).image()->controllers().at(3)->endpoints.front().port, kUnknownPort);
  all.start(3, Node::Voters::kNamed, {1, 2});
  all.run(3'000);
  for (const Voter& voter : all.at(3).quorum().describe().nodes) {
    EXPECT_EQ(voter.endpoints.front().port, 9990 + voter.key.id);
    EXPECT_EQ(all.at(3).image()->controllers().at(voter.key.id)->endpoints.front().port, 9990 + voter.key.id);
  }
  EXPECT_TRUE(all.at(3).image()->topic("orders"));
}

TEST(VotersTest, RefusesChangesThatWouldHarmTheQuorum) {
  Controllers all;
  all.start_three();
  ActiveController& leader = all.at(1);
  Voter newcomer = all.voter(4);
  newcomer.key.directory_id = Uuid::reserved(44);
  EXPECT_EQ(leader.voters().add_voter(newcomer).code, ErrorCode::kRequestTimedOut) << "it has not caught up";
  newcomer.kraft_version = {0, 0};
  EXPECT_EQ(leader.voters().add_voter(newcomer).code, ErrorCode::kInvalidRequest);
  EXPECT_EQ(leader.voters().add_voter(all.voter(2)).code, ErrorCode::kDuplicateVoter);
  EXPECT_EQ(leader.voters().remove_voter({2, Uuid::reserved(44)}).code, ErrorCode::kVoterNotFound);
  EXPECT_EQ(all.at(2).voters().remove_voter(all.key(3)).code, ErrorCode::kNotLeaderOrFollower);
  EXPECT_EQ(leader.voters().remove_voter(all.key(3)), ApiError());
  EXPECT_EQ(leader.voters().remove_voter(all.key(2)).code, ErrorCode::kRequestTimedOut)
      << "one change at a time";
  all.run(1'000);
  EXPECT_EQ(leader.voters().remove_voter(all.key(2)), ApiError());
  all.run(1'000);
  EXPECT_EQ(leader.voters().remove_voter(all.key(1)).code, ErrorCode::kInvalidRequest) << "the only one";
}

TEST(VotersTest, ConfiguredVotersMoveIntoTheLog) {
  Controllers all;
  for (const std::int32_t id : {1, 2, 3}) {
    std::vector<std::int32_t> others{1, 2, 3};
    std::erase(others, id);
    all.start(id, Node::Voters::kConfigured, others);
  }
  all.run(3'000);
  ASSERT_GT(all.leader(), 0);
  const std::int32_t follower = all.leader() == 1 ? 2 : 1;
  EXPECT_EQ(all.at(all.leader()).voters().remove_voter(all.key(follower)).code,
            ErrorCode::kUnsupportedVersion);
  UpdateFeaturesCommand command;
  command.updates.emplace_back();
  command.updates.back().name = "kraft.version";
  command.updates.back().level = 1;
  const auto [reply, error] = all.at(all.leader()).decide([&](const MetadataImage& image) {
    return all.at(all.leader()).features().update(image, command);
  });
  EXPECT_EQ(error, ApiError());
  all.run(1'000);
  EXPECT_EQ(all.at(follower).quorum().describe().nodes.front().key, all.key(1));
  EXPECT_EQ(all.at(all.leader()).voters().remove_voter(all.key(follower)), ApiError());
  all.run(1'000);
  EXPECT_EQ(all.at(all.leader()).quorum().describe().nodes.size(), 2u);
}

TEST(VotersTest, ATruncationBringsBackTheVotersBefore) {
  const auto facts = [](std::int32_t voters) {
    QuorumFacts some;
    some.voters = VoterSet();
    for (std::int32_t id = 1; id <= voters; ++id) {
      Voter voter;
      voter.key.id = id;
      some.voters = some.voters->with(voter);
    }
    return some;
  };
  VoterHistory history;
  history.add(-1, facts(1));
  history.add(20, facts(2));
  history.add(40, facts(3));
  history.add(20, facts(9));
  EXPECT_EQ(history.voters().size(), 3u) << "a record that is read again";
  history.truncate(40);
  EXPECT_EQ(history.voters().size(), 2u);
  history.truncate(3);
  EXPECT_EQ(history.voters().size(), 1u);
  EXPECT_EQ(history.offset(), -1);
}

}  // namespace
}  // namespace barnabas::controller
