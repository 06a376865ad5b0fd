#include "proxy/encryption/duplicate_signs.h"

#include "records/sequences.h"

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

DuplicateSigns::Attempt DuplicateSigns::recall(const SoughtBatch& batch,
                                               FunctionRef<std::optional<std::size_t>()> content) {
  const Stream* const stream = find(batch);
  if (stream == nullptr || !stream->failure) return Attempt::kFirst;
  const std::int32_t index = records::sequence_distance(stream->failure->sequence, batch.sequence);
  if (index < 0 || index >= stream->failure->count) return Attempt::kFirst;
  if (stream->failure->content && stream->failure->content == content()) return Attempt::kRetry;
  stream_of(batch).failure->content.reset();
  return Attempt::kReuse;
}

// The pieces of the first failure stay in the log, whatever is tried with their sequences or after them.
void DuplicateSigns::note_failure(const SoughtBatch& batch, std::size_t content) {
  std::optional<Failure>& failure = stream_of(batch).failure;
  if (!failure || records::sequence_distance(failure->sequence, batch.sequence) < 0)
    failure = Failure{batch.sequence, batch.count, content};
}

void DuplicateSigns::note_uncut_end(const SoughtBatch& batch) {
  stream_of(batch).after_uncut_end = records::sequence_after(batch.sequence, batch.count);
}

bool DuplicateSigns::follows_uncut_end(const SoughtBatch& batch) const {
  const Stream* const stream = find(batch);
  return stream != nullptr && stream->after_uncut_end == batch.sequence;
}

void DuplicateSigns::note_success(const SoughtBatch& batch) {
  const Stream* const stream = find(batch);
  if (stream != nullptr && stream->failure &&
      records::sequence_distance(stream->failure->sequence, batch.sequence) >= 0)
    stream_of(batch).failure.reset();
}

}  // namespace barnabas::proxy
