// What was sent to one partition, and what its replicas have shown. It checks the invariants of records.
#pragma once

#include <deque>
#include <map>
#include <set>
#include <string>

#include "node/simulation/report.h"
#include "node/simulation/system/scheduler.h"
#include "protocol/messages/fetch_response.h"

namespace barnabas::client {
struct ReceivedRecord;
}

namespace barnabas::node::simulation {

struct Transaction {
  // It counts as aborted until its commit is requested.
  enum class Outcome : std::uint8_t { kAborted, kUnknown, kCommitted } outcome = Outcome::kAborted;
  std::string group;  // for which it may have committed an offset
};

struct Sent {
  std::string name;        // unique in the round, and stored in the record's header
  std::string key, value;  // An empty value is a tombstone.
  std::string stream;      // a producer id with its epoch
  std::size_t number = 0;  // ascends in the partition
  Transaction* transaction = nullptr;
  std::int64_t offset = -1;
  Time made_at{}, placed_at = kNever;
  int placed_by = 0;  // the node that showed it first
  // From then on, the producer may have expired, so that a broker recognizes neither a repeat nor a gap.
  Time forgotten_at = kNever;

  bool may_be_forgotten() const { return scheduler().now() + most_clock_error() >= forgotten_at; }
};

class Ledger {
 public:
  enum class Cleanup : std::uint8_t { kNone, kCompaction, kExpiry };
  static constexpr Time kRetention = 2s;  // with kExpiry
  using Fetched = protocol::FetchResponse::PartitionData;
  using LastValues = std::map<std::string, std::int64_t>;  // the offset of each key that is not deleted

  // `damaged` has the nodes whose files of this partition were changed.
  Ledger(std::string name, Cleanup cleanup, Time tombstone_time, const std::set<int>& damaged)
      : name_(std::move(name)), cleanup_(cleanup), tombstone_time_(tombstone_time), damaged_(damaged) {}

  Cleanup cleanup() const { return cleanup_; }
  std::int64_t end() const { return placed_.empty() ? 0 : placed_.rbegin()->first + 1; }
  // The end of the records that were acknowledged or seen before that time.
  std::int64_t placed_end(Time before) const;
  // The lowest offset of a record that did not exist yet at that time.
  std::int64_t first_sent_after(Time time) const;
  // The highest log start offset that requests and settings explain.
  std::int64_t deletable() const;
  void ask_deletion(std::int64_t offset) { deletion_asked_ = std::max(deletion_asked_, offset); }
  // A node that has not yet heard of it may find the objects of the topic gone.
  void ask_deletion_of_topic() { may_be_deleted_ = true; }
  void confirm_deletion(std::int64_t offset) { deletions_[scheduler().now()] = std::max(deleted(), offset); }
  std::int64_t deleted(Time before = kNever) const {
    return std::prev(deletions_.lower_bound(before))->second;
  }

  Sent& add(Sent record);
  // `node` has acknowledged or shown the record there.
  void place(Sent& record, std::int64_t offset, int node);
  // Takes the answer to a fetch with read_committed from `offset`. Returns the offset of the next fetch.
  std::int64_t read(const Fetched& fetched, std::int64_t offset, int node, LastValues* last_values = nullptr);
  // Whether the log lacks this record, and has a later one of the same stream.
  bool is_passed_over(const Sent& record) const;
  // A record that has replaced one of these values.
  const Sent* successor_of(const LastValues& values) const;
  // Checks the offsets that reads have skipped. `is_complete`: the whole log was read after the last write.
  void check_skipped(bool is_complete) const;

 private:
  bool may_have_expired(const Sent& record, Time time) const;
  void see(const client::ReceivedRecord& record, int node);
  [[noreturn]] void refute(const char* invariant, int node, const std::string& text) const;

  const std::string name_;
  const Cleanup cleanup_;
  const Time tombstone_time_;
  const std::set<int>& damaged_;
  std::map<std::string, Sent, std::less<>> sent_;
  std::map<std::int64_t, const Sent*> placed_;
  std::map<std::string, std::map<std::size_t, std::int64_t>> streams_;  // offsets by number
  std::map<std::int64_t, std::pair<int, std::int64_t>> skipped_;        // by which node, and at which ms
  std::map<std::int64_t, std::uint32_t> checksums_;
  std::int64_t deletion_asked_ = 0;
  bool may_be_deleted_ = false;                               // with its topic
  std::map<Time, std::int64_t> deletions_{{Time::min(), 0}};  // the confirmed ones
};

}  // namespace barnabas::node::simulation
