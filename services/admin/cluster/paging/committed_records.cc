#include "services/admin/cluster/paging/committed_records.h"

#include <algorithm>

#include "services/admin/cluster/errors.h"
#include "services/admin/cluster/paging/readable_log.h"

namespace barnabas::services::cluster {
namespace {

// Small at first: a merge of many partitions may need only one record from each.
constexpr std::int64_t kFirstReadBytes = 1 << 14;
constexpr std::int64_t kMaxReadBytes = 1 << 18;

std::optional<Buffer> copy_of_bytes(const std::optional<ByteView>& bytes) {
  if (!bytes) return std::nullopt;
  return Buffer(bytes->begin(), bytes->end());
}

}  // namespace

Record copy_of(const CommittedRecord& from) {
  Record record;
  record.offset = from.offset;
  record.timestamp_ms = from.timestamp_ms;
  record.log_append_time = from.log_append_time;
  record.is_aborted = from.is_aborted;
  record.key = copy_of_bytes(from.content.key);
  record.value = copy_of_bytes(from.content.value);
  from.content.headers.for_each([&](const records::HeaderView& header) {
    record.headers.emplace_back(std::string(header.key), copy_of_bytes(header.value));
  });
  return record;
}

std::int64_t content_bytes(const Record& record) {
  const auto size = [](const std::optional<Buffer>& bytes) { return bytes ? bytes->size() : 0; };
  std::size_t bytes = size(record.key) + size(record.value);
  for (const auto& [name, value] : record.headers) bytes += name.size() + size(value);
  for (const auto* used : {&record.key_schema, &record.value_schema})
    bytes += *used ? (*used)->stored.size() + (*used)->message.size() : 0;
  for (const auto& [path, text] : record.fields) bytes += path.size() + text.size();
  return static_cast<std::int64_t>(bytes);
}

Result<std::int64_t, ClusterError> walk_committed(const ReadableLog& log, std::int64_t from, std::int64_t end,
                                                  std::int64_t& bytes_left,
                                                  const std::function<WalkOn(const CommittedRecord&)>& show) {
  client::Position position{from};
  std::int64_t read_bytes = kFirstReadBytes;
  for (bool first = true; position.offset < end && (first || bytes_left > 0); first = false) {
    position.offset =
        std::max(position.offset, log.start_offset());  // retention may delete segments meanwhile
    if (position.offset >= end) break;
    auto part = log.read(position.offset, read_bytes);
    if (!part) return unexpected(std::move(part.error()));
    if (part->records.empty()) return end;  // compaction removed the rest
    bytes_left -= static_cast<std::int64_t>(part->records.size());
    WalkOn on = WalkOn::kNext;
    const auto more = client::read_fetched(
        part->partition, part->records,
        {.aborted = std::move(part->aborted), .shows_aborted = log.shows_aborted(), .end = end}, position,
        [&](const client::ReceivedRecord& one) {
          on = show({one.offset, one.timestamp, one.timestamp_type == records::TimestampType::kLogAppendTime,
                     *one.record, one.is_aborted});
          return on == WalkOn::kNext;
        });
    if (!more) return refuse(protocol::ErrorCode::kCorruptMessage, more.error().message);
    if (!*more) return on == WalkOn::kEndBefore ? position.offset - 1 : position.offset;
    read_bytes = std::min(read_bytes * 4, kMaxReadBytes);
  }
  return std::min(position.offset, end);
}

}  // namespace barnabas::services::cluster
