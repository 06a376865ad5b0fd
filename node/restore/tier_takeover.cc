#include "node/restore/tier_takeover.h"

#include "broker/tiering/leader_questions.h"
#include "client/admin/offsets.h"

namespace barnabas::node {
namespace {

// A leader that already serves the log would only delete the segments that are no part of it. Returns their
// number, and removes them from `stored`.
std::size_t leave_out_unusable(RestoreClient& client, const client::Topic& topic,
                               const storage::RemoteLog& known, storage::StoredPartition& stored) {
  const TopicPartition& name = known.partition().name;
  const std::int64_t start = served_offset(client, topic, name.partition, client::kEarliest);
  if (start < 0) return 0;
  const client::AskedPartition asked{
      name, {topic.partitions[static_cast<std::size_t>(name.partition)].leader}, {}};
  return std::erase_if(stored.segments, [&](const storage::RemoteSegment& segment) {
    return known.state_of(segment.id) == storage::SegmentState::kDeleted &&
           (segment.end <= start || !restored_value(broker::leader_has(client.sender(), asked, segment)));
  });
}

// Lets the cluster forget the copies that another owner has deleted, so that it keeps their local segments.
void drop_deleted(storage::ObjectStore& store, broker::SegmentTopic& segments,
                  const storage::RemotePartition& name, const storage::StoredPartition& stored,
                  const PrintLine& print) {
  constexpr std::size_t kDroppedAtOnce = 500;
  std::set<Uuid> present;
  for (const storage::RemoteSegment& segment : stored.segments) present.insert(segment.id);
  for (;;) {
    const auto known = segments.log_of(name);
    known->align(0, INT64_MAX, {});
    std::vector<storage::RemoteSegment> gone;
    for (auto one = known->at_or_after(0); one && gone.size() < kDroppedAtOnce;
         one = known->at_or_after(one->end)) {
      if (present.contains(one->id)) continue;
      const auto records = storage::PartitionObjects(store, name).records(*one, 0, 1);
      if (!records && records.error().kind == storage::StoreError::Kind::kMissing) {
        gone.emplace_back(*one).state = storage::SegmentState::kDeleting;
      } else {
        restored_value(records);
        present.insert(one->id);
      }
    }
    if (gone.empty()) return;
    print(concat(name.name, ": the other cluster has deleted the copies of the offsets ", gone.front().start,
                 " to ", gone.back().end - 1));
    restored_value(segments.publish(name, gone));
  }
}

}  // namespace

std::int64_t served_offset(RestoreClient& client, const client::Topic& topic, std::int32_t number,
                           std::int64_t timestamp) {
  if (number >= std::ssize(topic.partitions)) return -1;
  const client::Leader leader{topic.partitions[static_cast<std::size_t>(number)].leader};
  return broker::position_at(client.sender(), {{topic.name, number}, leader, {}}, timestamp)
      .value_or(client::Position{-1})
      .offset;
}

void prepare_return(RestoreClient& client, storage::ObjectStore& store, broker::SegmentTopic& segments,
                    storage::StoredTopic topic, const PrintLine& print) {
  const client::Topic current = client.topic(topic.name);
  for (const client::Partition& one : current.partitions) {
    const storage::RemotePartition name{topic.id, {topic.name, one.index}};
    client.repeat([&] { return segments.catch_up(name); });
    const auto known = segments.log_of(name);
    const auto newest = known->newest();
    for (const storage::RemoteSegment& segment : topic.partitions[one.index].segments)
      if (known->state_of(segment.id) == storage::SegmentState::kDeleted &&
          (segment.epochs.back().epoch > one.leader_epoch || (newest && segment.end > newest->end)))
        throw RestoreFailure(concat(
            "The other cluster has uploaded records of its own, from ",
            storage::PartitionObjects(store, name).key(segment),
            " on. To keep them, restore into a new cluster. To give them up, remove these objects and the ",
            storage::kStateName, " beside them."));
  }
  for (const client::Partition& one : current.partitions)
    drop_deleted(store, segments, {topic.id, {topic.name, one.index}}, topic.partitions[one.index], print);
}

std::string publish_segments(RestoreClient& client, broker::SegmentTopic& segments,
                             const storage::StoredTopic& topic) {
  const client::Topic current = client.topic(topic.name);
  std::string unused;
  for (auto entry : topic.partitions) {
    const storage::RemotePartition name{topic.id, {topic.name, entry.first}};
    client.repeat([&] { return segments.catch_up(name); });
    if (const std::size_t count = leave_out_unusable(client, current, *segments.log_of(name), entry.second))
      unused += concat(count, " segments of ", name.name, " are outside the log that is now served. ");
    client.repeat([&] { return segments.add_missing(name, entry.second); });
  }
  return unused;
}

}  // namespace barnabas::node
