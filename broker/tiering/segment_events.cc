#include "broker/tiering/segment_events.h"

#include <array>

#include "common/strings/text.h"
#include "protocol/messages/remote_log_segment_metadata_record.h"
#include "protocol/messages/remote_log_segment_metadata_update_record.h"
#include "protocol/messages/remote_partition_delete_metadata_record.h"
#include "protocol/wire/reader.h"
#include "protocol/wire/writer.h"
#include "records/key_partition.h"

namespace barnabas::broker {
namespace {

using storage::SegmentState;
using DecodedEvent = Result<std::optional<SegmentEvent>, std::string>;

constexpr std::uint32_t kEventFrameVersion = 1;
enum class EventType : std::uint8_t { kSegment, kUpdate, kPartition };
constexpr std::int8_t kPartitionDeleted = 2;

void set_owner(auto& entry, const storage::RemotePartition& partition) {
  entry.name = partition.name.topic;
  entry.id = partition.topic_id;
  entry.partition = partition.name.partition;
}

storage::RemotePartition owner_in(const auto& entry) {
  return {entry.id, {entry.name, entry.partition}};
}

template <class Record>
Record segment_record(const SegmentEvent& event) {
  Record record;
  set_owner(record.remote_log_segment_id.topic_id_partition, event.partition);
  record.remote_log_segment_id.id = event.segment->id;
  record.remote_log_segment_state = static_cast<std::int8_t>(event.segment->state);
  return record;
}

DecodedEvent decode_segment(protocol::Reader& reader) {
  protocol::RemoteLogSegmentMetadataRecord record;
  if (!record.decode(reader, 0)) return unexpected(std::string(reader.error()));
  storage::RemoteSegment segment{.id = record.remote_log_segment_id.id,
                                 .start = record.start_offset,
                                 .end = std::min(record.end_offset, INT64_MAX - 1) + 1,
                                 .max_timestamp = record.max_timestamp_ms,
                                 .bytes = record.segment_size_in_bytes,
                                 .broker = record.broker_id,
                                 .may_have_aborts = !record.txn_index_empty};
  for (const auto& entry : record.segment_leader_epochs)
    segment.epochs.push_back({entry.leader_epoch, entry.offset});
  if (!segment.normalize() || record.remote_log_segment_state != 0)
    return unexpected(std::string("the segment is invalid"));
  return SegmentEvent{owner_in(record.remote_log_segment_id.topic_id_partition), std::move(segment)};
}

DecodedEvent decode_update(protocol::Reader& reader) {
  protocol::RemoteLogSegmentMetadataUpdateRecord record;
  if (!record.decode(reader, 0)) return unexpected(std::string(reader.error()));
  const auto state = static_cast<SegmentState>(record.remote_log_segment_state);
  if (state < SegmentState::kCopied || state > SegmentState::kDeleted)
    return unexpected(std::string("the state is invalid"));
  return SegmentEvent{owner_in(record.remote_log_segment_id.topic_id_partition),
                      storage::RemoteSegment{.id = record.remote_log_segment_id.id, .state = state}};
}

DecodedEvent decode_deletion(protocol::Reader& reader) {
  protocol::RemotePartitionDeleteMetadataRecord record;
  if (!record.decode(reader, 0)) return unexpected(std::string(reader.error()));
  if (record.remote_partition_delete_state != kPartitionDeleted) return std::nullopt;
  return SegmentEvent{owner_in(record.topic_id_partition), std::nullopt};
}

}  // namespace

Buffer encode_event(const SegmentEvent& event, std::int32_t broker_id, std::int64_t now_ms) {
  const auto framed = [broker_id, now_ms](EventType type, auto record) {
    record.broker_id = broker_id;
    record.event_timestamp_ms = now_ms;
    protocol::Writer writer;
    for (const std::uint32_t number : {kEventFrameVersion, static_cast<std::uint32_t>(type), 0U})
      writer.unsigned_varint(number);
    record.encode(writer, 0);
    return writer.finish_buffer();
  };
  if (!event.segment) {
    protocol::RemotePartitionDeleteMetadataRecord record;
    set_owner(record.topic_id_partition, event.partition);
    record.remote_partition_delete_state = kPartitionDeleted;
    return framed(EventType::kPartition, std::move(record));
  }
  const storage::RemoteSegment& segment = *event.segment;
  if (segment.state != SegmentState::kCopying)
    return framed(EventType::kUpdate, segment_record<protocol::RemoteLogSegmentMetadataUpdateRecord>(event));
  auto record = segment_record<protocol::RemoteLogSegmentMetadataRecord>(event);
  record.start_offset = segment.start;
  record.end_offset = segment.end - 1;
  record.max_timestamp_ms = segment.max_timestamp;
  record.segment_size_in_bytes = segment.bytes;
  record.txn_index_empty = !segment.may_have_aborts;
  for (const storage::EpochEntry& entry : segment.epochs) {
    auto& added = record.segment_leader_epochs.emplace_back();
    added.leader_epoch = entry.epoch;
    added.offset = entry.start_offset;
  }
  return framed(EventType::kSegment, std::move(record));
}

DecodedEvent decode_event(ByteView value) {
  protocol::Reader reader(value);
  const std::uint32_t frame = reader.unsigned_varint();
  const std::uint32_t type = reader.unsigned_varint();
  const std::uint32_t version = reader.unsigned_varint();
  constexpr std::array kDecoders{decode_segment, decode_update, decode_deletion};  // by EventType
  if (reader.failed() || frame != kEventFrameVersion || version != 0 || type >= kDecoders.size())
    return unexpected(concat("type ", type, " in version ", version, " is unknown"));
  return kDecoders[type](reader);
}

// The key is Java's Objects.hash() of the id's low half, its high half and the partition.
std::int32_t event_partition(const storage::RemotePartition& partition, std::int32_t count) {
  const auto half = [&partition](std::size_t at) {
    const std::uint8_t* bytes = &partition.topic_id.bytes[at];
    return load_be<std::uint32_t>(bytes) ^ load_be<std::uint32_t>(bytes + 4);
  };
  std::uint32_t hash = 1;
  for (const std::uint32_t part : {half(8), half(0), static_cast<std::uint32_t>(partition.name.partition)})
    hash = 31 * hash + part;
  std::array<std::uint8_t, 4> key{};
  store_be(key.data(), hash);
  return records::partition_of_key(key, count);
}

}  // namespace barnabas::broker
