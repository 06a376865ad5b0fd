// Test harness for one shard: virtual time, an in-memory log, and clients that keep their answers.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "common/random.h"
#include "coordinators/groups/group_shard.h"
#include "coordinators/tests/support/core_harness.h"

namespace barnabas::groups {

inline constexpr std::int64_t kDayMs = 24ll * 60 * 60 * 1'000;

// Holds one answer, which may arrive at once, later or never. Counts how often it arrived.
template <class Answer>
class Answered {
 public:
  Answerer<Answer> answerer() {
    return [state = state_](Answer&& answer) {
      state->answer = std::move(answer);
      ++state->times;
    };
  }
  bool done() const { return state_->times > 0; }
  int times() const { return state_->times; }
  // Whether no other copy is left that could answer or read the answer.
  bool alone() const { return state_.use_count() == 1; }
  const Answer& operator*() const { return state_->answer.value(); }
  const Answer* operator->() const { return &state_->answer.value(); }

 private:
  struct State {
    std::optional<Answer> answer;
    int times = 0;
  };
  std::shared_ptr<State> state_ = std::make_shared<State>();
};

struct LoggedRecord {
  EncodedRecord bytes;
  std::int64_t producer_id = -1;
  std::optional<transactions::Marker> marker = {};  // in place of a record
};

// The parameters of a joining member.
struct Joiner {
  std::string group_id = "g";
  std::string member_id = {};
  std::optional<std::string> instance_id = std::nullopt;
  std::vector<std::string> protocols = {"range"};
  std::int32_t session_timeout_ms = 10'000;
  std::int32_t rebalance_timeout_ms = 60'000;
  std::string protocol_type = "consumer";
  std::vector<std::string> topics = {"t"};
  bool needs_known_member_id = false;
  bool can_skip_assignment = false;
  std::string client_id = "client";
};

Buffer subscription(const std::vector<std::string>& topics);
Buffer bytes_of(std::string_view text);

class ShardHarness final : public coordinators::CoreHarness<GroupShard> {
 public:
  explicit ShardHarness(GroupSettings settings = {}, std::uint64_t seed = 1);

  // --- Requests ---
  Answered<JoinReply> join(const Joiner& joiner);
  Answered<SyncReply> sync(const JoinReply& joined, const std::vector<std::string>& assigned_members = {},
                           const std::string& group_id = "g");
  Answered<SyncReply> sync(SyncCommand command);
  ErrorCode heartbeat(const std::string& member_id, std::int32_t generation_id,
                      const std::string& group_id = "g",
                      std::optional<std::string> instance_id = std::nullopt);
  Answered<consumer::HeartbeatReply> heartbeat(consumer::HeartbeatCommand command);
  Answered<streams::HeartbeatReply> heartbeat(const streams::HeartbeatCommand& command);
  Answered<LeaveReply> leave(std::vector<LeavingMember> members, const std::string& group_id = "g");
  Answered<CommitReply> commit(CommitCommand command);
  // Commits one offset, without a member unless a generation is given.
  ErrorCode commit(const std::string& topic, std::int32_t partition, std::int64_t offset,
                   std::int32_t generation_id = -1, const std::string& member_id = "",
                   const std::string& group_id = "g");
  // Commits one offset in a producer's transaction.
  ErrorCode commit_in_transaction(std::int64_t producer_id, const std::string& topic, std::int32_t partition,
                                  std::int64_t offset, std::int32_t generation_id = -1,
                                  const std::string& member_id = "", const std::string& group_id = "g");
  ErrorCode end_transaction(std::int64_t producer_id, bool commit);
  // UNSTABLE_OFFSET_COMMIT while a transaction holds the partition's next
  // offset.
  ErrorCode fetch_stable(const std::string& topic, std::int32_t partition, const std::string& group_id = "g");
  std::int64_t fetch(const std::string& topic, std::int32_t partition, const std::string& group_id = "g");
  DeleteOffsetsReply delete_offsets(const std::string& topic, std::vector<std::int32_t> partitions,
                                    const std::string& group_id = "g");
  ErrorCode delete_group(const std::string& group_id = "g");
  std::string state(const std::string& group_id = "g") const {
    return shard().queries().describe(group_id).state;
  }

  // A stable group of `count` dynamic members; the first is the leader.
  std::vector<JoinReply> stable_group(int count, Joiner joiner = {});

  GroupShard& shard() { return *shard_; }
  const GroupShard& shard() const { return *shard_; }
  std::vector<LoggedRecord>& log() { return log_; }
  // The decoded records of the log, without markers.
  std::vector<GroupRecord> records() const;
  // Replaces the shard by a new one that loads the log.
  void restart();
  // A new shard that has loaded the log.
  std::unique_ptr<GroupShard> reloaded() const;

  consumer::ClusterViewPtr cluster = consumer::empty_cluster();
  void replay_foreign(std::int16_t key_type, const std::string& group_id, bool exists);

 private:
  void append(const Write& write) override;
  // Calls `ask(answerer, effects)` and carries out the effects.
  template <class Answer, class Ask>
  Answered<Answer> answered(const Ask& ask);

  const GroupSettings settings_;
  std::unique_ptr<Random> random_;
  std::vector<LoggedRecord> log_;
};

}  // namespace barnabas::groups
