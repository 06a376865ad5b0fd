#include "broker/tiering/segment_topic.h"

#include "broker/tiering/leader_questions.h"
#include "client/admin/offsets.h"
#include "client/producer/append.h"
#include "common/logging.h"
#include "common/strings/text.h"
#include "coordinators/internal_topics.h"
#include "records/batch_builder.h"

namespace barnabas::broker {
namespace {

const Logger segment_topic_logger("kafka.log.remote.RemoteLogMetadataManager");

std::unexpected<storage::StoreError> cannot_use(const client::AskedPartition& source,
                                                const client::Error& error) {
  return storage::unavailable(concat("Cannot use ", source.partition, ": ",
                                     source.leader.id < 0 ? "it has no leader" : error.to_string()));
}

}  // namespace

std::string SegmentTopic::topic_name() {
  return std::string(kRemoteLogMetadataTopic);
}

storage::StoreResult<client::AskedPartitions> SegmentTopic::find_leaders() {
  const std::string name = topic_name();
  const client::Requester requester(sender_, kQuestionTime);
  const auto ask = [&](auto done) {
    client::find_leaders(requester.admin(), {name}, false, std::move(done));
  };
  const auto found = requester.begin<client::FoundLeaders>(ask).get();
  if (!found) return storage::unavailable(concat("Cannot find ", name, ": ", found.error().to_string()));
  const client::TopicLeaders& topic = found->topics.at(name);
  if (topic.partitions.empty())
    return storage::unavailable(concat("Cannot find ", name, ": ", protocol::error_name(topic.error)));
  client::AskedPartitions sources;
  for (const client::Leader& leader : topic.partitions)
    sources.push_back({{name, static_cast<std::int32_t>(sources.size())}, leader, {}});
  return sources;
}

storage::StoreResult<client::AskedPartition> SegmentTopic::find_source(
    const storage::RemotePartition& partition) {
  const auto sources = find_leaders();
  if (!sources) return unexpected(sources.error());
  return (*sources)[static_cast<std::size_t>(
      event_partition(partition, static_cast<std::int32_t>(sources->size())))];
}

SegmentTopic::Done SegmentTopic::catch_up(const storage::RemotePartition& partition) {
  const auto source = find_source(partition);
  return source ? read(*source) : unexpected(source.error());
}

storage::StoreResult<std::vector<SegmentTopic::Done>> SegmentTopic::catch_up_all() {
  const auto sources = find_leaders();
  if (!sources) return unexpected(sources.error());
  std::vector<Done> outcomes;
  std::map<std::int32_t, Done> silent;  // brokers, each of which is awaited only once
  for (const client::AskedPartition& source : *sources) {
    const auto begun = std::chrono::steady_clock::now();
    const auto earlier = silent.find(source.leader.id);
    outcomes.push_back(earlier == silent.end() ? read(source) : earlier->second);
    if (!outcomes.back() && std::chrono::steady_clock::now() - begun > std::chrono::seconds(1))
      silent.emplace(source.leader.id, outcomes.back());
  }
  return outcomes;
}

SegmentTopic::Done SegmentTopic::read(client::AskedPartition source) {
  const std::int32_t number = source.partition.partition;
  ReleasableLock lock(mutex_);
  Progress& progress = progress_[number];
  lock.unlock();
  const MutexLock reading(progress.mutex);
  const auto end = position_at(sender_, source, client::kLatest);
  if (!end) return cannot_use(source, end.error());
  const auto begin_again = [&](std::int64_t offset) REQUIRES(progress.mutex) {
    const MutexLock forgetting(mutex_);
    if (std::erase_if(logs_, [number](const auto& entry) { return entry.second.source == number; }) > 0)
      segment_topic_logger.warn(source.partition, " has lost records, and is read again");
    progress.topic_id = source.leader.topic_id;
    progress.position = {offset};
  };
  if (progress.topic_id != source.leader.topic_id) begin_again(0);
  // A former leader may answer with an old end. Its epoch shows that.
  if (end->offset < progress.position.offset && source.leader.epoch > progress.position.epoch) begin_again(0);
  while (progress.position.offset < end->offset) {
    source.position = progress.position;
    const auto fetched =
        only_answer<client::FetchedPartition>(sender_, [&](const client::Admin& admin, auto done) {
          client::fetch_records(admin, {source}, {}, std::move(done));
        });
    if (!fetched && fetched.error().code == protocol::ErrorCode::kOffsetOutOfRange) {
      const auto start = position_at(sender_, source, client::kEarliest);
      if (!start) return cannot_use(source, start.error());
      begin_again(start->offset);
    } else {
      if (!fetched) return cannot_use(source, fetched.error());
      const auto see = [this](const client::ReceivedRecord& record) {
        apply(record);
        return true;
      };
      const ByteView batches = fetched->records ? fetched->records->contiguous() : ByteView();
      if (auto done = client::read_fetched(source.partition, batches, {}, progress.position, see); !done)
        return cannot_use(source, done.error());
    }
    if (progress.position.offset <= source.position.offset)
      return storage::unavailable(
          concat(source.partition, " returns no records at offset ", source.position.offset));
  }
  return {};
}

void SegmentTopic::apply(const client::ReceivedRecord& record) {
  const auto event = decode_event(record.record->value.value_or(ByteView()));
  if (!event)
    return segment_topic_logger.error("Skipping offset ", record.offset, " of ", record.topic, '-',
                                      record.partition, ": ", event.error());
  if (!*event) return;
  const auto& [partition, segment] = **event;
  const MutexLock lock(mutex_);
  if (!segment) {
    // A former leader may have begun a copy meanwhile.
    if (known(partition).log->size() == 0) logs_.erase(partition);
    return;
  }
  Known& entry = known(partition);
  entry.source = record.partition;
  storage::RemoteSegment timed = *segment;
  if (timed.state == storage::SegmentState::kDeleting) timed.deleting_ms = record.timestamp;
  entry.log->apply(timed);
}

SegmentTopic::Done SegmentTopic::publish(const storage::RemotePartition& partition,
                                         std::span<const storage::RemoteSegment> segments) {
  const auto source = find_source(partition);
  if (!source) return unexpected(source.error());
  const std::int64_t now_ms = clock_.wall_ms();
  records::BatchBuilder builder;
  const auto add = [&](const SegmentEvent& event) {
    const Buffer value = encode_event(event, broker_id_, now_ms);
    builder.add(now_ms, std::nullopt, ByteView(value));
  };
  for (const storage::RemoteSegment& segment : segments) add({partition, segment});
  if (segments.empty()) add({partition, std::nullopt});
  const auto written = only_answer<client::Written>(sender_, [&](const client::Admin&, auto done) {
    client::append(sender_, source->leader.id, {{source->partition, SharedBytes::own(builder.build())}},
                   {.timeout = kQuestionTime}, std::move(done));
  });
  return written ? read(*source) : cannot_use(*source, written.error());
}

SegmentTopic::Done SegmentTopic::add_missing(const storage::RemotePartition& partition,
                                             const storage::StoredPartition& stored) {
  constexpr std::size_t kEventsAtOnce = 500;  // even, so that both events of a segment are in one batch
  Done done = catch_up(partition);
  auto events = storage::missing_events(stored, *log_of(partition));
  // Only a partition with events has its state updated and deleted. The leader drops this empty copy.
  if (events.empty() && stored.state && !has_events(partition))
    events.push_back({.id = partition.topic_id, .end = 1, .epochs = {{0, 0}}});
  for (std::size_t at = 0; done && at < events.size(); at += kEventsAtOnce)
    done = publish(partition, std::span(events).subspan(at, std::min(kEventsAtOnce, events.size() - at)));
  return done;
}

storage::StoreResult<std::vector<storage::StoreIdentity::Sample>> SegmentTopic::samples() {
  constexpr std::size_t kMaxSamples = 100;
  const auto sources = catch_up_all();
  if (!sources) return unexpected(sources.error());
  std::vector<storage::StoreIdentity::Sample> found;
  for (const storage::RemotePartition& partition : with_events()) {
    if (auto newest = log_of(partition)->newest()) found.push_back({partition, std::move(*newest)});
    if (found.size() == kMaxSamples) break;
  }
  for (const Done& read : *sources)
    if (!read && found.empty()) return unexpected(read.error());
  return found;
}

SegmentTopic::Known& SegmentTopic::known(const storage::RemotePartition& partition) {
  Known& entry = logs_[partition];
  if (!entry.log) entry.log = std::make_shared<storage::RemoteLog>(partition);
  return entry;
}

std::shared_ptr<storage::RemoteLog> SegmentTopic::log_of(const storage::RemotePartition& partition) {
  const MutexLock lock(mutex_);
  return known(partition).log;
}

std::vector<storage::RemotePartition> SegmentTopic::with_events() const {
  const MutexLock lock(mutex_);
  std::vector<storage::RemotePartition> found;
  for (const auto& [partition, entry] : logs_)
    if (entry.source >= 0) found.push_back(partition);
  return found;
}

bool SegmentTopic::has_events(const storage::RemotePartition& partition) const {
  const MutexLock lock(mutex_);
  const auto found = logs_.find(partition);
  return found != logs_.end() && found->second.source >= 0;
}

void SegmentTopic::drop_unused() {
  const MutexLock lock(mutex_);
  std::erase_if(
      logs_, [](const auto& entry) { return entry.second.source < 0 && entry.second.log.use_count() == 1; });
}

}  // namespace barnabas::broker
