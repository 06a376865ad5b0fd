#include "broker/tiering/commit_reader.h"

#include "records/record.h"
#include "storage/remote/backup_pieces.h"

namespace barnabas::broker {

storage::StoreResult<std::shared_ptr<const Buffer>> CommitReader::read(const storage::Log& log,
                                                                       const controller::MetadataImage& image,
                                                                       FunctionRef<bool()> is_current) {
  constexpr std::int64_t kReadAtOnce = 1 << 20;
  bool continues = next_ > 0;
  for (const std::int64_t end = log.high_watermark(); next_ < end;) {
    if (!is_current()) return storage::unavailable(concat("The leader of ", log.partition(), " has changed"));
    const auto bytes =
        storage::read_committed_batches(log, std::max(next_, log.log_start_offset()), kReadAtOnce);
    if (!bytes) return unexpected(bytes.error());
    const auto batches = storage::leading_batches(*bytes);
    if (batches.empty()) break;
    if (continues && storage::lacks_offsets(batches, next_)) {  // a tombstone may be gone
      offsets_ = {};
      next_ = 0;
      continues = false;
      continue;
    }
    for (const records::BatchView& batch : batches) replay(batch);
    next_ = batches.back().next_offset();
  }
  if (std::exchange(encoded_end_, next_) == next_) return encoded_;
  Buffer now = storage::backup_codec::encode(committed(image));
  if (!encoded_ || *encoded_ != now) encoded_ = std::make_shared<const Buffer>(std::move(now));
  return encoded_;
}

void CommitReader::replay(const records::BatchView& batch) {
  if (batch.is_control()) return offsets_.replay_end(batch.producer_id(), storage::is_commit_marker(batch));
  records::BatchRecords walk(batch);
  while (const records::RecordView* record = walk.next()) {
    const auto decoded = record->key ? groups::decode_record(*record->key, record->value) : std::nullopt;
    if (const auto* commit = decoded ? std::get_if<groups::OffsetRecord>(&*decoded) : nullptr)
      offsets_.replay(*commit, walk.offset(), batch.is_transactional() ? batch.producer_id() : -1);
  }
}

BackedUpCommits CommitReader::committed(const controller::MetadataImage& image) const {
  BackedUpCommits all;
  offsets_.for_each_with_pending([&](const std::string& group, const groups::TopicOffsets& topics) {
    if (&topics != offsets_.group(group)) return;  // of an open transaction
    for (const auto& [name, partitions] : topics) {
      const auto topic = image.topic(name);
      for (const auto& [number, one] : partitions)
        if (one.offset >= 0)
          all[group][{one.topic_id.is_zero() && topic ? topic->id : one.topic_id, number}] = {one.offset,
                                                                                              one.metadata};
    }
  });
  return all;
}

}  // namespace barnabas::broker
