#include "services/admin/cluster/write_once.h"

#include <algorithm>
#include <list>

#include "client/producer/append.h"
#include "common/strings/text.h"
#include "services/admin/cluster/topics.h"

namespace barnabas::services::cluster {
namespace {

using protocol::ErrorCode;

constexpr std::size_t kWrittenBatchBytes = 256 << 10;
// So that a silent leader leaves time for its successor.
constexpr std::chrono::milliseconds kAppendTimeout(10'000);
// For errors after which a batch is certainly not stored. A batch in doubt is repeated until the deadline.
constexpr std::chrono::seconds kPatienceWithoutDoubt(3);

std::optional<ByteView> view_of(const std::optional<Buffer>& bytes) {
  return bytes ? std::optional<ByteView>(*bytes) : std::nullopt;
}

std::vector<records::HeaderView> header_views(const NewRecord& record) {
  std::vector<records::HeaderView> headers;
  for (const auto& [name, value] : record.headers) headers.push_back({name, view_of(value)});
  return headers;
}

void add_record(records::BatchBuilder& batch, const NewRecord& record) {
  batch.add(record.timestamp_ms.value_or(-1), view_of(record.key), view_of(record.value),
            header_views(record));
}

// The records for one partition. Every attempt cuts them into the same batches, since a broker recognizes
// only a whole batch.
struct WriteLane {
  std::int32_t partition = 0;
  std::vector<std::size_t> indexes = {};  // of the records
  std::vector<std::int32_t> ends = {};    // the positions behind the batches that are left, the next one last
  // The second is behind the first while brokers have not said whether they have the batches between them.
  WriteId::Progress next = {}, confirmed = {};
  bool is_in_doubt = false;  // the next batch may be stored
  std::optional<Time> fails_since = {};

  std::int32_t batch_size() const { return ends.back() - next.position; }
  void halve() { ends.push_back(next.position + batch_size() / 2); }
  void pass(std::int32_t sequences) {
    next = {ends.back(), next.sequence + sequences};
    ends.pop_back();
  }
  // Leaves the batches as the attempt did that has reached this place.
  void resume_at(WriteId::Progress done) {
    while (!ends.empty() && next.position < done.position) {
      if (ends.back() <= done.position)
        pass(0);
      else
        halve();
    }
    next = confirmed = done;
  }
};

// Sends one batch of each partition in each round. For one thread.
class OnceWriter {
 public:
  OnceWriter(Requester& requester, const Topic& topic, std::span<const NewRecord> records, const WriteId& id,
             const client::ProducerOptions& options, bool skips_refused)
      : requester_(requester),
        topic_(topic),
        records_(records),
        id_(id),
        options_(options),
        skips_refused_(skips_refused) {}

  WriteOutcome write() {
    fill_lanes();
    while (!lanes_.empty()) {
      must_wait_ = false;
      send_round();
      if (must_wait_ && !lanes_.empty()) await_leaders();
    }
    return std::move(outcome_);
  }

 private:
  using Lane = std::list<WriteLane>::iterator;

  void fill_lanes() {
    std::map<std::int32_t, std::vector<std::size_t>> by_partition;
    for (std::size_t at = 0; at < records_.size(); ++at)
      by_partition[records_[at].partition.value_or(0)].push_back(at);
    for (auto& [partition, indexes] : by_partition) {
      const auto known = id_.unfinished.find(partition);
      if (known == id_.unfinished.end() && !id_.unfinished.empty()) continue;
      WriteLane lane{partition, std::move(indexes)};
      std::int32_t position = 0;
      std::size_t bytes = 0;
      for (const std::size_t at : lane.indexes) {
        const NewRecord& one = records_[at];
        const std::size_t own =
            records::BatchBuilder::record_bound(view_of(one.key), view_of(one.value), header_views(one));
        if (position > 0 && bytes + own > kWrittenBatchBytes) {
          lane.ends.push_back(position);
          bytes = 0;
        }
        bytes += own;
        ++position;
      }
      lane.ends.push_back(position);
      std::ranges::reverse(lane.ends);
      if (known != id_.unfinished.end()) lane.resume_at(known->second);
      if (!lane.ends.empty()) lanes_.push_back(std::move(lane));
    }
  }

  client::FinishedBatch next_batch(const WriteLane& lane) const {
    records::BatchOptions options;
    options.codec = options_.codec;
    options.level = options_.level;
    options.producer_id = id_.producer.id;
    options.producer_epoch = id_.producer.epoch;
    if (id_.producer.id >= 0) options.base_sequence = lane.next.sequence;
    records::BatchBuilder batch(options);
    for (std::int32_t at = lane.next.position; at < lane.ends.back(); ++at)
      add_record(batch, records_[lane.indexes[static_cast<std::size_t>(at)]]);
    return {{topic_.name, lane.partition}, SharedBytes::own(batch.build())};
  }

  void send_round() {
    std::map<std::int32_t, std::vector<Lane>> by_leader;
    for (auto lane = lanes_.begin(); lane != lanes_.end(); ++lane)
      by_leader[topic_.partitions[static_cast<std::size_t>(lane->partition)].leader].push_back(lane);
    std::map<std::int32_t, client::Pending<client::Appended>> pending;
    for (const auto& entry : by_leader) {
      if (entry.first < 0) continue;
      std::vector<client::FinishedBatch> batches;
      for (const Lane& lane : entry.second) batches.push_back(next_batch(*lane));
      pending.emplace(entry.first, requester_.begin<client::Appended>([&](auto done) {
        client::append(requester_.sender(), entry.first, batches,
                       {.timeout = std::min(requester_.time_left(), kAppendTimeout)}, std::move(done));
      }));
    }
    for (const auto& [leader, led] : by_leader) {
      const Result<client::Appended, client::Error> answers =
          leader < 0 ? client::refusal(ErrorCode::kLeaderNotAvailable) : pending.at(leader).get();
      for (std::size_t at = 0; at < led.size(); ++at)
        if (!goes_on(*led[at], answers ? (*answers)[at] : unexpected(answers.error()))) end(led[at]);
    }
  }

  bool goes_on(WriteLane& lane, const Result<client::Written, client::Error>& answer) {
    const ErrorCode code = answer ? ErrorCode::kNone : answer.error().code;
    if (answer || code == ErrorCode::kDuplicateSequenceNumber) {
      confirm(lane, answer.value_or(client::Written{lane.partition}));
    } else if (code == ErrorCode::kOutOfOrderSequenceNumber && lane.ends.size() > 1) {
      // A broker remembers only five batches. It takes a later one only if it has all before it.
      lane.pass(lane.batch_size());
    } else if (code == ErrorCode::kMessageTooLarge || code == ErrorCode::kRecordListTooLarge ||
               client::is_about_one_record(code)) {
      if (!leave_refused(lane, answer.error())) return false;
    } else {
      return may_repeat(lane, answer.error());
    }
    lane.is_in_doubt = false;
    lane.fails_since.reset();
    return !lane.ends.empty();
  }

  void confirm(WriteLane& lane, const client::Written& written) {
    const NewRecord& first = records_[lane.indexes[static_cast<std::size_t>(lane.next.position)]];
    outcome_.last = {lane.partition, written.offset,
                     written.timestamp_ms < 0 ? first.timestamp_ms.value_or(-1) : written.timestamp_ms};
    lane.pass(lane.batch_size());
    outcome_.written += lane.next.sequence - lane.confirmed.sequence;
    lane.confirmed = lane.next;
  }

  // Halves the batch until the refused record is alone. Returns whether the others may be written.
  bool leave_refused(WriteLane& lane, const client::Error& error) {
    if (lane.batch_size() > 1) {
      lane.halve();
      return true;
    }
    outcome_.refused.emplace(lane.indexes[static_cast<std::size_t>(lane.next.position)], error);
    if (!skips_refused_) return false;
    const bool is_confirmed = lane.next == lane.confirmed;
    lane.pass(0);
    if (is_confirmed) lane.confirmed = lane.next;
    return true;
  }

  bool may_repeat(WriteLane& lane, const client::Error& error) {
    const Time now = std::chrono::steady_clock::now();
    lane.is_in_doubt |= client::leaves_doubt(error);
    if (!lane.fails_since) lane.fails_since = now;
    const bool is_patient =
        lane.is_in_doubt ? id_.producer.id >= 0 : now - *lane.fails_since < kPatienceWithoutDoubt;
    if (error.may_pass() && is_patient && requester_.time_left() > std::chrono::seconds(1))
      return must_wait_ = true;
    // An earlier attempt with this id may have come further.
    outcome_.is_exact = outcome_.is_exact && !error.may_pass() &&
                        error.code != ErrorCode::kInvalidProducerEpoch &&
                        error.code != ErrorCode::kOutOfOrderSequenceNumber;
    if (outcome_.error) return false;
    outcome_.error.emplace(error);
    outcome_.error->message = concat("Partition ", lane.partition, ": ", outcome_.error->message);
    return false;
  }

  void end(Lane lane) {
    if (lane->confirmed.position < std::ssize(lane->indexes))
      outcome_.unfinished[lane->partition] = lane->confirmed;
    outcome_.is_exact = outcome_.is_exact && !lane->is_in_doubt && lane->next == lane->confirmed;
    lanes_.erase(lane);
  }

  void await_leaders() {
    requester_.pause();
    Requester brief = requester_.within(kPatienceWithoutDoubt);
    auto found = find_topics(brief, {topic_.name});
    if (!found) return;
    if (!found->empty() && found->front().id == topic_.id &&
        found->front().partitions.size() >= topic_.partitions.size()) {
      topic_ = std::move(found->front());
      return;
    }
    outcome_.error.emplace(ClusterError::Kind::kNotFound, concat("The topic ", topic_.name, " was deleted."));
    while (!lanes_.empty()) end(lanes_.begin());
  }

  Requester& requester_;
  Topic topic_;
  const std::span<const NewRecord> records_;
  const WriteId& id_;
  const client::ProducerOptions& options_;
  const bool skips_refused_;
  std::list<WriteLane> lanes_;  // that have batches left
  bool must_wait_ = false;      // a batch of this round is to be repeated
  WriteOutcome outcome_;
};

}  // namespace

Outcome<client::ProducerId> producer_for_write(Requester& requester, const Topic& topic) {
  // A leader is asked, because the sender's own node may be no broker.
  std::vector<std::int32_t> leaders;
  for (const Partition& partition : topic.partitions)
    if (partition.leader >= 0 && std::ranges::count(leaders, partition.leader) == 0)
      leaders.push_back(partition.leader);
  if (leaders.empty())
    return refuse(ErrorCode::kLeaderNotAvailable, concat("No partition of ", topic.name, " has a leader."));
  Requester patience = requester.within(kAppendTimeout);
  for (std::size_t turn = 0;; ++turn) {
    const Requester at = patience.at(leaders[turn % leaders.size()]).within(kPatienceWithoutDoubt);
    const auto ask = [&at](auto done) {
      client::init_producer(at.admin(), std::nullopt, {}, std::move(done));
    };
    const auto id = at.begin<client::ProducerId>(ask).get();
    if (id || !id.error().may_pass()) return id.value_or(client::ProducerId());
    if (!patience.pause()) return unexpected(id.error());
  }
}

WriteOutcome write_once(Requester& requester, const Topic& topic, std::span<const NewRecord> records,
                        const WriteId& id, const client::ProducerOptions& options, bool skips_refused) {
  return OnceWriter(requester, topic, records, id, options, skips_refused).write();
}

std::size_t lone_batch_bytes(const NewRecord& record) {
  records::BatchBuilder batch;
  add_record(batch, record);
  return batch.uncompressed_size();
}

}  // namespace barnabas::services::cluster
