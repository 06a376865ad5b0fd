#include "broker/tiering/commit_reader.h"

#include "coordinators/internal_topics.h"
#include "coordinators/share/records.h"
#include "records/record.h"
#include "storage/backup/committed_batches.h"

namespace barnabas::broker {

storage::StoreResult<bool> CommitReader::read(const storage::Log& log, const controller::MetadataImage& image,
                                              const BackupChoice& choice, FunctionRef<bool()> is_current) {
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
      share_starts_.clear();
      next_ = 0;
      continues = false;
      continue;
    }
    for (const records::BatchView& batch : batches)
      log.partition().topic == kShareGroupStateTopic ? replay_shares(batch) : replay_commits(batch);
    next_ = batches.back().next_offset();
  }
  if (const std::pair at(next_, image.offset()); std::exchange(encoded_at_, at) == at) return false;
  const Buffer now = storage::backup_codec::fields_of(committed(image, choice));
  return std::exchange(encoded_, now) != now;
}

void CommitReader::replay_shares(const records::BatchView& batch) {
  records::BatchRecords walk(batch);
  while (const records::RecordView* record = batch.is_control() ? nullptr : walk.next()) {
    const auto decoded = record->key ? share::decode_record(*record->key, record->value) : std::nullopt;
    if (!decoded) continue;
    const std::pair key(decoded->key.group_id, PartitionById(decoded->key.topic_id, decoded->key.partition));
    if (const auto* update = std::get_if<share::ShareUpdate>(&decoded->value)) {
      if (update->start_offset >= 0) share_starts_[key] = update->start_offset;
    } else if (const auto* state = std::get_if<share::ShareState>(&decoded->value);
               state && state->start_offset >= 0) {
      share_starts_[key] = state->start_offset;
    } else {
      share_starts_.erase(key);
    }
  }
}

void CommitReader::replay_commits(const records::BatchView& batch) {
  if (batch.is_control()) return offsets_.replay_end(batch.producer_id(), storage::is_commit_marker(batch));
  records::BatchRecords walk(batch);
  while (const records::RecordView* record = walk.next()) {
    const auto decoded = record->key ? groups::decode_record(*record->key, record->value) : std::nullopt;
    if (const auto* commit = decoded ? std::get_if<groups::OffsetRecord>(&*decoded) : nullptr)
      offsets_.replay(*commit, walk.offset(), batch.is_transactional() ? batch.producer_id() : -1);
  }
}

BackedUpCommits CommitReader::committed(const controller::MetadataImage& image,
                                        const BackupChoice& choice) const {
  BackedUpCommits all;
  const auto is_chosen = [&choice](const auto& topic) {
    return topic && choice.kind_of(topic->name) != BackupChoice::Kind::kNothing;
  };
  offsets_.for_each_with_pending([&](const std::string& group, const groups::TopicOffsets& topics) {
    if (&topics != offsets_.group(group)) return;  // of an open transaction
    for (const auto& [name, partitions] : topics)
      if (const auto topic = image.topic(name); is_chosen(topic))
        for (const auto& [number, one] : partitions)
          if (one.offset >= 0)
            all[group][{one.topic_id.is_zero() ? topic->id : one.topic_id, number}] = {one.offset,
                                                                                       one.metadata};
  });
  for (const auto& [key, start] : share_starts_)
    if (is_chosen(image.topic(key.second.first))) all[key.first][key.second].first = start;
  return all;
}

}  // namespace barnabas::broker
