#include "controller/driver/metadata_replica.h"

#include <algorithm>
#include <tuple>

#include "common/logging.h"
#include "controller/image/image_records.h"

namespace barnabas::controller {

namespace {

const Logger replica_logger("controller.Controller");

}  // namespace

MetadataResult<void> MetadataReplica::open() {
  MetadataLogConfig log_config;
  log_config.metadata_directory = config_.metadata_directory;
  log_config.segment_bytes = config_.segment_bytes;
  log_config.segment_ms = config_.segment_ms;
  log_config.retention_bytes = config_.retention_bytes;
  log_config.retention_ms = config_.retention_ms;
  auto log = MetadataLog::open(environment_, std::move(log_config));
  if (!log) return unexpected(std::move(log.error()));
  log_ = std::move(*log);
  last_snapshot_ms_ = last_append_ms_ = clock_.monotonic_ms();
  return {};
}

void MetadataReplica::close() {
  if (!log_) return;
  if (auto done = log_->close(); !done)
    replica_logger.error("Closing the metadata log failed: ", done.error());
  log_.reset();
}

std::shared_ptr<const MetadataImage> MetadataReplica::empty_image() const {
  ImageBuilder builder{MetadataImage()};
  builder.set_cluster_id(config_.cluster_id);
  return builder.build(-1, -1, -1);
}

MetadataResult<void> MetadataReplica::load(std::int64_t end) {
  loader_ = MetadataLoader(empty_image());
  named_voters_ = {};
  last_leader_change_.reset();
  bytes_since_snapshot_ = 0;
  std::int64_t from = log_->start_offset();
  if (const auto id = log_->newest_snapshot()) {
    if (auto done = load_snapshot(*id); !done) return done;
    from = std::max(from, id->end_offset);
  }
  // With several voters, the rest of the log may not be committed.
  committed_ = loader_;
  applied_end_ = committed_end_ = from;
  return log_->for_each_batch(from, end,
                              [this](const records::BatchView& batch) { return replay_batch(batch); });
}

MetadataResult<void> MetadataReplica::load_snapshot(const SnapshotId& id) {
  auto content = log_->load_snapshot(id);
  if (!content) return unexpected(std::move(content.error()));
  learn(content->facts, id.end_offset - 1);
  if (id.end_offset == 0) return {};  // contains only the voters of a new cluster
  const BatchPosition position(id.end_offset - 1, id.epoch, content->last_contained_ms);
  if (auto done = loader_.replay(content->records, position); !done) {
    return error_in(snapshot_name(id), done.error());
  }
  return {};
}

MetadataResult<void> MetadataReplica::replay_batch(const records::BatchView& batch) {
  bytes_since_snapshot_ += static_cast<std::int64_t>(batch.size_in_bytes());
  last_batch_ = HistoryMark::of(batch);
  if (batch.is_control()) {
    const ControlContent content = read_control_batch(batch);
    if (content.malformed) {
      return error_of(ErrorKind::kDamaged, "a malformed control record in the metadata log at offset ",
                      batch.base_offset());
    }
    learn(content.facts, batch.base_offset());
    if (content.leader_change_voters) last_leader_change_ = content.leader_change_voters;
    return {};
  }
  const auto records = read_records(batch);
  if (!records) return error_in("the metadata log", records.error());
  const BatchPosition position(batch.last_offset(), batch.leader_epoch(), batch.max_timestamp());
  return loader_.replay(*records, position);
}

void MetadataReplica::learn(const QuorumFacts& facts, std::int64_t offset) {
  if (facts.kraft_version) loader_.set_kraft_version(*facts.kraft_version);
  named_voters_.add(offset, facts);
}

void MetadataReplica::finish_load(bool is_committed) {
  stored_image_ = loader_.latest();
  if (is_committed) {
    committed_ = loader_;
    applied_end_ = committed_end_ = log_->end().offset;
  } else {
    loader_ = committed_;
    bytes_since_snapshot_ = 0;
  }
}

ReplicaKey MetadataReplica::own_key() const {
  return {config_.node_id, named_voters_.kraft_version() >= 1 ? config_.directory_id : Uuid()};
}

Voter MetadataReplica::own_voter() const {
  Voter self;
  self.key = {config_.node_id, config_.directory_id};
  const Voter* known = named_voters_.voters().find(config_.node_id);
  if (known != nullptr && config_.controller_endpoints.empty()) self.endpoints = known->endpoints;
  for (const Endpoint& at : config_.controller_endpoints) {
    VoterEndpoint& endpoint = self.endpoints.emplace_back();
    endpoint.listener = at.listener;
    endpoint.host = at.host;
    endpoint.port = at.port;
  }
  return self;
}

// --- on the leader ---

MetadataResult<void> MetadataReplica::write(ByteView batch) {
  auto done = log_->append(batch, records::BatchView(batch).leader_epoch());
  if (done) bytes_since_snapshot_ += static_cast<std::int64_t>(batch.size());
  return done;
}

void MetadataReplica::remember_append(ByteView batch) {
  last_batch_ = HistoryMark::of(records::BatchView(batch));
  last_append_ms_ = clock_.monotonic_ms();
  remember(log_->end().offset);
}

MetadataResult<void> MetadataReplica::append(ByteView batch, MetadataLoader::Next next) {
  if (auto done = write(batch); !done) return done;
  loader_.take(std::move(next));
  remember_append(batch);
  return {};
}

MetadataResult<void> MetadataReplica::append(ByteView batch, const QuorumFacts& facts) {
  if (auto done = write(batch); !done) return done;
  learn(facts, records::BatchView(batch).base_offset());
  remember_append(batch);
  return {};
}

MetadataResult<void> MetadataReplica::append_leader_change(ByteView batch, const QuorumFacts& facts) {
  auto done = write(batch);
  if (done) named_voters_.add(records::BatchView(batch).base_offset(), facts);
  return done;
}

void MetadataReplica::drop_uncommitted(std::int64_t high_watermark) {
  loader_ = committed_;
  loader_.take_changes();
  pending_.clear();
  // Committed control records after the last decision leave nothing to replay.
  applied_end_ = committed_end_ = std::max(committed_end_, high_watermark);
}

// --- on followers ---

MetadataResult<void> MetadataReplica::copy(ByteView records) {
  const std::int64_t offset = log_->end().offset;
  if (auto done = log_->copy(records); !done) return done;
  records::BatchSplitter batches(records);
  for (records::BatchView batch; batches.next(batch) == records::SplitOutcome::kBatch;)
    if (batch.is_control() && batch.base_offset() >= offset)
      named_voters_.add(batch.base_offset(), read_control_batch(batch).facts);
  return {};
}

MetadataResult<void> MetadataReplica::truncate(std::int64_t offset) {
  auto done = log_->truncate(offset);
  if (done) named_voters_.truncate(offset);
  return done;
}

MetadataResult<void> MetadataReplica::restart(const OffsetAndEpoch& id, ByteView snapshot,
                                              std::int32_t leader_id) {
  auto content = read_snapshot(snapshot);
  if (!content) return unexpected(std::move(content.error()));
  MetadataLoader next(empty_image());
  next.set_controller_id(leader_id);
  const BatchPosition position(id.offset - 1, id.epoch, content->last_contained_ms);
  if (auto done = next.replay(content->records, position); !done) return done;
  if (auto done = log_->restart({id.offset, id.epoch}, snapshot); !done) return done;
  ImageChanges changes = committed_.take_changes();
  changes.merge(changes_between(*committed_.stable(), *next.stable()));
  next.take_changes();
  loader_ = next;
  pending_.clear();
  named_voters_ = VoterHistory();
  learn(content->facts, id.offset - 1);
  loader_.take_changes();
  committed_ = loader_;
  committed_.replace_changes(std::move(changes));
  applied_end_ = committed_end_ = id.offset;
  return {};
}

MetadataResult<void> MetadataReplica::apply_until(std::int64_t offset) {
  if (offset <= applied_end_) return {};
  std::int64_t end = applied_end_;
  auto before = std::tuple(loader_, last_batch_);
  auto done = log_->for_each_batch(applied_end_, offset, [&](const records::BatchView& batch) {
    end = batch.next_offset();
    return replay_batch(batch);
  });
  if (done && end > applied_end_) remember(end);
  // A read can lack a descriptor, and the next attempt begins at the same offset.
  if (!done) std::tie(loader_, last_batch_) = std::move(before);
  return done;
}

// --- the committed state ---

void MetadataReplica::remember(std::int64_t end_offset) {
  ImageChanges changes = loader_.take_changes();
  PendingState& state = pending_.emplace_back(end_offset, loader_, last_batch_, clock_.monotonic_ns());
  state.state.replace_changes(std::move(changes));
  applied_end_ = end_offset;
}

void MetadataReplica::show_committed(std::int64_t high_watermark, Summary* commit_time) {
  while (!pending_.empty() && pending_.front().end_offset <= high_watermark) {
    ImageChanges changes = committed_.take_changes();
    MetadataLoader& next = pending_.front().state;
    changes.merge(next.take_changes());
    committed_ = std::move(next);
    committed_.replace_changes(std::move(changes));
    committed_end_ = pending_.front().end_offset;
    if (history_) history_->note(pending_.front().mark);
    if (commit_time != nullptr)
      commit_time->record((clock_.monotonic_ns() - pending_.front().since_ns) / 1000);
    pending_.pop_front();
  }
}

void MetadataReplica::set_leader(std::int32_t leader_id) {
  loader_.set_controller_id(leader_id);
  loader_.take_changes();
  committed_.set_controller_id(leader_id);
}

std::optional<std::int64_t> MetadataReplica::next_snapshot_ms() const {
  if (config_.snapshot_after_ms <= 0 || bytes_since_snapshot_ == 0) return std::nullopt;
  return last_snapshot_ms_ + config_.snapshot_after_ms;
}

bool MetadataReplica::is_snapshot_due() const {
  if (bytes_since_snapshot_ == 0) return false;
  if (bytes_since_snapshot_ >= config_.snapshot_after_bytes) return true;
  return config_.snapshot_after_ms > 0 &&
         clock_.monotonic_ms() - last_snapshot_ms_ >= config_.snapshot_after_ms;
}

MetadataResult<void> MetadataReplica::write_snapshot(const VoterSet& voters) {
  // Reset first, so that a failed attempt is only repeated when the next snapshot is due.
  bytes_since_snapshot_ = 0;
  last_snapshot_ms_ = clock_.monotonic_ms();
  const MetadataImage& image = *loader_.latest();
  const SnapshotId id{log_->end().offset, log_->end().epoch};
  QuorumFacts facts;
  if (named_voters_.kraft_version() >= 1) {
    facts.kraft_version = named_voters_.kraft_version();
    facts.voters = voters;
  }
  SnapshotBuilder builder(id.epoch, clock_.wall_ms(), std::max<std::int64_t>(image.timestamp_ms(), 0), facts,
                          image.metadata_version());
  write_image(image, [&](const MetadataRecord& record) { builder.add(record); });
  const auto bytes = builder.finish();
  if (!bytes) return unexpected(bytes.error());
  if (auto done = log_->write_snapshot(id, *bytes); !done) return done;
  return log_->clean(clock_.wall_ms());
}

}  // namespace barnabas::controller
