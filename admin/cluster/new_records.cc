#include "admin/cluster/new_records.h"

#include "records/key_partition.h"

namespace barnabas::admin::cluster {
namespace {

std::optional<ByteView> view(const std::optional<Buffer>& bytes) {
  if (!bytes) return std::nullopt;
  return ByteView(*bytes);
}

}  // namespace

std::int32_t PartitionChooser::choose(const NewRecord& record, std::int32_t count) {
  if (record.partition) return *record.partition;
  if (record.key) return records::partition_of_key(*record.key, count);
  return static_cast<std::int32_t>(next_keyless_.fetch_add(1, std::memory_order_relaxed) %
                                   static_cast<std::uint32_t>(count));
}

Buffer batch_of(const NewRecord& record, std::int64_t timestamp_ms, const records::BatchOptions& options) {
  std::vector<records::HeaderView> headers;
  for (const auto& [name, value] : record.headers) headers.push_back({name, view(value)});
  records::BatchBuilder builder(options);
  builder.add(timestamp_ms, view(record.key), view(record.value), headers);
  return builder.build();
}

}  // namespace barnabas::admin::cluster
