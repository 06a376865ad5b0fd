#include "proxy/switch/surveyed_cluster.h"

#include <algorithm>
#include <utility>

#include "client/admin/cluster.h"
#include "client/admin/offsets.h"
#include "client/consumer/requests.h"
#include "common/letter_case.h"

namespace barnabas::proxy {
namespace {

constexpr std::chrono::seconds kSurveyTime(25), kFirstAnswerTime(5);

RecordMark mark_of(const client::ReceivedRecord& one) {
  const auto hash = [](const std::optional<ByteView>& bytes) {
    return bytes ? std::hash<std::string_view>()(as_text(*bytes)) | 1U : 0;
  };
  return {one.offset, one.timestamp, hash(one.record->key), hash(one.record->value),
          one.timestamp_type != records::TimestampType::kCreateTime};
}

bool is_share_group(const client::GroupListing& group) {
  return lower_case(group.type) == "share";
}

}  // namespace

SurveyedCluster::SurveyedCluster(network::IoThreads& threads, client::ClusterOptions options)
    : cluster_(threads, threads.shared_loop(0), std::move(options)), requester_(cluster_, kSurveyTime) {}

template <class T>
auto SurveyedCluster::call_patiently(client::AdminCall<T> call) -> Outcome<T> {
  const client::Admin admin(cluster_, {.total = requester_.time_left(), .goes_on = [] { return true; }});
  return requester_.begin<T>([&](client::Callback<T> done) { admin.run(std::move(call), std::move(done)); })
      .get();
}

auto SurveyedCluster::read_logs(FunctionRef<bool(const std::string&)> wanted) -> Outcome<void> {
  auto all = requester_.within(kFirstAnswerTime).call(client::find_topics(std::nullopt));
  if (!all) return unexpected(all.error());
  client::Leaders leaders;
  for (client::Topic& topic : *all) {
    if (topic.internal || !wanted(topic.name)) continue;
    if (topic.error != protocol::ErrorCode::kNone)
      unreadable.emplace(TopicPartition{topic.name, 0}, client::refusal(topic.error).error());
    for (const client::Partition& one : topic.partitions) {
      leaders[{topic.name, one.index}] = one.leader;
      logs[{topic.name, one.index}].leader = {one.leader, one.leader_epoch, topic.id};
    }
    topics.push_back(std::move(topic));
  }
  // The stable offset comes after the end, so that new records do not look like an open transaction.
  for (const auto field : {&Log::first, &Log::end, &Log::stable, &Log::appended}) {
    const std::int64_t time = field == &Log::first ? client::kEarliest : client::kLatest;
    const auto found =
        requester_.call(field == &Log::appended ? client::list_log_ends(leaders)
                                                : client::list_offsets(leaders, time, field == &Log::stable));
    if (!found) return unexpected(found.error());
    for (const auto& [partition, offset] : *found) {
      logs[partition].*field = offset.value_or(0);
      if (!offset) unreadable.emplace(partition, offset.error());
    }
  }
  for (const auto& [partition, error] : unreadable) logs.erase(partition);
  return {};
}

auto SurveyedCluster::read_marks(const TopicPartition& partition, std::int64_t first, std::int64_t end,
                                 std::size_t enough) -> Outcome<RecordMarks> {
  using Answers = client::Answers<client::FetchedPartition>;
  const Log& log = logs.at(partition);
  end = std::min({end, log.stable, log.end});
  RecordMarks marks;
  for (client::Position position{std::max(first, log.first)};
       position.offset < end && marks.size() < enough;) {
    const std::int64_t from = position.offset;
    const auto fetch = [&](client::Callback<Answers> done) {
      client::fetch_records(requester_.admin(), {{partition, log.leader, {from}}}, {.committed_only = true},
                            std::move(done));
    };
    const auto answers = requester_.begin<Answers>(fetch).get();
    if (!answers) return unexpected(answers.error());
    const auto& answer = answers->front();
    if (!answer) return unexpected(answer.error());
    const auto read = client::read_fetched(
        partition, answer->records ? answer->records->contiguous() : ByteView(),
        {.aborted = answer->aborted_transactions.value_or(client::AbortedTransactions()), .end = end},
        position, [&](const client::ReceivedRecord& one) {
          marks.push_back(mark_of(one));
          return marks.size() < enough;
        });
    if (!read) return unexpected(read.error());
    if (position.offset == from && !requester_.pause())  // a quota gives empty responses
      return unexpected(client::Error{client::Error::Kind::kTimedOut, "no records arrive"});
  }
  return marks;
}

auto SurveyedCluster::read_tail(const TopicPartition& partition, std::int64_t count) -> Outcome<RecordMarks> {
  constexpr std::int64_t kStepMax = 1'000'000;
  const Log& log = logs.at(partition);
  RecordMarks tail;
  for (std::int64_t end = log.end, step = count; end > log.first && std::ssize(tail) < count;) {
    const auto earlier = read_marks(partition, end - step, end);
    if (!earlier) return unexpected(earlier.error());
    tail.insert(tail.begin(), earlier->end() - std::min(std::ssize(*earlier), count - std::ssize(tail)),
                earlier->end());
    end -= step;
    step = std::min(2 * step, kStepMax);
  }
  return tail;
}

auto SurveyedCluster::find_copy(const TopicPartition& partition, const RecordMark& original)
    -> Outcome<std::int64_t> {
  constexpr std::size_t kRecordsAtOnce = 1000;
  const std::int64_t time = original.timestamp_ms < 0 ? client::kEarliest : original.timestamp_ms;
  const auto found = requester_.call(client::list_offsets({{partition, logs.at(partition).leader.id}}, time));
  if (!found) return unexpected(found.error());
  const auto& first = found->at(partition);
  if (!first || *first < 0) return first;
  for (std::int64_t next = *first;;) {
    const auto marks = read_marks(partition, next, INT64_MAX, kRecordsAtOnce);
    if (!marks) return unexpected(marks.error());
    if (marks->empty()) return -1;
    for (const RecordMark& one : *marks)
      if (one.is_copy_of(original)) return one.offset;
    next = marks->back().offset + 1;
  }
}

auto SurveyedCluster::groups() -> Outcome<std::vector<client::GroupListing>> {
  const auto brokers = requester_.call(client::find_brokers());
  if (!brokers) return unexpected(brokers.error());
  return call_patiently(client::list_groups(brokers->nodes));
}

auto SurveyedCluster::assigned_to(const client::GroupListing& group) -> Outcome<std::vector<TopicPartition>> {
  std::vector<TopicPartition> partitions;
  const std::string type = lower_case(group.type);
  if (type == "streams") return partitions;
  auto* describe = type == "consumer" ? client::describe_consumer_groups : client::describe_classic_groups;
  if (is_share_group(group)) describe = client::describe_share_groups;
  const auto described =
      call_patiently(describe(client::Coordinator::at(group.coordinator, group.id), {group.id}));
  if (!described) return unexpected(described.error());
  for (const auto& one : *described) {
    if (!one) return unexpected(one.error());
    for (const client::MemberDescription& member : one->members)
      partitions.insert(partitions.end(), member.assignment.begin(), member.assignment.end());
  }
  return partitions;
}

auto SurveyedCluster::commits_of(const client::GroupListing& group) -> Outcome<client::CommittedOffsets> {
  const auto coordinator = client::Coordinator::at(group.coordinator, group.id);
  if (!is_share_group(group)) return call_patiently(client::fetch_offsets(coordinator));
  const auto described = call_patiently(client::describe_share_offsets(coordinator, {group.id}));
  if (!described) return unexpected(described.error());
  client::CommittedOffsets offsets;
  for (const auto& [id, partitions] : *described) {
    if (!partitions) return unexpected(partitions.error());
    for (const client::ShareOffset& one : *partitions) {
      if (one.error) return unexpected(*one.error);
      if (one.start_offset) offsets[one.partition].offset = *one.start_offset;
    }
  }
  return offsets;
}

auto SurveyedCluster::commit(const client::GroupListing& group, const client::CommittedOffsets& offsets)
    -> Outcome<void> {
  if (!is_share_group(group)) return call_patiently(client::commit_offsets({group.id}, offsets));
  std::map<TopicPartition, std::int64_t> starts;
  for (const auto& [partition, committed] : offsets) starts[partition] = committed.offset;
  const auto outcomes = call_patiently(client::alter_share_offsets({group.id}, starts));
  if (!outcomes) return unexpected(outcomes.error());
  for (const auto& [partition, outcome] : *outcomes)
    if (!outcome) return outcome;
  return {};
}

}  // namespace barnabas::proxy
