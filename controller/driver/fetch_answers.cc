#include "controller/driver/fetch_answers.h"

#include <algorithm>

#include "common/logging.h"

namespace barnabas::controller {

using protocol::ErrorCode;

namespace {

const Logger answers_logger("controller.Brokers");

// The head of an answer to a node that knows `known_epoch` as the leader's. With an error it is complete.
template <class Answer>
Answer begin_answer(const QuorumDriver& quorum, std::int32_t known_epoch) {
  Answer out;
  out.leader_id = quorum.core().leader_id();
  out.leader_epoch = quorum.core().epoch();
  if (!quorum.leads() || quorum.failed()) {
    out.error = ErrorCode::kNotLeaderOrFollower;
  } else if (known_epoch != out.leader_epoch) {
    out.error =
        known_epoch < out.leader_epoch ? ErrorCode::kFencedLeaderEpoch : ErrorCode::kUnknownLeaderEpoch;
  } else {
    out.error = ErrorCode::kNone;
  }
  return out;
}

// A leader whose disk has stalled since its election may be replaced already. Brokers must not take its log
// for complete.
std::int64_t shown_high_watermark(const QuorumCore& core) {
  return core.is_established() ? core.high_watermark() : -1;
}

}  // namespace

FetchedMetadata answer_fetch(QuorumDriver& quorum, MetadataReplica& replica, const MetadataFetch& fetch,
                             std::int64_t wall_ms) {
  auto out = begin_answer<FetchedMetadata>(quorum, fetch.leader_epoch);
  if (quorum.core().is_leader())
    out.leader_endpoints = replica.own_voter().endpoints;
  else if (const Voter* leader = quorum.addresses().find(out.leader_id))
    out.leader_endpoints = leader->endpoints;
  if (out.error != ErrorCode::kNone) return out;
  out.high_watermark = shown_high_watermark(quorum.core());
  out.start_offset = replica.log().start_offset();

  const SnapshotId snapshot = replica.log().newest_snapshot().value_or(SnapshotId());
  const bool is_at_snapshot = fetch.offset == snapshot.end_offset && fetch.last_epoch == snapshot.epoch;
  // What precedes the oldest snapshot cannot be compared any more.
  const SnapshotId oldest = replica.log().oldest_snapshot().value_or(SnapshotId());
  const bool is_older =
      oldest.end_offset > 0 && (fetch.last_epoch < oldest.epoch ||
                                (fetch.offset == out.start_offset && fetch.last_epoch != oldest.epoch));
  // Until the logs agree, the fetch confirms no records, only that the node is alive.
  const auto differs = [&]() -> FetchedMetadata& {
    if (auto noted = quorum.perform(quorum.core().fetched(fetch.replica, 0, wall_ms)); !noted)
      answers_logger.error("Cannot note the fetch of node ", fetch.replica.id, ": ", noted.error());
    return out;
  };
  if (snapshot.end_offset > 0 && (fetch.offset == 0 || fetch.offset < out.start_offset || is_older)) {
    out.snapshot = {snapshot.end_offset, snapshot.epoch};
    return differs();
  }
  if (fetch.offset > 0 && !is_at_snapshot) {
    const LogEnd end = replica.log().end_of_epoch(fetch.last_epoch);
    if (end.epoch < 0 && snapshot.end_offset > 0) {
      out.snapshot = {snapshot.end_offset, snapshot.epoch};
      return differs();
    }
    if (end.epoch != fetch.last_epoch || end.offset < fetch.offset) {
      out.diverging = {end.offset, end.epoch};
      return differs();
    }
  }
  const auto noted = quorum.perform(quorum.core().fetched(fetch.replica, fetch.offset, wall_ms));
  out.high_watermark = shown_high_watermark(quorum.core());
  if (noted && fetch.offset >= replica.end().offset) return out;
  auto records = noted ? replica.log().read(fetch.offset, fetch.bytes_max) : unexpected(noted.error());
  if (records) {
    out.records = std::move(*records);
  } else {
    answers_logger.error("Cannot show the metadata to node ", fetch.replica.id, ": ", records.error());
    out.error = ErrorCode::kKafkaStorageError;
  }
  return out;
}

FetchedSnapshot answer_fetch(QuorumDriver& quorum, MetadataReplica& replica, const SnapshotFetch& fetch) {
  auto out = begin_answer<FetchedSnapshot>(quorum, fetch.leader_epoch);
  if (out.error != ErrorCode::kNone) return out;
  quorum.core().fetched_snapshot(fetch.replica);
  const auto bytes = replica.log().snapshot_bytes({fetch.snapshot.offset, fetch.snapshot.epoch});
  out.size = bytes ? static_cast<std::int64_t>(bytes->size()) : 0;
  if (!bytes || fetch.position < 0 || fetch.position >= out.size) {
    out.error = bytes ? ErrorCode::kPositionOutOfRange : ErrorCode::kSnapshotNotFound;
    return out;
  }
  const std::int64_t count = std::min(out.size - fetch.position, std::max<std::int64_t>(fetch.bytes_max, 1));
  out.bytes.assign(bytes->begin() + fetch.position, bytes->begin() + fetch.position + count);
  return out;
}

}  // namespace barnabas::controller
