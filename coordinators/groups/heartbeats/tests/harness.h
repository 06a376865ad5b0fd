// Test harness for the groups of one protocol: virtual time, a cluster view that the test sets, and an
// in-memory log. The harnesses of all protocols with heartbeats derive from it.
#pragma once

#include <gtest/gtest.h>

#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "coordinators/groups/heartbeats/shard_groups.h"
#include "coordinators/groups/heartbeats/tests/records.h"
#include "coordinators/tests/support/virtual_time.h"

namespace barnabas::groups {

template <class Protocol, class Record, class Cluster>
class HeartbeatHarness {
 public:
  using Group = typename Protocol::Group;
  using Member = typename Group::Member;

  virtual ~HeartbeatHarness() = default;

  void advance(std::int64_t ms) {  // runs every deadline on the way
    const auto run_due = [this] {
      const auto event = protocol->take_due(now);
      if (event) run(*event);
      return event.has_value();
    };
    coordinators::pass_time(now, ms, [this] { return protocol->next_deadline_ms(); }, run_due);
  }
  const Group& group(const std::string& id = "g") const { return *protocol->find(id); }
  const Member& member(const std::string& id, const std::string& group_id = "g") const {
    return *group(group_id).find(id);
  }
  std::string state(const std::string& id = "g") const { return protocol->describe(group(id)).state; }
  // Writes the records to the log and replays them.
  void append(std::vector<Record> records) {
    last_ = std::move(records);
    for (const Record& record : last_) {
      log.push_back(encode(record));
      replay(log.back());
    }
  }
  // The records that the last operation wrote, in order.
  const std::vector<Record>& last() const { return last_; }
  // Replaces the rules by new ones that load the log.
  void restart() {
    protocol = make();
    for (const auto& bytes : log) replay(bytes);
    protocol->loaded(now);
  }

  std::shared_ptr<Cluster> cluster = std::make_shared<Cluster>();
  Instant now = coordinators::kTestStart;
  std::unique_ptr<Protocol> protocol;  // the constructor of the derived class creates it
  std::vector<coordinators::EncodedRecord> log;

 protected:
  virtual std::unique_ptr<Protocol> make() const = 0;
  virtual void run(const TimerEvent& event) {
    std::vector<Record> records;
    protocol->run(event, now, records);
    append(std::move(records));
  }

 private:
  void replay(const coordinators::EncodedRecord& bytes) {
    const auto read = decoded<Record>(bytes);
    ASSERT_TRUE(read);
    if constexpr (requires { protocol->replay(*read, now); }) {
      protocol->replay(*read, now);
    } else {
      protocol->replay(*read);
    }
  }

  std::vector<Record> last_;
};

// --- Simulated clients ---

// A heartbeat to group "g" with the fields that all protocols have.
template <class Command>
Command command_of(const std::string& member_id, std::int32_t epoch = kJoinEpoch) {
  Command command;
  command.group_id = "g";
  command.member_id = member_id;
  command.member_epoch = epoch;
  command.client_id = "client";
  command.client_host = "/127.0.0.1";
  return command;
}

template <class Command, class Change>
Command changed(Command command, const Change& change) {
  change(command);
  return command;
}

// Whether a client joins again after this error.
inline bool must_rejoin(protocol::ErrorCode error) {
  return error == protocol::ErrorCode::kFencedMemberEpoch || error == protocol::ErrorCode::kUnknownMemberId ||
         error == protocol::ErrorCode::kGroupIdNotFound;
}

// Each member sends `rounds` heartbeats, in turn.
template <class... Members>
void take_turns(int rounds, Members&... members) {
  for (int i = 0; i < rounds; ++i) (members.beat(), ...);
}

// The number of partitions or tasks in an assignment.
template <class Assignment>
std::size_t count_all(const Assignment& assignment) {
  std::size_t count = 0;
  for (const auto& [id, numbers] : assignment) count += numbers.size();
  return count;
}

// --- Simulations ---

// Invariants of a simulated group, to be checked after every step. `Harness` is that of a protocol.
template <class Harness>
class GroupInvariants {
 public:
  void check(const Harness& harness) {
    const auto& group = harness.group();
    for (const auto& [id, member] : group.members()) {
      ASSERT_LE(member.epoch, group.epoch()) << "EpochsNeverGoBack";
    }
    ASSERT_GE(group.epoch(), last_epoch_) << "EpochsNeverGoBack";
    ASSERT_LE(group.target_epoch(), group.epoch());
    last_epoch_ = group.epoch();
    if (++checks_ % 64 != 0) return;  // replaying the log takes long
    Harness other;
    other.cluster = harness.cluster;
    other.log = harness.log;
    other.restart();
    ASSERT_EQ(Harness::picture(*other.protocol), Harness::picture(*harness.protocol)) << "ReplayMakesTheSame";
  }

 private:
  std::int32_t last_epoch_ = 0;
  int checks_ = 0;
};

}  // namespace barnabas::groups
