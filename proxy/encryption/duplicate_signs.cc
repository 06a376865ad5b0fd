#include "proxy/encryption/duplicate_signs.h"

namespace barnabas::proxy {

const DuplicateSigns::Stream* DuplicateSigns::find(const SoughtBatch& batch) const {
  const auto found = streams_.find(std::tie(batch.producer, batch.partition, batch.topic));
  return found != streams_.end() && found->second.epoch == batch.epoch ? &found->second : nullptr;
}

DuplicateSigns::Stream& DuplicateSigns::stream_of(const SoughtBatch& batch) {
  constexpr std::size_t kMaxStreams = 50'000;
  if (streams_.size() >= kMaxStreams && find(batch) == nullptr) streams_.erase(streams_.begin());
  Stream& stream = streams_[{batch.producer, batch.partition, batch.topic}];
  if (stream.epoch != batch.epoch) stream = {.epoch = batch.epoch};
  return stream;
}

Novelty DuplicateSigns::novelty_of(const SoughtBatch& records) const {
  const Stream* const stream = find(records);
  return stream != nullptr && stream->next_sequence == records.sequence ? stream->novelty : Novelty::kUnknown;
}

void DuplicateSigns::note_answer(const SoughtBatch& records, Novelty novelty) {
  if (novelty == Novelty::kUnknown && find(records) == nullptr) return;
  Stream& stream = stream_of(records);
  stream.novelty = novelty;
  stream.next_sequence = sequence_after(records.sequence, records.count);
}

std::optional<std::size_t> DuplicateSigns::failed_content(const SoughtBatch& batch) const {
  const Stream* const stream = find(batch);
  if (stream == nullptr || !stream->failure) return std::nullopt;
  const std::int32_t index = sequence_distance(stream->failure->sequence, batch.sequence);
  return index >= 0 && index < stream->failure->count ? std::optional(stream->failure->content)
                                                      : std::nullopt;
}

// The pieces of the first failure stay in the log, whatever is tried with their sequences or after them.
void DuplicateSigns::note_failure(const SoughtBatch& batch, std::size_t content) {
  std::optional<Failure>& failure = stream_of(batch).failure;
  if (!failure || sequence_distance(failure->sequence, batch.sequence) < 0)
    failure = Failure{batch.sequence, batch.count, content};
}

void DuplicateSigns::note_success(const SoughtBatch& batch) {
  const Stream* const stream = find(batch);
  if (stream != nullptr && stream->failure &&
      sequence_distance(stream->failure->sequence, batch.sequence) >= 0)
    stream_of(batch).failure.reset();
}

}  // namespace barnabas::proxy
