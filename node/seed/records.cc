#include <algorithm>
#include <deque>
#include <map>

#include "client/admin/transactions.h"
#include "common/clock.h"
#include "common/hashing/crc32c.h"
#include "node/seed/steps.h"
#include "records/key_partition.h"
#include "services/admin/cluster/errors.h"
#include "services/admin/cluster/offsets.h"
#include "services/admin/cluster/producer.h"
#include "services/admin/cluster/topics.h"

namespace barnabas::node {
namespace {

using protocol::ErrorCode;
using services::Outcome;
using services::Requester;
using services::cluster::Leaders;
using services::cluster::OffsetSearch;
using services::cluster::refuse;

constexpr std::chrono::seconds kRequestTime(30);
constexpr std::size_t kRecordsInFlight = 256;

// A batch with one record.
Buffer batch_of(const services::NewRecord& record, std::int64_t timestamp_ms,
                const records::BatchOptions& options = {}) {
  records::BatchBuilder builder(options);
  services::cluster::outgoing(record).add_to(builder, timestamp_ms);
  return builder.build();
}

// Far above the ids that a cluster gives out. It changes with the records and with their partitions.
std::int64_t producer_id_of(const SeedTopic& topic, std::int32_t partitions) {
  std::uint64_t hash = static_cast<std::uint64_t>(partitions);
  for (const services::NewRecord& record : topic.records) {
    const Buffer batch = batch_of(record, record.timestamp_ms.value_or(0));
    hash = (hash + crc32c(batch)) * 1'000'003 + static_cast<std::uint64_t>(record.partition.value_or(-1));
  }
  return static_cast<std::int64_t>(hash >> 3 | std::uint64_t{1} << 62);
}

// The producer's last sequence number in each partition that has one.
Outcome<std::map<std::int32_t, std::int32_t>> last_sequences(Requester& requester, const Leaders& leaders,
                                                             std::int64_t producer_id) {
  std::map<std::int32_t, std::vector<TopicPartition>> led;  // by broker
  for (const auto& [partition, leader] : leaders) led[leader].push_back(partition);
  std::map<std::int32_t, std::int32_t> found;
  for (const auto& [leader, partitions] : led) {
    const auto described = requester.call(client::describe_producers(leader, partitions));
    if (!described) return unexpected(described.error());
    for (const auto& [partition, producers] : *described) {
      if (!producers) return unexpected(producers.error());
      for (const client::ActiveProducer& producer : *producers)
        if (producer.producer_id == producer_id) found[partition.partition] = producer.last_sequence;
    }
  }
  return found;
}

struct SeedPartition {
  std::int32_t number = 0;
  std::int32_t leader = -1;
  std::vector<const services::NewRecord*> records = {};
};

// The first record goes alone, because a partition accepts any number from a producer that it does not know.
// A number out of order means that another node is ahead; for the last record, that cannot be.
Outcome<void> write_from(client::Sender& cluster, const SeedPartition& partition, std::int64_t producer_id,
                         std::size_t first) {
  std::deque<client::Pending<client::Appended>> sent;
  records::BatchOptions options;
  options.producer_id = producer_id;
  options.producer_epoch = 0;
  const std::size_t count = partition.records.size();
  for (std::size_t next = first, answered = first; answered < count; ++answered) {
    for (; next < count && sent.size() < (answered == first ? 1 : kRecordsInFlight); ++next) {
      Requester requester(cluster, kRequestTime);
      options.base_sequence = static_cast<std::int32_t>(next);
      const services::NewRecord& record = *partition.records[next];
      Buffer batch = batch_of(record, record.timestamp_ms.value_or(SystemClock().wall_ms()), options);
      sent.push_back(requester.begin<client::Appended>([&](auto done) {
        client::append(cluster, partition.leader,
                       {{{record.topic, partition.number}, SharedBytes::own(std::move(batch))}},
                       {.timeout = kRequestTime}, std::move(done));
      }));
    }
    const auto response = sent.front().get();
    sent.pop_front();
    if (!response) return unexpected(response.error());
    const auto& written = response->front();
    if (written) continue;
    if (written.error().code != ErrorCode::kOutOfOrderSequenceNumber) return unexpected(written.error());
    if (answered + 1 == count) return refuse(ErrorCode::kNotLeaderOrFollower, written.error().message);
  }
  return {};
}

}  // namespace

Outcome<void> write_seed_records(client::Sender& cluster, const SeedTopic& topic) {
  Requester requester(cluster, kRequestTime);
  const auto found = services::cluster::find_topics(requester, {topic.topic.name});
  if (!found) return unexpected(found.error());
  if (found->empty()) return refuse(ErrorCode::kUnknownTopicOrPartition);
  if (services::cluster::first_offline(*found)) return refuse(ErrorCode::kLeaderNotAvailable);
  std::vector<SeedPartition> partitions;
  for (const services::Partition& one : found->front().partitions)
    partitions.push_back({one.index, one.leader});
  const auto count = static_cast<std::int32_t>(partitions.size());
  const std::int64_t producer_id = producer_id_of(topic, count);

  // In this order: if another node has written the records that the offsets show, the producer is known.
  const Leaders leaders = services::cluster::leaders_of(*found);
  const auto ends =
      OffsetSearch(requester, leaders, OffsetSearch::kLatest, services::cluster::Isolation::kUncommitted)
          .get();
  if (!ends) return unexpected(ends.error());
  const auto last = last_sequences(requester, leaders, producer_id);
  if (!last) return unexpected(last.error());
  if (last->empty() && std::ranges::any_of(*ends, [](const auto& end) { return end.second > 0; })) return {};

  std::int32_t keyless = 0;
  for (const services::NewRecord& record : topic.records) {
    const std::int32_t number = record.partition ? *record.partition
                                : record.key     ? records::partition_of_key(*record.key, count)
                                                 : keyless++ % count;
    if (number >= count) return refuse(ErrorCode::kUnknownTopicOrPartition);
    partitions[static_cast<std::size_t>(number)].records.push_back(&record);
  }
  for (const SeedPartition& partition : partitions) {
    const auto known = last->find(partition.number);
    // The partition has forgotten the producer, or has records of clients.
    if (known == last->end() && ends->at({topic.topic.name, partition.number}) > 0) continue;
    // The response to a repeated last record comes when that is committed.
    const bool is_written = known != last->end() && known->second + 1 == std::ssize(partition.records);
    const auto done =
        write_from(cluster, partition, producer_id, is_written ? partition.records.size() - 1 : 0);
    if (!done) return done;
  }
  return {};
}

}  // namespace barnabas::node
