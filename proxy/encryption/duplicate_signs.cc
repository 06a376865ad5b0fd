#include "proxy/encryption/duplicate_signs.h"

#include <array>

namespace barnabas::proxy {

std::atomic<std::uint32_t>& pieces_of(const SoughtBatch& batch) {
  static std::array<std::atomic<std::uint32_t>, 4096> counters;
  const std::size_t producer = (static_cast<std::size_t>(batch.producer) * 0x9E37'79B9'7F4A'7C15) >> 52;
  return counters[(producer + static_cast<std::size_t>(batch.partition) +
                   std::hash<std::string>()(batch.topic)) %
                  counters.size()];
}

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

bool DuplicateSigns::continues_append(const SoughtBatch& records, std::int64_t now_ms) const {
  constexpr std::int64_t kMaxPauseMs = 5000;
  const Stream* const stream = find(records);
  return stream != nullptr && stream->next_sequence == records.sequence &&
         now_ms - waited_ms_ - stream->appended_ms < kMaxPauseMs &&
         stream->known_pieces == pieces_of(records);
}

void DuplicateSigns::note_answer(const SoughtBatch& records, bool is_new, std::int64_t now_ms,
                                 std::uint32_t known_pieces) {
  if (!is_new && find(records) == nullptr) return;
  Stream& stream = stream_of(records);
  stream.next_sequence = is_new ? sequence_after(records.sequence, records.count) : -1;
  stream.appended_ms = now_ms - waited_ms_;
  stream.known_pieces = known_pieces;
}

DuplicateSigns::Attempt DuplicateSigns::recall(const SoughtBatch& batch,
                                               FunctionRef<std::optional<std::size_t>()> content) {
  const Stream* const stream = find(batch);
  if (stream == nullptr || !stream->failure) return Attempt::kFirst;
  const std::int32_t index = sequence_distance(stream->failure->sequence, batch.sequence);
  if (index < 0 || index >= stream->failure->count) return Attempt::kFirst;
  if (stream->failure->content && stream->failure->content == content()) return Attempt::kRetry;
  stream_of(batch).failure->content.reset();
  return Attempt::kReuse;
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
