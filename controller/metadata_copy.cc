#include "controller/metadata_copy.h"

#include <utility>

#include "controller/log/snapshot_file.h"

namespace barnabas::controller {

using records::BatchView;

std::shared_ptr<const MetadataImage> MetadataCopy::empty_image(const std::string& cluster_id) {
  ImageBuilder builder{MetadataImage()};
  builder.set_cluster_id(cluster_id);
  return builder.build(-1, -1, -1);
}

MetadataCopy::MetadataCopy(const std::string& cluster_id) : loader_(empty_image(cluster_id)) {}

OffsetAndEpoch MetadataCopy::end() const {
  if (waiting_.empty()) return applied_;
  const BatchView last(waiting_.back());
  return {last.next_offset(), last.leader_epoch()};
}

MetadataResult<void> MetadataCopy::take(ByteView batches, std::int64_t high_watermark) {
  records::BatchSplitter splitter(batches);
  BatchView batch;
  while (splitter.next(batch) == records::SplitOutcome::kBatch) {
    if (!batch.crc_is_valid())
      return error_of(ErrorKind::kDamaged, "the batch at offset ", batch.base_offset(), " is damaged");
    // A fetch can begin in the middle of a batch.
    if (batch.last_offset() < end().offset) continue;
    const ByteView bytes = batch.bytes();
    waiting_.emplace_back(bytes.begin(), bytes.end());
  }
  while (!waiting_.empty() && BatchView(waiting_.front()).last_offset() < high_watermark) {
    if (auto applied = apply(BatchView(waiting_.front())); !applied) return applied;
    waiting_.pop_front();
  }
  return {};
}

MetadataResult<void> MetadataCopy::apply(const BatchView& batch) {
  if (batch.is_control()) {
    const ControlContent content = read_control_batch(batch);
    if (content.malformed)
      return error_of(ErrorKind::kDamaged, "a malformed control record at offset ", batch.base_offset());
    learn(content.facts);
  } else {
    const auto records = read_records(batch);
    if (!records) return unexpected(records.error());
    const BatchPosition position(batch.last_offset(), batch.leader_epoch(), batch.max_timestamp());
    if (auto replayed = loader_.replay(*records, position); !replayed) return replayed;
  }
  applied_ = {batch.next_offset(), batch.leader_epoch()};
  last_applied_ = HistoryMark::of(batch);
  return {};
}

void MetadataCopy::learn(const QuorumFacts& facts) {
  if (facts.kraft_version) loader_.set_kraft_version(*facts.kraft_version);
  if (facts.voters) voters_ = *facts.voters;
}

MetadataResult<void> MetadataCopy::load(const OffsetAndEpoch& id, ByteView snapshot) {
  auto content = read_snapshot(snapshot);
  if (!content) return unexpected(std::move(content.error()));
  const auto before = loader_.stable();
  MetadataLoader next(empty_image(before->cluster_id()));
  next.set_controller_id(before->controller_id());
  const BatchPosition position(id.offset - 1, id.epoch, content->last_contained_ms);
  if (auto replayed = next.replay(content->records, position); !replayed) return replayed;
  next.replace_changes(changes_between(*before, *next.stable()));
  loader_ = std::move(next);
  learn(content->facts);
  applied_ = id;
  waiting_.clear();
  return {};
}

}  // namespace barnabas::controller
