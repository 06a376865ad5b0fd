// Fuzzes the replay of an internal topic: replays the input as a log into the group coordinator (classic,
// consumer, share and streams groups) and the share coordinator, then runs queries on both. If the first byte
// is odd, the checksums are corrected first.
#include <cstddef>
#include <cstdint>
#include <optional>

#include "common/random.h"
#include "coordinators/groups/group_shard.h"
#include "coordinators/share/shard.h"
#include "records/batch.h"
#include "records/fuzz/mend_checksums.h"
#include "records/record.h"

namespace barnabas {
namespace {

constexpr coordinators::Instant kNow{1'700'000'000'000, 1'000};

class AnyTopic final : public share::ShareStatePorts {
 public:
  std::int32_t partition_count(const Uuid&) const override { return 1'000'000; }
  bool share_groups_enabled() const override { return true; }
  void prune(std::int32_t) override {}
};

// Replays every record into `core`, as a host does when it loads.
template <class Core>
void replay(ByteView log, Core& core) {
  records::BatchSplitter splitter(log);
  records::BatchView batch;
  while (splitter.next(batch) == records::SplitOutcome::kBatch) {
    records::BatchRecords walk(batch);
    const bool transactional = batch.is_transactional() && !batch.is_control();
    while (const auto* record = walk.next()) {
      if (batch.is_control()) {
        const auto marker = records::parse_end_transaction(*record);
        if (marker) core.replay_end_transaction(batch.producer_id(), marker->committed);
        continue;
      }
      if (!record->key) continue;
      const auto decoded = Core::decode(*record->key, record->value);
      coordinators::Effects<typename Core::Record> none;
      if (decoded) core.replay(*decoded, walk.offset(), transactional ? batch.producer_id() : -1, kNow, none);
    }
  }
  coordinators::Effects<typename Core::Record> effects;
  core.loaded(kNow, effects);
}

void ask(const groups::GroupShard& shard) {
  for (const auto& group : shard.queries().list({})) {
    (void)shard.queries().describe(group.group_id);
    (void)shard.queries().describe_consumer(group.group_id);
    (void)shard.queries().describe_share(group.group_id);
    (void)shard.queries().describe_streams(group.group_id);
  }
  (void)shard.queries().counts();
}

// For every key in the log: queries the state, writes it back and encodes the resulting records.
void ask(ByteView log, share::ShareStateShard& shard) {
  records::BatchSplitter splitter(log);
  records::BatchView batch;
  while (splitter.next(batch) == records::SplitOutcome::kBatch) {
    records::BatchRecords walk(batch);
    while (const auto* record = walk.next()) {
      if (!record->key) continue;
      const auto decoded = share::decode_record(*record->key, std::nullopt);
      if (!decoded) continue;
      const share::SharePartitionKey& key = decoded->key;
      (void)shard.read_summary(key);
      const auto read = shard.read(key, 7, kNow);
      if (read.record) (void)share::encode_record(*read.record);
      share::StateWrite write;
      write.batches = read.answer.batches;
      write.state_epoch = write.leader_epoch = -1;
      const auto written = shard.write(key, write, kNow);
      if (written.record) (void)share::encode_record(*written.record);
      (void)shard.initialize(key, -1, 5, kNow);
    }
  }
  (void)shard.take_redundant();
}

}  // namespace
}  // namespace barnabas

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace barnabas;  // NOLINT: one short program
  if (size < 1) return 0;
  Buffer log(data + 1, data + size);
  if (data[0] % 2 == 1) records::mend_checksums(log);

  const auto random = seeded_random(1);
  groups::GroupShard groups({}, *random);
  replay(log, groups);
  ask(groups);

  AnyTopic ports;
  share::ShareStateShard states({.updates_per_snapshot = 2}, ports, 0);
  replay(log, states);
  ask(log, states);
  return 0;
}
