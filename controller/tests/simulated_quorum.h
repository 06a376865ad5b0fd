// Test harness: controllers on simulated disks and a faulty network. See quorum_simulation_test.cc.
#pragma once

#include <gtest/gtest.h>

#include <array>
#include <cerrno>
#include <cstdlib>
#include <map>
#include <set>

#include "common/hashing/crc32c.h"
#include "common/strings/text.h"
#include "controller/image/image_records.h"
#include "controller/quorum/arbiter.h"
#include "controller/quorum/quorum_link.h"
#include "controller/tests/harness.h"
#include "controller/tests/history.h"
#include "controller/waiting_replies.h"

namespace barnabas::controller::testing {

using storage::CrashLoss;
using storage::SimulatedFileSystem;

constexpr std::int32_t kNodes = 3;
constexpr std::int64_t kTimeoutMs = 2'000;  // of requests
// Topics that are created and deleted again and again.
constexpr std::array kContested{"red", "green"};

class Quorum : Arbiter {
 public:
  // With kArbitrated, the log names the voters and there is an arbiter, as in a stack with ZooKeeper.
  enum class Kind : std::uint8_t { kFixed, kArbitrated };
  enum class Log : std::uint8_t { kTiny, kUsual };
  explicit Quorum(std::uint64_t seed, Kind kind = Kind::kFixed, std::int32_t nodes = kNodes,
                  Log log = Log::kTiny)
      : random_(seeded_random(seed)), kind_(kind), log_(log), members_(kNodes) {
    while (size_ < nodes) add_node();
  }

  void add_node() {
    Member& member = at(++size_);
    member.files = std::make_unique<SimulatedFileSystem>(random_->next());
    member.link = std::make_unique<Link>(*this, size_);
    start(size_);
  }
  std::int32_t size() const { return size_; }
  void fill_disk(std::int32_t id, bool is_full = true) {
    at(id).files->set_capacity(is_full ? 0 : INT64_MAX);
  }
  void stick_thread(std::int32_t id) { at(id).node->active->set_stuck_thread(true); }
  // Each write blocks the node's controller for this time.
  void slow_down(std::int32_t id, std::int64_t ms) {
    at(id).files->set_trace([&member = at(id), ms](const std::string& operation) {
      if (!operation.starts_with("write")) return;
      member.node->clock.advance_ms(ms);
      member.busy_ms += ms;
    });
  }
  const ActiveController& controller(std::int32_t id) { return *at(id).node->active; }

  void run(std::int64_t ms) {
    for (const std::int64_t until = now_ + ms; now_ < until && !::testing::Test::HasFatalFailure(); ++now_) {
      while (!events_.empty() && events_.begin()->first <= now_) {
        auto event = std::move(events_.extract(events_.begin()).mapped());
        event();
      }
      for (std::int32_t id = 1; id <= size_; ++id) tick(id);
    }
  }

  // The node fails, and its next start begins with an empty disk.
  void lose_disk(std::int32_t id) {
    ++at(id).lost_disks;
    if (at(id).node) crash(id);
    at(id).files = std::make_unique<SimulatedFileSystem>(random_->next());
  }
  // One operation of the node's disk fails, after `good` others.
  void fail_disk(std::int32_t id, std::uint64_t good, int error) {
    at(id).files->fail_at(at(id).files->operations() + good + 1, error);
    at(id).has_bad_disk = true;
  }
  std::uint64_t operations(std::int32_t id) { return at(id).files->operations(); }
  const std::string& disk_failure(std::int32_t id) { return at(id).disk_failure; }
  void cut_off(std::int32_t id, bool is_cut_off = true) { at(id).is_cut_off = is_cut_off; }
  void crash(std::int32_t id) {
    Member& member = at(id);
    ++member.life;
    member.busy_ms = 0;
    constexpr std::array kLosses{CrashLoss::kNothing, CrashLoss::kJournaled, CrashLoss::kAllUnsynced};
    member.files->crash(kLosses[random_->below(kLosses.size())]);
    member.replies.reset();
    member.node.reset();
    member.has_bad_disk = false;
  }
  // A random fault, or its end.
  void disturb() {
    const auto id = static_cast<std::int32_t>(random_->below(static_cast<std::uint64_t>(size_))) + 1;
    Member& member = at(id);
    if (!member.node) return start(id);
    if (member.node->active->quorum().failed()) return crash(id);
    switch (random_->below(5)) {
      case 0:
        return crash(id);
      case 1:
        return cut_off(id, !member.is_cut_off);
      case 2:
        return fail_disk(id, random_->below(12), random_->below(2) == 0 ? EIO : ENOSPC);
      default:
        faults_ = random_->below(4) == 0 ? 0 : random_->below(30);
    }
  }
  void heal() {
    faults_ = 0;
    for (std::int32_t id = 1; id <= size_; ++id) {
      at(id).is_cut_off = false;
      if (at(id).has_bad_disk) crash(id);
      if (!at(id).node) start(id);
    }
  }

  // Asks each node that thinks it leads to create a topic with a new name.
  void create_topic() {
    for (const std::int32_t id : leaders()) create(id, concat("topic-", ++topics_));
  }
  // Sends each of them a random command for a contested name.
  void contest() {
    for (const std::int32_t id : leaders()) {
      const std::string name = kContested[random_->below(kContested.size())];
      if (random_->below(3) == 0)
        remove(id, name);
      else
        create(id, name, random_->below(2) == 0);
    }
  }
  void create(std::int32_t id, const std::string& name, bool validate_only = false) {
    Node& node = *at(id).node;
    const auto has_broker = [](const MetadataImage& image) {
      return Decision<bool>{.records = {}, .reply = image.broker_active(1)};
    };
    if (!node.active->decide(has_broker).first) node.join();
    CreateTopicsCommand command;
    command.topics.emplace_back().name = name;
    command.validate_only = validate_only;
    const auto [reply, error] = node.active->serve(
        [&](const MetadataImage& image) { return node.active->topics().create(image, command); });
    const CreatedTopic& topic = reply.front();
    if (topic.error.code == protocol::ErrorCode::kTopicAlreadyExists)
      await(id, name, error, std::nullopt, std::nullopt);
    else if (topic.error.ok())
      await(id, name, error, Uuid(), validate_only ? std::nullopt : std::optional(topic.id));
  }
  void remove(std::int32_t id, const std::string& name) {
    ActiveController& active = *at(id).node->active;
    std::vector<DeletedTopic> topics(1);
    topics.front().name = name;
    const auto [reply, error] =
        active.serve([&](const MetadataImage& image) { return active.topics().remove(image, topics); });
    if (reply.front().error.ok())
      await(id, name, error, reply.front().id, Uuid());
    else
      await(id, name, error, Uuid(), std::nullopt);
  }

  // The number of replies that were no refusal.
  std::size_t acknowledged() const { return acknowledged_; }
  // The nodes that think they lead.
  std::vector<std::int32_t> leaders() {
    std::vector<std::int32_t> ids;
    for (std::int32_t id = 1; id <= size_; ++id)
      if (at(id).node && at(id).node->active->quorum().leads()) ids.push_back(id);
    return ids;
  }
  void check_replies() const {
    for (const auto& [name, calls] : calls_) {
      History history(calls);
      ASSERT_TRUE(history.is_linearizable()) << "MetadataIsLinearizable: " << name << "\n"
                                             << history.describe();
    }
  }
  void check_agreement() {
    const MetadataImage& first = at(1).node->image();
    EXPECT_GT(first.topic_count(), 0u);
    for (std::int32_t id = 1; id <= size_; ++id) {
      const MetadataImage& image = at(id).node->image();
      EXPECT_EQ(image.topic_count(), first.topic_count()) << "NodesAgree: node " << id;
      EXPECT_EQ(image.offset(), first.offset()) << "NodesAgree: node " << id;
      EXPECT_EQ(image.controllers().size(), static_cast<std::size_t>(size_));
      for (const std::string& name : lasting_)
        ASSERT_TRUE(image.topic(name)) << "NothingCommittedIsLost: " << name << " on node " << id;
    }
  }

 private:
  class Link;
  struct Member {
    std::unique_ptr<SimulatedFileSystem> files;
    std::unique_ptr<Link> link;
    std::unique_ptr<Node> node;  // null while it is down
    std::unique_ptr<WaitingReplies> replies;
    std::int64_t checked_offset = -1;                      // of its image
    std::int64_t busy_ms = 0;                              // by which its clock is ahead
    std::vector<std::move_only_function<void()>> backlog;  // waits for the end of that time
    int life = 0;
    int lost_disks = 0;
    bool is_cut_off = false;
    bool has_bad_disk = false;
    std::string disk_failure;  // as the controller has reported it
  };

  // Carries out requests at the other node at a later time.
  class Link final : public QuorumLink {
   public:
    Link(Quorum& quorum, std::int32_t from) : quorum_(quorum), from_(from) {}
    void ask_for_vote(const Voter& to, const VoteRequest& request, Done<VoteAnswer> done) override {
      quorum_.send<VoteAnswer>(
          from_, to.key.id, [request](ActiveController& other) { return other.quorum().vote(request); },
          std::move(done));
    }
    void announce_leader(const Voter& to, const LeaderNotice& leader, Done<LeaderNotice> done) override {
      quorum_.send<LeaderNotice>(
          from_, to.key.id, [leader](ActiveController& other) { return other.quorum().note_leader(leader); },
          std::move(done));
    }
    void announce_resignation(const Voter& to, const LeaderNotice& leader,
                              const std::vector<ReplicaKey>& successors) override {
      const auto note = [leader, successors](ActiveController& other) {
        other.quorum().note_resignation(leader, successors);
        return leader;
      };
      quorum_.send<LeaderNotice>(from_, to.key.id, note, [](const std::optional<LeaderNotice>&) {});
    }
    void fetch(const Voter& to, const MetadataFetch& fetch, Done<FetchedMetadata> done) override {
      quorum_.send<FetchedMetadata>(
          from_, to.key.id, [fetch](ActiveController& other) { return other.fetch(fetch); }, std::move(done));
    }
    void fetch_snapshot(const Voter& to, const SnapshotFetch& fetch, Done<FetchedSnapshot> done) override {
      quorum_.send<FetchedSnapshot>(
          from_, to.key.id, [fetch](ActiveController& other) { return other.fetch(fetch); }, std::move(done));
    }
    void register_controller(const Voter& to, const ControllerRegistration& registration,
                             Done<ApiError> done) override {
      quorum_.send<ApiError>(
          from_, to.key.id,
          [registration](ActiveController& other) { return other.register_controller(registration); },
          std::move(done));
    }
    void ask_for_versions(const Voter& to, Done<VersionRange> done) override {
      quorum_.send<VersionRange>(
          from_, to.key.id, [](ActiveController&) { return VersionRange{0, 1}; }, std::move(done));
    }
    void add_voter(const Voter& to, const Voter& voter, Done<ApiError> done) override {
      quorum_.send<ApiError>(
          from_, to.key.id, [voter](ActiveController& other) { return other.voters().add_voter(voter); },
          std::move(done));
    }
    void remove_voter(const Voter& to, const ReplicaKey& voter, Done<ApiError> done) override {
      quorum_.send<ApiError>(
          from_, to.key.id, [voter](ActiveController& other) { return other.voters().remove_voter(voter); },
          std::move(done));
    }
    void update_voter(const Voter& to, std::int32_t epoch, const Voter& voter, Done<ApiError> done) override {
      quorum_.send<ApiError>(
          from_, to.key.id,
          [epoch, voter](ActiveController& other) { return other.voters().update_voter(epoch, voter); },
          std::move(done));
    }

   private:
    Quorum& quorum_;
    const std::int32_t from_;
  };

  Member& at(std::int32_t id) { return members_[static_cast<std::size_t>(id) - 1]; }
  bool is_lucky() const { return random_->below(100) >= faults_; }
  std::int64_t delay() const {
    return 1 + static_cast<std::int64_t>(random_->below(faults_ > 0 && !is_lucky() ? 400 : 3));
  }
  void later(std::int64_t ms, std::move_only_function<void()> event) {
    events_.emplace(now_ + ms, std::move(event));
  }
  void when_free(std::int32_t id, std::move_only_function<void()> event) {
    if (at(id).busy_ms == 0) return event();
    at(id).backlog.push_back(std::move(event));
  }

  template <class Reply, class Handle>
  void send(std::int32_t from, std::int32_t to, Handle handle, QuorumLink::Done<Reply> done) {
    const int life = at(from).life;
    const auto answer = [this, from, life, done = std::make_shared<QuorumLink::Done<Reply>>(std::move(done))](
                            std::optional<Reply> reply) {
      when_free(from, [this, from, life, done, reply = std::move(reply)]() mutable {
        if (at(from).node && at(from).life == life) (*done)(std::move(reply));
      });
    };
    if (!is_lucky()) return later(kTimeoutMs, [answer] { answer(std::nullopt); });
    const int times = is_lucky() ? 1 : 2;
    for (int copy = 1; copy <= times; ++copy) {
      auto serve = [this, from, to, handle, answer, is_last = copy == times, end = now_ + kTimeoutMs] {
        const bool arrives = at(to).node && !at(from).is_cut_off && !at(to).is_cut_off;
        std::optional<Reply> reply;
        if (arrives) reply = handle(*at(to).node->active);
        if (!is_last) return;
        if (arrives && !is_lucky()) return later(kTimeoutMs, [answer] { answer(std::nullopt); });
        if (now_ + at(to).busy_ms > end) return later(end - now_, [answer] { answer(std::nullopt); });
        later(at(to).busy_ms + delay(),
              [answer, reply = std::move(reply)]() mutable { answer(std::move(reply)); });
      };
      later(at(from).busy_ms + delay(), [this, to, serve] { when_free(to, serve); });
    }
  }

  // Reads, and writes later unless another write has come between. Nodes that are cut off still reach it.
  void update(const std::string& caller, Rule rule, Done done) override {
    const std::int32_t from = *parse_number<std::int32_t>(caller);
    ArbiterState next = arbiter_;
    const bool writes = rule(next);
    const std::int64_t write_ms = delay();
    const auto outcome = std::make_shared<std::optional<ArbiterState>>();
    later(write_ms, [this, next, writes, outcome, version = arbiter_version_] {
      if (!is_lucky() || (writes && version != arbiter_version_)) return;
      *outcome = next;
      if (!writes) return;
      arbiter_ = next;
      ++arbiter_version_;
    });
    // An early answer is a broken connection, after which the write may still happen.
    later(is_lucky() ? write_ms + delay() : 0,
          [this, from, life = at(from).life, outcome, done = std::move(done)]() mutable {
            if (at(from).node && at(from).life == life) done(*outcome);
          });
  }

  void start(std::int32_t id) {
    Member& member = at(id);
    member.node = std::make_unique<Node>(*member.files, random_->next());
    Node& node = *member.node;
    node.clock.advance_ms(now_);
    node.config.node_id = id;
    node.config.on_disk_failure = [&member](const std::string& reason) { member.disk_failure = reason; };
    node.config.directory_id = Uuid::reserved(static_cast<std::uint8_t>(200 + id + 10 * member.lost_disks));
    // Small enough for snapshots to replace the log of a node that was down.
    if (log_ == Log::kTiny) {
      node.config.snapshot_after_bytes = 1'500;
      node.config.retention_bytes = 2'000;
      node.config.segment_bytes = 1'000;
    }
    node.config.settings.session_timeout_ms = 3'600'000;  // the broker sends no heartbeats
    std::vector<Voter> voters;
    for (std::int32_t other = 1; other <= kNodes; ++other) voters.emplace_back().key.id = other;
    if (kind_ == Kind::kFixed) {
      ASSERT_TRUE(node.format(Node::Voters::kConfigured));
      node.config.static_voters = voters;
    } else {
      ASSERT_TRUE(
          node.format(id == 1 && member.lost_disks == 0 ? Node::Voters::kNamed : Node::Voters::kOfOthers));
      node.config.bootstrap_nodes = VoterSet(voters).without(id).voters();
      node.config.cluster_id = concat(id);  // tells update() which node calls
      node.config.keeps_joining = true;
      node.config.arbiter = this;
    }
    node.active = std::make_unique<ActiveController>(node.environment, node.clock, *node.random, node.schema,
                                                     node.config);
    node.active->quorum().connect(*member.link, [](std::move_only_function<void()> task) { task(); });
    member.replies = std::make_unique<WaitingReplies>(*node.active);
    const auto started = node.active->start();
    ASSERT_TRUE(started) << started.error().message;
  }

  // Notes a call, and later its reply. `error` is that of its records.
  void await(std::int32_t id, const std::string& name, const ApiError& error, std::optional<Uuid> found,
             std::optional<Uuid> left) {
    std::vector<Call>& calls = calls_[name];
    calls.push_back({++moment_, Call::kOpen, found, left});
    if (!error.ok()) return;
    at(id).replies->add([this, name, &calls, index = calls.size() - 1](const ApiError& failure) {
      if (!failure.ok()) return;
      calls[index].ended = ++moment_;
      ++acknowledged_;
      if (std::ranges::count(kContested, name) == 0) lasting_.push_back(name);
    });
  }

  // In the order of the controller's thread.
  void tick(std::int32_t id) {
    Member& member = at(id);
    if (!member.node) return;
    if (member.busy_ms > 0) return void(--member.busy_ms);
    member.node->clock.advance_ms(1);
    ActiveController& active = *member.node->active;
    active.quorum().wake();
    for (auto& event : std::exchange(member.backlog, {})) event();
    member.replies->settle(active.quorum().commit());
    active.housekeep();
    member.replies->settle({});
    if (active.quorum().failed()) {
      ASSERT_TRUE(member.has_bad_disk) << "node " << id << " has failed without a fault";
      ASSERT_FALSE(active.quorum().leads() && active.quorum().describe().voters.size() > 1)
          << "AFailedNodeDoesNotLead: node " << id;
    }
    if (active.quorum().leads()) {
      const auto [leader, is_new] = leaders_.emplace(active.quorum().core().epoch(), id);
      ASSERT_EQ(leader->second, id) << "OneLeaderPerEpoch: " << active.quorum().core().epoch();
    }
    const MetadataImage& image = member.node->image();
    if (std::exchange(member.checked_offset, image.offset()) != image.offset()) check_image(image);
  }
  void check_image(const MetadataImage& image) {
    // The sum does not depend on the order of the records.
    std::uint64_t sum = 0;
    write_image(image, [&](const MetadataRecord& record) {
      sum += crc32c(encode_record(record, image.metadata_version()).value());
    });
    const auto [first, is_new] = shown_.emplace(image.offset(), sum);
    ASSERT_EQ(first->second, sum) << "CommittedMetadataAgrees: offset " << image.offset();
  }

  const std::unique_ptr<Random> random_;
  const Kind kind_;
  const Log log_;
  std::int32_t size_ = 0;
  ArbiterState arbiter_;
  int arbiter_version_ = 0;
  std::vector<Member> members_;
  std::multimap<std::int64_t, std::move_only_function<void()>> events_;
  std::map<std::int32_t, std::int32_t> leaders_;    // by epoch
  std::map<std::int64_t, std::uint64_t> shown_;     // a checksum of each image, by its offset
  std::map<std::string, std::vector<Call>> calls_;  // by topic name
  std::int64_t moment_ = 0;                         // orders calls and replies
  std::size_t acknowledged_ = 0;
  std::vector<std::string> lasting_;  // acknowledged topics that no client deletes
  std::uint64_t faults_ = 0;          // percent
  std::int64_t now_ = 0;
  int topics_ = 0;
};

}  // namespace barnabas::controller::testing
