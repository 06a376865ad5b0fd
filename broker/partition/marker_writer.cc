#include "broker/partition/marker_writer.h"

#include <atomic>
#include <memory>

#include "common/logging.h"
#include "coordinators/internal_topics.h"
#include "records/batch_builder.h"

namespace barnabas::broker {
namespace {

using protocol::ErrorCode;
using transactions::Marker;
using transactions::MarkerSink;

const Logger marker_logger("kafka.server.ReplicaManager");

// Collects the results of one write. The last partition to finish delivers them.
struct Gathered {
  Gathered(std::vector<TopicPartition>&& partitions, MarkerSink::Done&& to)
      : left(partitions.size()), done(std::move(to)) {
    results.reserve(partitions.size());
    for (TopicPartition& name : partitions) results.emplace_back(std::move(name), ErrorCode::kNone);
  }

  std::vector<MarkerSink::Result> results;  // each element is written only by the callback of its partition
  std::atomic<std::size_t> left;
  MarkerSink::Done done;
};

}  // namespace

Buffer marker_batch(const Marker& marker, std::int64_t now_ms) {
  records::BatchOptions options;
  options.producer_id = marker.producer_id;
  options.producer_epoch = marker.producer_epoch;
  return records::end_transaction_batch(options, now_ms, {marker.commit, marker.coordinator_epoch});
}

void MarkerWriter::write(const Marker& marker, std::vector<TopicPartition> partitions, Done done) {
  if (partitions.empty()) return done({});
  const auto gathered = std::make_shared<Gathered>(std::move(partitions), std::move(done));
  const std::size_t count = gathered->results.size();
  for (std::size_t i = 0; i < count; ++i) {
    write_one(marker, gathered->results[i].first, [gathered, i](ErrorCode error) {
      gathered->results[i].second = error;
      if (gathered->left.fetch_sub(1) == 1) gathered->done(std::move(gathered->results));
    });
  }
}

std::vector<transactions::OpenTransaction> MarkerWriter::open_transactions() const {
  std::vector<transactions::OpenTransaction> open;
  for (const auto& partition : partitions_.all()) {
    const storage::Log& log = partition->log();
    if (!partition->is_leader() || log.last_stable_offset() == log.log_end_offset()) continue;
    for (const storage::ActiveProducer& producer : log.active_producers()) {
      if (producer.transaction_start_offset < 0) continue;
      open.push_back({partition->name(), producer.producer_id,
                      static_cast<std::int16_t>(producer.producer_epoch), producer.coordinator_epoch,
                      producer.transaction_start_offset});
    }
  }
  return open;
}

void MarkerWriter::write_one(const Marker& marker, const TopicPartition& name, Ended ended) {
  const auto found = partitions_.find(name.topic, name.partition);
  if (!found) return ended(found.error());
  // If a power loss took this marker, the producer's next commit would publish the aborted records.
  if (!marker.commit) ended = (*found)->after_sync(std::move(ended));
  if (name.topic == kGroupMetadataTopic) return end_offsets_(name.partition, marker, std::move(ended));
  append(*found, marker, storage::Waiting::kRefused, std::move(ended));
}

void MarkerWriter::append(std::shared_ptr<Partition> partition, const Marker& marker,
                          storage::Waiting waiting, Ended ended) {
  const auto written = partition->append_own(marker_batch(marker, clock_.wall_ms()),
                                             {.origin = storage::AppendOrigin::kCoordinator,
                                              .transaction_version = marker.transaction_version,
                                              .waiting = waiting});
  if (!written && written.error().needs != nullptr)
    return pool_.run_blocking(
        *written.error().needs, [this, partition, marker, ended = std::move(ended)]() mutable {
          append(std::move(partition), marker, storage::Waiting::kAllowed, std::move(ended));
        });
  if (!written) {
    marker_logger.info("Transaction marker of producer ", marker.producer_id, " was rejected by partition ",
                       partition->name(), ": ", written.error().message);
    return ended(written.error().error);
  }
  partition->when_committed(written->last_offset + 1, std::move(ended));
  partition->wake_fetches();
}

}  // namespace barnabas::broker
