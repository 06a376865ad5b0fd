// ActiveController: start, from loading the files to becoming leader.
#include <algorithm>
#include <iterator>
#include <utility>

#include "common/logging.h"
#include "common/text.h"
#include "common/topic_partition.h"
#include "controller/active_controller.h"
#include "controller/features.h"
#include "controller/format.h"
#include "controller/image/image_records.h"
#include "controller/managers/cluster_view.h"
#include "controller/moved_nodes.h"

namespace barnabas::controller {

namespace {

const Logger start_logger("controller.Controller");
constexpr std::int16_t kMaxKraftVersion = 1;
constexpr std::string_view kOtherAddresses =
    "The metadata log has another address for this controller, and none that its settings name. The node has "
    "moved or is a copy, so it connects only to the controllers in its settings. If it finds no leader, list "
    "all controllers of its cluster in controller.quorum.bootstrap.servers";
constexpr std::string_view kFixedVoter =
    "This cluster was begun with controller.quorum.voters, so this node stays its only voter. To let the "
    "other controllers vote, run: barnabas features --bootstrap-server HOST:PORT upgrade --feature "
    "kraft.version=1";
constexpr std::string_view kFixedVoters =
    "This cluster has fixed voters, so a node without controller.quorum.voters does not vote. Restore that "
    "setting on the voters, and remove it only after: barnabas features --bootstrap-server HOST:PORT upgrade "
    "--feature kraft.version=1";

// With kraft.version 0, the file quorum-state lists the voters of the last election.
bool was_elected_by(const VoterSet& voters, storage::FileSystem& files, const std::string& directory) {
  const auto bytes =
      storage::read_file(files, storage::join_path(directory, concat(kMetadataTopic, "-0/quorum-state")));
  if (!bytes) return false;
  const auto state = parse_election_state(as_text(*bytes));
  return state && as_text(*bytes) == election_state_text(*state, 0, voters);
}

// A PartitionChangeRecord raises an epoch only by one, so these records replace the partitions.
MetadataRecords raised_leader_epochs(const MetadataImage& image, std::int32_t least) {
  MetadataRecords records;
  if (least == 0) return records;
  image.for_each_topic([&](const auto& topic) {
    for (std::int32_t number = 0; number < topic->partition_count(); ++number) {
      const PartitionImage* partition = topic->partition(number);
      if (partition == nullptr || partition->leader_epoch >= least) continue;
      protocol::PartitionRecord record = to_record(topic->id, number, *partition);
      record.leader_epoch = least;
      ++record.partition_epoch;
      records.emplace_back(std::move(record));
    }
  });
  return records;
}

}  // namespace

MetadataResult<void> ActiveController::start() {
  MetadataLogConfig log_config;
  log_config.metadata_directory = config_.metadata_directory;
  log_config.segment_bytes = config_.segment_bytes;
  log_config.segment_ms = config_.segment_ms;
  log_config.retention_bytes = config_.retention_bytes;
  log_config.retention_ms = config_.retention_ms;
  auto log = MetadataLog::open(environment_, std::move(log_config));
  if (!log) return unexpected(std::move(log.error()));
  log_ = std::move(*log);
  last_snapshot_ms_ = last_append_ms_ = last_balance_ms_ = clock_.monotonic_ms();
  if (log_->loss())
    if (auto done = settle_loss(); !done) return done;
  if (auto done = load(log_->end().offset); !done) return done;
  if (const std::string why = unsupported_reason(loader_->latest()->features()); !why.empty()) {
    return error_of(ErrorKind::kUnsupported, why);
  }
  auto begun = begin_work();
  if (!begun && core_ && link_ != nullptr && !failed_) fail("Start", begun.error());
  return waits_for_space_ ? MetadataResult<void>() : begun;
}

// Only another voter can replace lost metadata, so a sole voter leaves the decision to the operator.
MetadataResult<void> ActiveController::settle_loss() {
  const MetadataLoss loss = *log_->loss();
  const bool is_readable = load(loss.offset) && loss.offset > 0;
  const auto voters = choose_voters();
  const bool knows_others = voters && !voters->empty() && !voters->is_only(own_key());
  // The records that added the other voters may be lost. The settings then lead to them. But the settings
  // alone may name controllers that have never joined.
  const bool can_find_others =
      !config_.bootstrap_nodes.empty() && storage::exists(environment_.files, other_voters_file());
  const bool has_others = link_ != nullptr && (knows_others || can_find_others);
  const bool keeps_start = knows_others || !has_others;
  named_voters_ = {};
  last_leader_change_.reset();
  bytes_since_snapshot_ = 0;
  if (!has_others && (!is_readable || config_.cut_damaged_log_at != loss.offset)) {
    return error_of(
        ErrorKind::kDamaged, "The metadata is damaged: ", loss.cause,
        ". Restore this node's directories from a backup. If the cluster ",
        "has other controllers, and other replicas of all partitions, start with empty directories instead",
        is_readable ? concat(". To go on without all changes from offset ", loss.offset,
                             " on, start once with ", "barnabas.metadata.log.cut.at=", loss.offset)
                    : std::string());
  }
  start_logger.error("The metadata is damaged: ", loss.cause, ". The log is cut at offset ",
                     keeps_start ? loss.offset : 0,
                     has_others ? ", and gets the rest from the other controllers" : "");
  if (has_others) {
    // This node may have confirmed what it lacks now.
    const auto stored = log_->load_election_state();
    if (!stored) return unexpected(stored.error());
    ElectionState election = stored->value_or(ElectionState());
    election.is_catching_up = true;
    if (auto done = log_->store_election_state(election, 0, voters.value_or(VoterSet())); !done) return done;
  }
  return log_->cut_at_loss(keeps_start);
}

MetadataResult<void> ActiveController::begin_work() {
  if (auto done = join_quorum(); !done) return done;
  // A follower's fetches say that its whole log is durable. After kill -9, its end may be in memory only.
  if (!core_->is_leader()) return log_->flush();
  is_active_ = true;
  return write_first_records();
}

std::shared_ptr<const MetadataImage> ActiveController::empty_image() const {
  ImageBuilder builder{MetadataImage()};
  builder.set_cluster_id(config_.cluster_id);
  return builder.build(-1, -1, -1);
}

MetadataResult<void> ActiveController::load(std::int64_t end) {
  loader_ = std::make_unique<MetadataLoader>(empty_image());
  std::int64_t from = log_->start_offset();
  if (const auto id = log_->newest_snapshot()) {
    if (auto done = load_snapshot(*id); !done) return done;
    from = std::max(from, id->end_offset);
  }
  // With several voters, the rest of the log may not be committed.
  committed_ = std::make_unique<MetadataLoader>(*loader_);
  applied_end_ = committed_end_ = from;
  return log_->for_each_batch(from, end,
                              [this](const records::BatchView& batch) { return replay_batch(batch); });
}

MetadataResult<void> ActiveController::load_snapshot(const SnapshotId& id) {
  auto content = log_->load_snapshot(id);
  if (!content) return unexpected(std::move(content.error()));
  learn(content->facts, id.end_offset - 1);
  if (id.end_offset == 0) return {};  // contains only the voters of a new cluster
  const BatchPosition position(id.end_offset - 1, id.epoch, content->last_contained_ms);
  if (auto done = loader_->replay(content->records, position); !done) {
    return error_in(snapshot_name(id), done.error());
  }
  return {};
}

MetadataResult<void> ActiveController::replay_batch(const records::BatchView& batch) {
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
  return loader_->replay(*records, position);
}

void ActiveController::learn(const QuorumFacts& facts, std::int64_t offset) {
  if (facts.kraft_version) loader_->set_kraft_version(*facts.kraft_version);
  named_voters_.add(offset, facts);
}

// Returns the current voters: from the log with kraft.version 1, else from the configuration. None: this node
// finds the leader through its bootstrap servers.
MetadataResult<VoterSet> ActiveController::choose_voters() const {
  const ReplicaKey self = own_key();
  if (named_voters_.kraft_version() > kMaxKraftVersion) {
    return error_of(ErrorKind::kUnsupported, "The cluster's kraft.version is ", named_voters_.kraft_version(),
                    ", but this version of Barnabas supports at most ", kMaxKraftVersion);
  }
  VoterSet voters =
      named_voters_.kraft_version() >= 1 ? named_voters_.voters() : VoterSet(config_.static_voters);
  if (voters.empty() && link_ != nullptr && !config_.bootstrap_nodes.empty()) {
    // This log is still being copied, or it is of a cluster with fixed voters.
    if (log_->end().offset == 0 || is_joining_ || storage::exists(environment_.files, other_voters_file()))
      return voters;
    Voter only;
    only.key.id = self.id;
    // A snapshot may have replaced the last LeaderChange record, and controllers without a vote register,
    // too.
    const auto& registered = loader_->latest()->controllers();
    const bool was_alone = last_leader_change_ ? *last_leader_change_ == std::vector{self.id}
                                               : (registered.size() == 1 && registered.contains(self.id)) ||
                                                     was_elected_by(VoterSet({only}), environment_.files,
                                                                    config_.metadata_directory);
    start_logger.warn(was_alone ? kFixedVoter : kFixedVoters);
    return was_alone ? VoterSet({only}) : voters;
  }
  if (voters.empty()) {
    // Without configured voters, this node may form a quorum alone only if the log has no other voters.
    const bool alone = last_leader_change_ ? *last_leader_change_ == std::vector<std::int32_t>{self.id}
                                           : log_->end().offset == 0 && !is_joining_;
    if (!alone) {
      return error_of(ErrorKind::kWrongSettings,
                      "controller.quorum.voters is not set, and the metadata log was written by a "
                      "quorum of several nodes");
    }
    Voter only;
    only.key.id = self.id;
    voters = VoterSet({only});
  }
  if (voters.is_only(self) || (link_ != nullptr && voters.contains(self))) return voters;
  std::string names;
  for (const Voter& voter : voters.voters()) {
    names += concat(names.empty() ? "" : ", ", voter.key.id, " (directory ", voter.key.directory_id, ")");
  }
  if (link_ != nullptr && named_voters_.kraft_version() >= 1) {
    start_logger.info("The voters of this cluster are ", names,
                      ". This controller follows them without a vote");
    return voters;
  }
  return error_of(ErrorKind::kWrongSettings, "The voters of this cluster are ", names, ", this node is ",
                  self.id, " (directory ", config_.directory_id,
                  link_ == nullptr ? "): a node that is also a broker finds other voters only with "
                                     "controller.quorum.voters, or with "
                                     "barnabas.controllers.may.join=true"
                                   : "), which is not one of them");
}

// Call it while the loader has the whole log.
MetadataResult<void> ActiveController::open_history(ElectionState& stored) {
  history_.emplace(environment_.files, config_.metadata_directory, true);
  const HistoryMark mark = history_->mark();
  if (history_->was_copied() || mark.offset >= log_->end().offset) {
    start_logger.warn(
        "The metadata directory is a copy, and may be outdated. Until it has caught up, this "
        "controller takes part only in elections of all voters");
    stored.is_catching_up = true;
  }
  // In a stack with ZooKeeper, the settings name only the nodes that have started earlier.
  if (history_->was_copied() && config_.arbiter == nullptr) addresses_.suspect();
  if (stored.epoch < mark.epoch) {
    stored.epoch = mark.epoch;
    stored.leader_id.reset();
    stored.voted.reset();
  }
  // Another program has written this log. Topics follow committed records, so its first batch is committed.
  if (mark.is_set() || log_->start_offset() > 0 || loader_->latest()->topic_count() == 0) return {};
  const auto bytes = log_->read(0, 1);
  if (!bytes) return unexpected(bytes.error());
  if (records::BatchView first; records::BatchSplitter(*bytes).next(first) == records::SplitOutcome::kBatch)
    history_->assume(HistoryMark::of(first));
  return {};
}

MetadataResult<void> ActiveController::join_quorum() {
  is_joining_ = config_.joins_voters;
  auto voters = choose_voters();
  if (!voters) return unexpected(std::move(voters.error()));
  auto stored = log_->load_election_state();
  if (!stored) return unexpected(std::move(stored.error()));
  ElectionState election = stored->value_or(ElectionState());
  if (link_ != nullptr)
    if (auto opened = open_history(election); !opened) return opened;
  // The part of the log that this node has copied so far may be from before the others became voters.
  const bool is_copying =
      *stored && (*stored)->is_catching_up && link_ != nullptr && !config_.bootstrap_nodes.empty();
  const bool is_alone = voters->is_only(own_key()) && !is_copying;
  if (is_alone) election.is_catching_up = false;
  if (is_alone && !config_.bootstrap_nodes.empty()) (void)environment_.files.remove_file(other_voters_file());
  was_voter_ = voters->contains(own_key());
  // Without its stored state, it does not know how it has voted.
  if (!is_alone && !*stored && log_->end().offset > 0) election.is_catching_up = true;
  if (!is_alone && log_->end().offset == 0)
    start_logger.info("This controller has no metadata yet, or has lost it, and gets it from the others");
  stored_image_ = loader_->latest();
  has_caught_up_ = is_alone;
  if (is_alone) {
    *committed_ = *loader_;
    applied_end_ = committed_end_ = log_->end().offset;
  } else {
    *loader_ = *committed_;
    bytes_since_snapshot_ = 0;
  }
  must_name_voters_ = named_voters_.kraft_version() >= 1 && named_voters_.offset() < 0;
  // Listeners may have moved since the voters were written.
  if (is_alone && named_voters_.kraft_version() >= 1 && !(own_voter() == voters->voters().front())) {
    voters = VoterSet({own_voter()});
    must_name_voters_ = true;
  }
  remember_voters(*voters);
  if (addresses_.doubts_log() && voters->contains(own_key())) start_logger.warn(kOtherAddresses);
  core_ =
      std::make_unique<QuorumCore>(own_key(), *voters, election, log_->end(), config_.quorum_times, &random_);
  if (config_.arbiter != nullptr) core_->use_arbiter();
  measure_election(false);
  // Made durable together with the first records.
  return perform(core_->start(clock_.monotonic_ms()));
}

MetadataResult<void> ActiveController::append_leader_change(const AppendLeaderChange& change) {
  QuorumFacts facts;
  const bool has_fewer =
      named_voters_.kraft_version() >= 1 && core_->voters().size() < named_voters_.voters().size();
  if (has_fewer)
    start_logger.warn("The quorum goes on with ", core_->voters().size(), " of its ",
                      named_voters_.voters().size(),
                      " voters. The others become voters again when they have caught up");
  // One record changes all addresses. Otherwise this node's new one would vouch for the old ones of the
  // others.
  const bool withdraws = addresses_.doubts_log() && core_->is_voter();
  if (must_name_voters_ || has_fewer || withdraws) {
    facts.kraft_version = named_voters_.kraft_version();
    facts.voters = withdraws ? without_other_addresses(core_->voters(), own_voter()) : core_->voters();
  }
  const ControlBatchContext context{log_->end().offset, change.epoch, clock_.wall_ms()};
  const Buffer batch = leader_change_batch(context, config_.node_id, change.voters, change.granted_by, facts);
  if (auto done = log_->append(batch, change.epoch); !done) return done;
  must_name_voters_ = false;
  named_voters_.add(context.base_offset, facts);
  core_->appended(log_->end().offset);
  bytes_since_snapshot_ += static_cast<std::int64_t>(batch.size());
  uncommitted_ = true;
  return withdraws ? use_named_voters() : MetadataResult<void>();
}

MetadataResult<MetadataRecords> ActiveController::bootstrap_records() const {
  const auto read = [this](std::string_view name,
                           MetadataRecords if_missing) -> MetadataResult<MetadataRecords> {
    const std::string path = storage::join_path(config_.metadata_directory, name);
    const auto bytes = storage::read_file(environment_.files, path);
    if (!bytes && bytes.error().is_not_found()) return if_missing;
    if (!bytes) return error_of(ErrorKind::kIo, bytes.error());
    auto content = read_snapshot(*bytes);
    if (!content) return error_in(path, content.error());
    return std::move(content->records);
  };
  auto records = read("bootstrap.checkpoint", format_features());
  if (!records) return records;
  auto imported = read(kImportFile, {});
  if (!imported) return imported;
  std::ranges::move(*imported, std::back_inserter(*records));
  return records;
}

ControllerRegistration ActiveController::own_registration() const {
  ControllerRegistration registration;
  registration.id = config_.node_id;
  registration.incarnation_id = incarnation_id_;
  registration.endpoints = config_.controller_endpoints;
  registration.features = supported_features();
  return registration;
}

MetadataResult<void> ActiveController::write_first_records() {
  if (loader_->in_transaction()) {
    protocol::AbortTransactionRecord abort;
    abort.reason = "Controller failover";
    if (ApiError error = append({abort}); !error.ok()) return error_of(ErrorKind::kRefused, error.message);
  }
  if (loader_->latest()->features().empty()) {
    auto bootstrap = bootstrap_records();
    if (!bootstrap) return unexpected(std::move(bootstrap.error()));
    // Checked before they are written: a cluster must not get feature levels that this version cannot read.
    ImageBuilder trial{MetadataImage()};
    for (const MetadataRecord& record : *bootstrap) {
      if (auto done = trial.apply(record); !done) return error_in("bootstrap.checkpoint", done.error());
    }
    const auto features = trial.build(0, 0, 0);
    if (const std::string why = unsupported_reason(features->features()); !why.empty())
      return error_of(ErrorKind::kUnsupported, why);

    MetadataRecords first;
    const bool in_transaction = features->metadata_version() >= kLevelMetadataTransactions;
    if (in_transaction)
      first.emplace_back().emplace<protocol::BeginTransactionRecord>().name = "Bootstrap records";
    std::move(bootstrap->begin(), bootstrap->end(), std::back_inserter(first));
    // A directory that Apache Kafka has formatted begins as it would there.
    if (features->elr_enabled() && features->metadata_version() != kFormatMetadataVersion)
      first.emplace_back(cluster_min_isr_record(config_.settings.default_min_isr));
    if (in_transaction) first.emplace_back(protocol::EndTransactionRecord());
    if (ApiError error = append(std::move(first)); !error.ok())
      return error_of(ErrorKind::kRefused, error.message);
  }
  const bool is_moved =
      controller_has_moved(*loader_->latest(), config_.node_id, config_.controller_endpoints);
  if (loader_->latest()->metadata_version() >= kLevelControllerRegistration) {
    MetadataRecords nodes;
    if (is_moved) nodes = withdrawn_controllers(*loader_->latest(), config_.node_id, addresses_);
    nodes.emplace_back(to_record(own_registration()));
    if (ApiError error = append(std::move(nodes)); !error.ok())
      return error_of(ErrorKind::kRefused, error.message);
  }
  if (auto raised = raised_leader_epochs(*loader_->latest(), config_.settings.min_leader_epoch);
      !raised.empty()) {
    if (ApiError error = append(std::move(raised)); !error.ok())
      return error_of(ErrorKind::kRefused, error.message);
  }
  if (ApiError error = commit(); !error.ok()) return error_of(ErrorKind::kRefused, error.message);
  // A metadata log that is lost later must not begin with these records again. The next start tries again.
  if (const std::string path = storage::join_path(config_.metadata_directory, kImportFile);
      storage::exists(environment_.files, path))
    (void)environment_.files.remove_file(path);
  begin_sessions();
  if (is_moved) sessions_.doubt_all();
  has_new_settings_ = true;
  start_logger.info("Active controller of cluster ", config_.cluster_id, ", metadata up to offset ",
                    loader_->latest()->offset(), ", metadata.version ",
                    metadata_version_name(loader_->latest()->metadata_version()));
  return {};
}

}  // namespace barnabas::controller
