#include <string>

#include "broker/metrics/writers.h"
#include "common/strings/text.h"

namespace barnabas::broker {
namespace {

// "PrepareCommit" as "prepare_commit".
std::string lower_snake(std::string_view text) {
  std::string out;
  for (const char letter : text) {
    const bool capital = letter >= 'A' && letter <= 'Z';
    if (capital && !out.empty()) out += '_';
    out += capital ? static_cast<char>(letter - 'A' + 'a') : letter;
  }
  return out;
}

std::string name(std::string_view what) {
  return concat("kafka_server_transaction_coordinator_metrics_", what);
}

}  // namespace

void write_transaction_metrics(MetricsWriter& writer, const transactions::TransactionCounts& counts) {
  using transactions::TransactionState;
  // Stops before kDead and kPrepareEpochFence, which are never in a record.
  for (std::size_t i = 0; i < static_cast<std::size_t>(TransactionState::kDead); ++i) {
    const auto state = static_cast<TransactionState>(i);
    writer.gauge(name("transactional_id_count"), "Transactional ids whose last transaction is in that state.",
                 {{"state", lower_snake(transactions::state_name(state))}},
                 static_cast<double>(counts.ids_by_state[i]));
  }
  const auto ended = [&](std::string_view result, std::uint64_t count) {
    writer.counter(name("transactions_total"), "Ended transactions by result.",
                   {{"result", std::string(result)}}, static_cast<double>(count));
  };
  ended("committed", counts.committed);
  ended("aborted", counts.aborted);
  const auto partitions = [&](std::string_view state, std::size_t count) {
    writer.gauge(name("num_partitions"), "Partitions of __transaction_state that this broker leads.",
                 {{"state", std::string(state)}}, static_cast<double>(count));
  };
  partitions("active", counts.active_partitions);
  partitions("loading", counts.loading_partitions);
  writer.counter(name("transaction_timeout_count"), "Transactions aborted by their timeout.", {},
                 static_cast<double>(counts.timed_out));
}

void write_transaction_times(MetricsWriter& writer, const transactions::TransactionCoordinator& coordinator,
                             const transactions::TransactionCounts& counts) {
  writer.gauge(name("active_transaction_total_time_max"),
               "Milliseconds since the oldest open transaction began.", {},
               static_cast<double>(coordinator.longest_open_ms(counts)));
  writer.average_and_max(name("prepare_commit_to_complete_commit_latency"),
                         "Milliseconds from the decision to commit until the commit was complete.", {},
                         coordinator.commit_times());
  writer.average_and_max(name("partition_load_time"),
                         "Milliseconds to load a partition of __transaction_state.", {},
                         coordinator.load_times());
}

}  // namespace barnabas::broker
