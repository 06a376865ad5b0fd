// Recovery after damage to a shard's log. A transactional id whose latest record is before the damage may
// have had later records. Its epochs must not be assigned twice, and open transactions that no shard knows
// must be aborted.
#include <algorithm>

#include "common/logging.h"
#include "coordinators/runtime/gathering.h"
#include "coordinators/transactions/transaction_coordinator.h"

namespace barnabas::transactions {
namespace {

using coordination::Gathering;

const Logger lost_records_logger("kafka.coordinator.transaction.TransactionStateManager");

bool by_producer(const OpenTransaction& left, const OpenTransaction& right) {
  return left.producer_id < right.producer_id;
}

}  // namespace

void TransactionShard::records_lost() {
  looks_for_forgotten_ = true;
  for (auto& [id, transaction] : transactions_) transaction.doubtful = true;
}

// Fences the producers with the last known epoch: a later epoch may be in use, and only one producer may
// continue. A transaction in a Prepare state keeps its epoch for the markers; partitions with a later
// transaction reject them.
void TransactionShard::use_up_doubtful_epochs() {
  std::size_t doubtful = 0;
  for (auto& [id, transaction] : transactions_) {
    if (!transaction.doubtful) continue;
    ++doubtful;
    if (!transaction.metadata.preparing()) use_up_epochs(transaction.metadata);
  }
  if (doubtful == 0) return;
  lost_records_logger.warn("Records of __transaction_state partition ", shard_,
                           " are lost. Fencing the producers of ", doubtful,
                           " transactional ids; they get new producer ids.");
}

void TransactionShard::await_forgotten(Instant now) {
  if (!looks_for_forgotten_) return;
  deadlines_.set(forgotten_, now.mono_ms + settings_.abort_check_interval_ms,
                 {.kind = DeadlineKind::kLookForForgotten});
}

std::vector<std::size_t> TransactionShard::known_among(const std::vector<OpenTransaction>& open) const {
  std::vector<std::size_t> known;
  for (const auto& [id, transaction] : transactions_) {
    const TransactionMetadata& metadata = transaction.metadata;
    if (metadata.state != TransactionState::kOngoing && !metadata.preparing()) continue;
    const auto [first, last] = std::equal_range(
        open.begin(), open.end(), OpenTransaction{.producer_id = metadata.producer_id}, by_producer);
    for (auto one = first; one != last; ++one)
      if (metadata.contains(one->partition)) known.push_back(static_cast<std::size_t>(one - open.begin()));
  }
  return known;
}

// A partition is recorded in a shard before the first transactional write to it. So a transaction is unknown
// if it was open before all shards were queried, no shard knows it, and it is still open afterwards.
void TransactionCoordinator::end_forgotten(std::int32_t shard) {
  const auto hosts = shards_.all();
  if (hosts.size() < static_cast<std::size_t>(shards_.partition_count())) return;
  auto found = markers_.open_transactions();
  std::sort(found.begin(), found.end(), by_producer);
  const auto open = std::make_shared<const std::vector<OpenTransaction>>(std::move(found));
  struct Known {
    std::vector<bool> known;
    bool all_answered = true;
  };
  const auto gathering = std::make_shared<Gathering<Known>>(Known{std::vector<bool>(open->size())},
                                                            hosts.size(), [this, shard, open](Known&& said) {
                                                              if (said.all_answered)
                                                                end_unknown(shard, *open, said.known);
                                                            });
  for (const HostPtr& host : hosts) {
    host->read(
        [gathering, open](TransactionShard& core, Instant, TransactionShard::Effects& effects) {
          effects.answers.emplace_back([gathering, known = core.known_among(*open)] {
            gathering->part([&](Known& all) {
              for (const std::size_t i : known) all.known[i] = true;
            });
          });
        },
        [gathering](ErrorCode) { gathering->part([](Known& all) { all.all_answered = false; }); });
  }
}

void TransactionCoordinator::end_unknown(std::int32_t shard, const std::vector<OpenTransaction>& asked,
                                         const std::vector<bool>& known) {
  auto still_open = markers_.open_transactions();
  std::sort(still_open.begin(), still_open.end());
  bool none = true;
  for (std::size_t i = 0; i < asked.size(); ++i) {
    const OpenTransaction& one = asked[i];
    if (known[i] || !std::binary_search(still_open.begin(), still_open.end(), one)) continue;
    none = false;
    lost_records_logger.warn("Aborting the transaction of producer ", one.producer_id, " at offset ",
                             one.first_offset, " of ", one.partition.to_string(),
                             ": its transactional id is lost.");
    const Marker abort{one.producer_id, one.producer_epoch, std::max(one.coordinator_epoch, 0)};
    markers_.write(abort, {one.partition}, [](auto) {});  // the next check finds it again if this fails
  }
  const HostPtr host = shards_.host(shard);
  if (!none || host == nullptr) return;
  host->run([](TransactionShard& core, Instant, TransactionShard::Effects&) { core.none_forgotten(); },
            [](ErrorCode) {});
}

}  // namespace barnabas::transactions
