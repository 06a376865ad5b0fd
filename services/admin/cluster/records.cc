#include "services/admin/cluster/records.h"

#include <algorithm>
#include <map>
#include <memory>
#include <utility>

#include "client/admin/offsets.h"
#include "client/consumer/requests.h"
#include "common/strings/text.h"
#include "services/admin/cluster/errors.h"
#include "services/admin/cluster/offsets.h"
#include "services/admin/cluster/paging/committed_records.h"
#include "services/admin/cluster/paging/record_reader.h"
#include "services/admin/cluster/topics.h"

namespace barnabas::services::cluster {
namespace {

using protocol::ErrorCode;

// A partition that is read from its leader.
class FetchedLog final : public ReadableLog {
 public:
  FetchedLog(Requester& requester, TopicPartition partition, client::Leader leader, OffsetRange range,
             bool shows_aborted)
      : requester_(requester),
        partition_(std::move(partition)),
        leader_(leader),
        range_(range),
        shows_aborted_(shows_aborted) {}

  std::int64_t start_offset() const override { return range_.earliest_offset; }
  std::int64_t last_stable_offset() const override { return range_.latest_offset; }
  bool shows_aborted() const override { return shows_aborted_; }
  Outcome<Part> read(std::int64_t offset, std::int64_t bytes) const override;
  Outcome<std::optional<std::int64_t>> offset_at(std::int64_t timestamp_ms) const override;

 private:
  Outcome<Part> fetch(std::int64_t offset, std::int64_t bytes) const;

  Requester& requester_;
  const TopicPartition partition_;
  const client::Leader leader_;
  const OffsetRange range_;
  const bool shows_aborted_;
};

// A fetch also has no records while the leader waits for its object store. That is no gap in the log.
Outcome<ReadableLog::Part> FetchedLog::read(std::int64_t offset, std::int64_t bytes) const {
  auto part = fetch(offset, bytes);
  if (!part || !part->records.empty()) return part;
  const auto starts =
      requester_.call(client::list_offsets({{partition_, leader_.id}}, client::kEarliestLocal));
  const auto start = starts ? starts->at(partition_) : unexpected(starts.error());
  if (!start && start.error().may_pass()) return unexpected(start.error());
  // Servers without tiered storage do not know the question.
  if (!start || *start <= offset) return part;
  while (part && part->records.empty() && requester_.pause()) part = fetch(offset, bytes);
  if (part ? !part->records.empty() : requester_.pause()) return part;
  return client::refusal(ErrorCode::kRequestTimedOut, "The object store has not sent the records.");
}

Outcome<ReadableLog::Part> FetchedLog::fetch(std::int64_t offset, std::int64_t bytes) const {
  const auto most = static_cast<std::int32_t>(bytes);
  const auto ask = [&](auto done) {
    client::fetch_records(requester_.admin(), {{partition_, {leader_.id, leader_.epoch}, {offset}}},
                          {.committed_only = true, .bytes = most, .partition_bytes = most}, std::move(done));
  };
  auto answers = requester_.begin<client::Answers<client::FetchedPartition>>(ask).get();
  if (!answers) return unexpected(std::move(answers.error()));
  if (!answers->front()) {
    // The offset is in the leader's range, so a former leader has answered, or retention has just moved on.
    const client::Error& error = answers->front().error();
    if (error.code == ErrorCode::kOffsetOutOfRange) return refuse(ErrorCode::kOffsetNotAvailable);
    return unexpected(error);
  }
  client::FetchedPartition& partition = *answers->front();
  // A new leader may not know yet that the records are committed. Its empty response is no gap in the log.
  if (partition.last_stable_offset >= 0 && partition.last_stable_offset <= offset)
    return refuse(ErrorCode::kOffsetNotAvailable);
  Part part{{}, {}, partition_};
  if (partition.records) part.records = partition.records->to_buffer();
  if (partition.aborted_transactions) part.aborted = std::move(*partition.aborted_transactions);
  return part;
}

Outcome<std::optional<std::int64_t>> FetchedLog::offset_at(std::int64_t timestamp_ms) const {
  const auto found =
      OffsetSearch(requester_, {{partition_, leader_.id}}, timestamp_ms, Isolation::kCommitted).get();
  if (!found) return unexpected(found.error());
  return found->empty() ? std::nullopt : std::optional(found->begin()->second);
}

// The partitions that the query reads, by number. Adds their leaders to `epochs`.
Outcome<Leaders> wanted_partitions(Requester& requester, const RecordQuery& query,
                                   std::vector<client::Leader>& epochs) {
  const auto topics = find_topics(requester, {query.topic});
  if (!topics) return unexpected(topics.error());
  if (topics->empty()) return refuse(ErrorCode::kUnknownTopicOrPartition);
  const std::size_t count = topics->front().partitions.size();
  const std::int32_t first = query.partition.value_or(0);
  std::int32_t last = first;
  if (!query.partition && query.search && query.search->order == RecordSearch::Order::kPartition) {
    last = static_cast<std::int32_t>(count) - 1;
  } else if (!query.partition) {
    const auto merged = last_merged_partition(count);
    if (!merged) return unexpected(merged.error());
    last = *merged;
  } else if (static_cast<std::size_t>(first) >= count) {
    return refuse(ErrorCode::kUnknownTopicOrPartition);
  }
  const Leaders leaders = leaders_of(*topics);
  Leaders wanted;
  for (std::int32_t number = first; number <= last; ++number) {
    const auto leader = leaders.find({query.topic, number});
    if (leader == leaders.end())
      return refuse(ErrorCode::kLeaderNotAvailable,
                    concat("Partition ", number, " of ", query.topic, " has no leader.",
                           first == last ? "" : " The others can be read one at a time."));
    wanted.insert(*leader);
    const Topic& topic = topics->front();
    epochs.push_back(
        {leader->second, topic.partitions[static_cast<std::size_t>(number)].leader_epoch, topic.id});
  }
  return wanted;
}

// Moves each offset back to where the log of a new leader diverges (KIP-320).
Outcome<void> validate_offsets(Requester& requester, const RecordQuery& query,
                               const std::vector<client::Leader>& leaders, FromOffsets& from) {
  const std::int32_t first = query.partition.value_or(0);
  std::map<std::int32_t, client::AskedPartitions> by_leader;
  for (std::size_t i = 0; i < std::min(from.leaders.size(), leaders.size()); ++i) {
    const client::Leader &before = from.leaders[i], &now = leaders[i];
    if (!before.topic_id.is_zero() && !now.topic_id.is_zero() && before.topic_id != now.topic_id)
      return refuse(ErrorCode::kUnknownTopicId);
    if (before.epoch >= 0 && before.epoch != now.epoch)
      by_leader[now.id].push_back(
          {{query.topic, first + static_cast<std::int32_t>(i)}, now, {from.offsets[i], before.epoch}});
  }
  for (const auto& entry : by_leader) {
    const client::AskedPartitions& asked = entry.second;
    const auto ask = [&](auto done) {
      client::validate_positions(requester.admin(), asked, std::move(done));
    };
    const auto answers = requester.begin<client::Answers<client::Position>>(ask).get();
    if (!answers) return unexpected(answers.error());
    for (std::size_t i = 0; i < asked.size(); ++i) {
      if (!(*answers)[i]) return unexpected((*answers)[i].error());
      from.offsets[static_cast<std::size_t>(asked[i].partition.partition - first)] = (*answers)[i]->offset;
    }
  }
  return {};
}

// The first offsets whose records are not older; those of `latest` where there is none.
Outcome<Offsets> offsets_at(Requester& requester, const Leaders& partitions, std::int64_t timestamp_ms,
                            Offsets latest) {
  const auto found =
      OffsetSearch(requester, partitions, std::max<std::int64_t>(timestamp_ms, 0), Isolation::kCommitted)
          .get();
  if (!found) return unexpected(found.error());
  for (const auto& [partition, offset] : *found) latest[partition] = std::min(latest[partition], offset);
  return latest;
}

}  // namespace

Outcome<RecordPage> read_records(Requester& requester, RecordQuery query) {
  std::vector<client::Leader> leaders;
  const auto partitions = wanted_partitions(requester, query, leaders);
  if (!partitions) return unexpected(partitions.error());
  if (auto* from = std::get_if<FromOffsets>(&query.start))
    if (auto valid = validate_offsets(requester, query, leaders, *from); !valid)
      return unexpected(valid.error());
  OffsetSearch first(requester, *partitions, OffsetSearch::kEarliest, Isolation::kCommitted);
  OffsetSearch last(requester, *partitions, OffsetSearch::kLatest, Isolation::kCommitted);
  auto earliest = first.get(), latest = last.get();
  if (!earliest || !latest) return unexpected(earliest ? latest.error() : earliest.error());
  if (query.search && query.search->refuses_holes && query.search->offset > 0) {
    const auto start = earliest->find({query.topic, query.search->partition});
    if (start != earliest->end() && start->second > query.search->offset)
      return refuse(ErrorCode::kInvalidRequest,
                    concat("The offsets ", query.search->offset, " to ", start->second - 1, " of ",
                           start->first, " were deleted before they were read.", kIncompleteHint));
  }
  // All records before these offsets are older. No offset can mark the end of a span in the same way.
  if (query.search && query.search->time_ms)
    earliest = offsets_at(requester, *partitions, *query.search->time_ms, *latest);
  if (!earliest) return unexpected(earliest.error());
  if (query.end_offsets.size() > partitions->size())
    return refuse(ErrorCode::kInvalidRequest, "There are more 'end_offsets' than partitions.");
  std::vector<ReadablePartition> logs;
  for (const auto& [partition, leader] : *partitions) {
    OffsetRange range{(*earliest)[partition], (*latest)[partition]};
    if (query.search)
      range.earliest_offset =
          std::max(range.earliest_offset, std::min(query.search->first_offset, range.latest_offset));
    if (logs.size() < query.end_offsets.size()) {
      const std::int64_t end = query.end_offsets[logs.size()];
      // A new leader may catch up. Otherwise the log was cut, or the topic was created again.
      if (query.search && end > range.latest_offset)
        return refuse(ErrorCode::kOffsetNotAvailable,
                      concat("Partition ", partition, " is shorter than at the first page. Start again."));
      range.latest_offset = std::min(range.latest_offset, std::max(end, range.earliest_offset));
    }
    logs.push_back(
        {partition.partition, std::make_unique<FetchedLog>(requester, partition, leaders[logs.size()], range,
                                                           query.with_aborted)});
  }
  auto page = query.search ? search_page(logs, query) : read_page(logs, query);
  if (page) page->leaders = std::move(leaders);
  return page;
}

Outcome<std::optional<std::int64_t>> first_timestamp(Requester& requester, const TopicPartition& partition,
                                                     std::int32_t leader, OffsetRange range) {
  std::int64_t bytes_left = 1 << 20;
  std::optional<std::int64_t> found;
  const auto reached =
      walk_committed(FetchedLog(requester, partition, {leader}, range, false), range.earliest_offset,
                     range.latest_offset, bytes_left, [&found](const CommittedRecord& record) {
                       found = record.timestamp_ms;
                       return WalkOn::kEndBefore;
                     });
  if (!reached) return unexpected(reached.error());
  return found || *reached >= range.latest_offset ? found : -1;
}

Outcome<bool> has_records(Requester& requester, const TopicPartition& partition, std::int32_t leader,
                          OffsetRange range) {
  const auto found = first_timestamp(requester, partition, leader, range);
  if (!found) return unexpected(found.error());
  return found->has_value();
}

}  // namespace barnabas::services::cluster
