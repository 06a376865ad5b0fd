#include "controller/driver/recovery.h"

#include <utility>

#include "common/logging.h"
#include "common/topic_partition.h"
#include "controller/features.h"

namespace barnabas::controller {

namespace {

const Logger start_logger("controller.Controller");
constexpr std::int16_t kMaxKraftVersion = 1;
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

class Recovery {
 public:
  Recovery(MetadataReplica& replica, storage::FileSystem& files, const ControllerConfig& config,
           bool has_link)
      : replica_(replica), files_(files), config_(config), has_link_(has_link) {}

  MetadataResult<void> settle_loss();
  MetadataResult<QuorumStart> plan_start();

 private:
  MetadataResult<VoterSet> choose_voters(bool is_joining) const;
  MetadataResult<void> open_history(ElectionState& stored);

  MetadataReplica& replica_;
  storage::FileSystem& files_;
  const ControllerConfig& config_;
  const bool has_link_;
};

// Only another voter can replace lost metadata, so a sole voter leaves the decision to the operator.
MetadataResult<void> Recovery::settle_loss() {
  const MetadataLoss loss = *replica_.log().loss();
  const bool is_readable = replica_.load(loss.offset) && loss.offset > 0;
  const auto voters = choose_voters(/*is_joining=*/false);
  const bool knows_others = voters && !voters->empty() && !voters->is_only(replica_.own_key());
  // The records that added the other voters may be lost. The settings then lead to them. But the settings
  // alone may name controllers that have never joined.
  const bool can_find_others =
      !config_.bootstrap_nodes.empty() && storage::exists(files_, other_voters_file(config_));
  const bool has_others = has_link_ && (knows_others || can_find_others);
  const bool keeps_start = knows_others || !has_others;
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
    const auto stored = replica_.log().load_election_state();
    if (!stored) return unexpected(stored.error());
    ElectionState election = stored->value_or(ElectionState());
    election.is_catching_up = true;
    if (auto done = replica_.log().store_election_state(election, 0, voters.value_or(VoterSet())); !done)
      return done;
  }
  return replica_.log().cut_at_loss(keeps_start);
}

// Returns the current voters: from the log with kraft.version 1, else from the configuration. None: this node
// finds the leader through its bootstrap servers.
MetadataResult<VoterSet> Recovery::choose_voters(bool is_joining) const {
  const ReplicaKey self = replica_.own_key();
  const VoterHistory& named = replica_.named_voters();
  const auto& last_voters = replica_.last_leader_change();
  if (named.kraft_version() > kMaxKraftVersion) {
    return error_of(ErrorKind::kUnsupported, "The cluster's kraft.version is ", named.kraft_version(),
                    ", but this version of Barnabas supports at most ", kMaxKraftVersion);
  }
  VoterSet voters = named.kraft_version() >= 1 ? named.voters() : VoterSet(config_.static_voters);
  if (voters.empty() && has_link_ && !config_.bootstrap_nodes.empty()) {
    // This log is still being copied, or it is of a cluster with fixed voters.
    if (replica_.end().offset == 0 || is_joining || storage::exists(files_, other_voters_file(config_)))
      return voters;
    Voter only;
    only.key.id = self.id;
    // A snapshot may have replaced the last LeaderChange record, and controllers without a vote register,
    // too.
    const auto& registered = replica_.latest()->controllers();
    const bool was_alone = last_voters
                               ? *last_voters == std::vector{self.id}
                               : (registered.size() == 1 && registered.contains(self.id)) ||
                                     was_elected_by(VoterSet({only}), files_, config_.metadata_directory);
    if (!was_alone) start_logger.warn(kFixedVoters);
    return was_alone ? VoterSet({only}) : voters;
  }
  if (voters.empty()) {
    // Without configured voters, this node may form a quorum alone only if the log has no other voters.
    const bool alone = last_voters ? *last_voters == std::vector<std::int32_t>{self.id}
                                   : replica_.end().offset == 0 && !is_joining;
    if (!alone) {
      return error_of(ErrorKind::kWrongSettings,
                      "controller.quorum.voters is not set, and the metadata log was written by a "
                      "quorum of several nodes. Restore this node's earlier controller.quorum.voters or "
                      "controller.quorum.bootstrap.servers");
    }
    Voter only;
    only.key.id = self.id;
    voters = VoterSet({only});
  }
  if (voters.is_only(self) || (has_link_ && voters.contains(self))) return voters;
  std::string names;
  for (const Voter& voter : voters.voters()) {
    names += concat(names.empty() ? "" : ", ", voter.key.id, " (directory ", voter.key.directory_id, ")");
  }
  if (has_link_ && named.kraft_version() >= 1) {
    start_logger.info("The voters of this cluster are ", names,
                      ". This controller follows them without a vote");
    return voters;
  }
  return error_of(ErrorKind::kWrongSettings, "The voters of this cluster are ", names, ", this node is ",
                  self.id, " (directory ", config_.directory_id,
                  !has_link_ ? "): a node that is also a broker finds other voters only with "
                               "controller.quorum.voters, or with barnabas.controllers.may.join=true"
                             : "), which is not one of them. Restore this node's earlier node.id and "
                               "controller.quorum.voters");
}

// Call it while the loader has the whole log.
MetadataResult<void> Recovery::open_history(ElectionState& stored) {
  replica_.open_history();
  const HistoryMark mark = replica_.history().mark();
  if (replica_.history().was_copied() || mark.offset >= replica_.end().offset) {
    start_logger.warn(
        "The metadata directory is a copy, and may be outdated. Until it has caught up, this "
        "controller takes part only in elections of all voters");
    stored.is_catching_up = true;
  }
  if (stored.epoch < mark.epoch) {
    stored.epoch = mark.epoch;
    stored.leader_id.reset();
    stored.voted.reset();
  }
  // Another program has written this log. Topics follow committed records, so its first batch is committed.
  if (mark.is_set() || replica_.log().start_offset() > 0 || replica_.latest()->topic_count() == 0) return {};
  const auto bytes = replica_.log().read(0, 1);
  if (!bytes) return unexpected(bytes.error());
  if (records::BatchView first; records::BatchSplitter(*bytes).next(first) == records::SplitOutcome::kBatch)
    replica_.history().assume(HistoryMark::of(first));
  return {};
}

MetadataResult<QuorumStart> Recovery::plan_start() {
  auto voters = choose_voters(config_.joins_voters);
  if (!voters) return unexpected(std::move(voters.error()));
  auto stored = replica_.log().load_election_state();
  if (!stored) return unexpected(std::move(stored.error()));
  ElectionState election = stored->value_or(ElectionState());
  if (has_link_)
    if (auto opened = open_history(election); !opened) return unexpected(std::move(opened.error()));
  // The part of the log that this node has copied so far may be from before the others became voters.
  const bool is_copying =
      *stored && (*stored)->is_catching_up && has_link_ && !config_.bootstrap_nodes.empty();
  const bool is_alone = voters->is_only(replica_.own_key()) && !is_copying;
  if (is_alone) election.is_catching_up = false;
  if (is_alone && !config_.bootstrap_nodes.empty()) (void)files_.remove_file(other_voters_file(config_));
  // Without its stored state, it does not know how it has voted.
  if (!is_alone && !*stored && replica_.end().offset > 0) election.is_catching_up = true;
  if (!is_alone && replica_.end().offset == 0)
    start_logger.info("This controller has no metadata yet, or has lost it, and gets it from the others");
  replica_.finish_load(is_alone);
  bool must_name_voters =
      replica_.named_voters().kraft_version() >= 1 && replica_.named_voters().offset() < 0;
  // Listeners may have moved since the voters were written.
  if (is_alone && replica_.named_voters().kraft_version() >= 1 &&
      !(replica_.own_voter() == voters->voters().front())) {
    voters = VoterSet({replica_.own_voter()});
    must_name_voters = true;
  }
  // In a stack with ZooKeeper, the settings name only the nodes that have started earlier.
  const bool is_copy = has_link_ && replica_.history().was_copied() && config_.arbiter == nullptr;
  return QuorumStart{std::move(*voters), election, is_alone, must_name_voters, is_copy};
}

}  // namespace

MetadataResult<QuorumStart> recover(MetadataReplica& replica, storage::FileSystem& files,
                                    const ControllerConfig& config, bool has_link) {
  Recovery recovery(replica, files, config, has_link);
  auto done = replica.log().loss() ? recovery.settle_loss() : MetadataResult<void>();
  if (done) done = replica.load(replica.end().offset);
  if (done) done = check_features(*replica.latest());
  if (!done) return unexpected(std::move(done.error()));
  return recovery.plan_start();
}

MetadataResult<void> check_features(const MetadataImage& image) {
  if (const std::string why = unsupported_reason(image.features()); !why.empty())
    return error_of(ErrorKind::kUnsupported, why);
  return {};
}

std::string other_voters_file(const ControllerConfig& config) {
  return storage::join_path(config.metadata_directory, "barnabas.other-voters");
}

}  // namespace barnabas::controller
