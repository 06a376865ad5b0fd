#include "controller/managers/partition_change.h"

#include <algorithm>
#include <set>
#include "common/contains.h"

namespace barnabas::controller {

namespace {

using Brokers = std::vector<std::int32_t>;

// Without eligible leader replicas, the last in-sync replica stays in the set. If it has crashed, the
// partition is marked as recovering while it has no leader. Other controllers elect that replica as usual.
bool is_marked(const PartitionImage& partition) {
  return !partition.has_leader() && !partition.isr.empty() &&
         partition.recovery_state == LeaderRecoveryState::kRecovering;
}

struct Elected {
  std::int32_t leader = kNoLeader;
  bool unclean = false;
};

// Builds the new state of the partition and the record.
class Draft {
 public:
  explicit Draft(const PartitionChange& change)
      : change_(change),
        partition_(*change.partition),
        assignment_(change.assignment.value_or(PartitionChange::Assignment{
            partition_.replicas, partition_.removing_replicas, partition_.adding_replicas})),
        isr_(change.target_isr),
        elr_(partition_.elr),
        last_known_elr_(partition_.last_known_elr),
        is_marked_(is_marked(partition_) && has_others() && change.are_comparable(partition_.isr)) {
    record_.topic_id = change.topic_id;
    record_.partition_id = change.number;
  }

  std::optional<protocol::PartitionChangeRecord> finish() {
    complete_reassignment();
    if (change_.elr_enabled) update_elr();
    const bool is_emptied = forget_emptied();
    elect();
    mark_crashed();
    if (change_.recovers && partition_.recovery_state == LeaderRecoveryState::kRecovering &&
        record_.leader_recovery_state == blank().leader_recovery_state)
      record_.leader_recovery_state = static_cast<std::int8_t>(LeaderRecoveryState::kRecovered);
    record_assignment();
    record_elr();
    // With ELR disabled, the last in-sync replica stays in the set even if it is offline.
    if (!record_.isr && (!isr_.empty() || change_.elr_enabled || is_emptied) && isr_ != partition_.isr)
      record_.isr = isr_;
    const protocol::PartitionChangeRecord untouched = blank();
    if (record_ == untouched) return std::nullopt;
    return record_;
  }

 private:
  bool has_others() const { return assignment_.replicas.size() > 1; }

  void complete_reassignment() {
    const auto is_removed = [this](std::int32_t broker) { return contains(assignment_.removing, broker); };
    if (assignment_.removing.empty() && assignment_.adding.empty()) return;
    Brokers replicas = assignment_.replicas;
    Brokers isr = isr_;
    std::erase_if(replicas, is_removed);
    std::erase_if(isr, is_removed);
    const auto in_sync = [&isr](std::int32_t broker) { return contains(isr, broker); };
    if (replicas.empty() || isr.empty() || !std::ranges::all_of(replicas, in_sync)) return;
    if (last_complete_replica(partition_, isr_, replicas)) return;
    assignment_ = {std::move(replicas), {}, {}};
    isr_ = std::move(isr);
  }

  void record_assignment() {
    if (assignment_.removing != partition_.removing_replicas)
      record_.removing_replicas = assignment_.removing;
    if (assignment_.adding != partition_.adding_replicas) record_.adding_replicas = assignment_.adding;
    if (assignment_.replicas == partition_.replicas) return;
    record_.replicas = assignment_.replicas;
    std::vector<Uuid> directories;
    for (const std::int32_t broker : assignment_.replicas) {
      const bool is_new = !contains(partition_.replicas, broker);
      directories.push_back(is_new ? change_.default_directory(broker) : partition_.directory_of(broker));
    }
    // Without them in the record, Kafka keeps the old list, even if it has another length. Only clusters from
    // before directories had ids have none.
    const bool has_ids =
        std::ranges::any_of(directories, [](const Uuid& id) { return id != kDirectoryMigrating; });
    if (has_ids && directories != partition_.directories) record_.directories = std::move(directories);
    // Removed replicas must not accept records of the old epoch.
    const bool removes = !std::ranges::all_of(
        partition_.replicas, [this](std::int32_t broker) { return contains(assignment_.replicas, broker); });
    if (removes && record_.leader == blank().leader) record_.leader = partition_.leader;
  }

  protocol::PartitionChangeRecord blank() const {
    protocol::PartitionChangeRecord record;
    record.topic_id = change_.topic_id;
    record.partition_id = change_.number;
    return record;
  }

  void update_elr() {
    const std::size_t wanted =
        std::min(static_cast<std::size_t>(std::max(change_.min_isr, 1)), assignment_.replicas.size());
    if (isr_.size() >= wanted) {
      elr_.clear();
      last_known_elr_.clear();
      return;
    }
    std::set<std::int32_t> candidates(elr_.begin(), elr_.end());
    candidates.insert(partition_.isr.begin(), partition_.isr.end());
    // A move deletes the log of a replica that it drops.
    std::erase_if(candidates, [this](std::int32_t broker) {
      return !partition_.has_replica(broker) || !contains(assignment_.replicas, broker);
    });
    elr_.clear();
    for (const std::int32_t broker : candidates) {
      const bool is_in_doubt =
          has_others() && (is_marked_ || contains(change_.unclean_shutdown_replicas, broker));
      if (!contains(isr_, broker) && !is_in_doubt) elr_.push_back(broker);
    }
    update_last_known(candidates);
  }

  // The last leader comes first. It is followed by the replicas that had all committed records until they
  // crashed: their logs are compared. Kafka notes only the leader.
  void update_last_known(const std::set<std::int32_t>& had_everything) {
    Brokers& known = last_known_elr_;
    if (isr_.empty() && partition_.has_leader()) {
      std::erase(known, partition_.leader);
      known.insert(known.begin(), partition_.leader);
    }
    for (const std::int32_t broker : had_everything) {
      if (!contains(elr_, broker) && !contains(known, broker)) known.push_back(broker);
    }
    std::erase_if(known, [this](std::int32_t broker) {
      return contains(isr_, broker) || !contains(assignment_.replicas, broker);
    });
  }

  // The followers of an empty leader would delete their records. True if there is such a replica.
  bool forget_emptied() {
    if (!change_.emptied_replica || !has_others()) return false;
    std::erase(last_known_elr_, *change_.emptied_replica);
    return true;
  }

  // See is_marked().
  void mark_crashed() {
    const Brokers& crashed = change_.unclean_shutdown_replicas;
    if (!change_.elr_enabled && has_others() && !crashed.empty() && partition_.isr == crashed &&
        change_.are_comparable(crashed))
      set_recovery_state(LeaderRecoveryState::kRecovering);
  }

  // Without a leader, "recovering" has other meanings: see is_marked() and awaits_first_leader(). So the
  // state ends with its leader, or when the eligible leader replicas replace the mark.
  void end_recovery() {
    if (isr_.empty() && !partition_.isr.empty() && (partition_.has_leader() || change_.elr_enabled))
      set_recovery_state(LeaderRecoveryState::kRecovered);
  }

  void set_recovery_state(LeaderRecoveryState state) {
    record_.leader_recovery_state =
        state == partition_.recovery_state ? blank().leader_recovery_state : static_cast<std::int8_t>(state);
  }

  bool may_lead(std::int32_t broker) const {
    const bool in_sync = contains(isr_, broker) && !is_marked_;
    const bool eligible = change_.elr_enabled && isr_.empty() && contains(elr_, broker);
    return (in_sync || eligible) && change_.is_acceptable_leader(broker);
  }

  Elected choose() const {
    const Brokers& replicas = assignment_.replicas;
    if (change_.election == Election::kPreferred && !replicas.empty() && may_lead(replicas.front())) {
      return {replicas.front(), false};
    }
    if (may_lead(partition_.leader)) return {partition_.leader, false};
    for (const std::int32_t broker : replicas) {
      if (may_lead(broker)) return {broker, false};
    }
    if (change_.election == Election::kPreferred) return {};
    if (change_.most_recent) return {*change_.most_recent, change_.election == Election::kUnclean};
    if (isr_.empty() && elr_.empty()) {
      if (!has_others() && change_.is_acceptable_leader(replicas.front())) return {replicas.front(), false};
      // Kafka's rule, for its brokers.
      if (!last_known_elr_.empty() && !change_.are_comparable(last_known_elr_) &&
          change_.is_acceptable_leader(last_known_elr_.front()))
        return {last_known_elr_.front(), true};
    }
    if (change_.election == Election::kUnclean) {
      for (const std::int32_t broker : replicas) {
        if (change_.is_acceptable_leader(broker)) return {broker, true};
      }
    }
    return {};
  }

  void elect() {
    const Elected elected = choose();
    if (elected.leader == kNoLeader) end_recovery();
    if (elected.leader == partition_.leader) return;
    record_.leader = elected.leader;
    if (elected.unclean) {
      record_.isr = Brokers{elected.leader};
      set_recovery_state(LeaderRecoveryState::kRecovering);
    } else if (elected.leader != kNoLeader && (is_marked_ || !contains(isr_, elected.leader))) {
      isr_ = {elected.leader};
      // A leader that commits alone leaves all others behind.
      const auto is_void = [&](std::int32_t one) { return one == elected.leader || change_.min_isr <= 1; };
      std::erase_if(elr_, is_void);
      std::erase_if(last_known_elr_, is_void);
      if (change_.most_recent) set_recovery_state(LeaderRecoveryState::kRecovered);
    }
  }

  void record_elr() {
    const bool unclean = record_.isr.has_value();
    if (unclean || !change_.elr_enabled) {
      elr_.clear();
      last_known_elr_.clear();
    }
    if (elr_ != partition_.elr) record_.eligible_leader_replicas = elr_;
    if (last_known_elr_ != partition_.last_known_elr) record_.last_known_elr = last_known_elr_;
  }

  const PartitionChange& change_;
  const PartitionImage& partition_;
  PartitionChange::Assignment assignment_;
  Brokers isr_;
  Brokers elr_;
  Brokers last_known_elr_;
  const bool is_marked_;
  protocol::PartitionChangeRecord record_;
};

}  // namespace

std::optional<Brokers> crashed_keepers(const PartitionImage& partition) {
  if (is_marked(partition)) return partition.isr;
  if (partition.isr.empty() && partition.elr.empty()) return partition.last_known_elr;
  return std::nullopt;
}

bool awaits_first_leader(const PartitionImage& partition) {
  return partition.recovery_state == LeaderRecoveryState::kRecovering && partition.isr.empty() &&
         partition.elr.empty() && !partition.last_known_elr.empty();
}

std::optional<std::int32_t> last_complete_replica(const PartitionImage& partition, const Brokers& isr,
                                                  const Brokers& staying) {
  const auto has_yielded = [&](std::int32_t broker) {
    return partition.directory_of(broker) == kDirectoryLost;
  };
  const auto lacks_oldest = [&](std::int32_t broker) { return has_yielded(broker) && contains(isr, broker); };
  const auto complete = std::ranges::find_if_not(isr, has_yielded);
  if (complete == isr.end() || staying.empty() || !std::ranges::all_of(staying, lacks_oldest))
    return std::nullopt;
  return *complete;
}

bool is_awaited_complete(const PartitionImage& partition, std::int32_t broker) {
  const Brokers& leaving = partition.removing_replicas;
  const auto stays_complete = [&](std::int32_t one) {
    return !contains(leaving, one) && partition.directory_of(one) != kDirectoryLost;
  };
  return !leaving.empty() && !contains(leaving, broker) && !contains(partition.isr, broker) &&
         std::ranges::none_of(partition.isr, stays_complete);
}

bool can_do_without(const PartitionImage& partition, std::int32_t broker) {
  return partition.has_leader() && !contains(partition.isr, broker) && !contains(partition.elr, broker) &&
         !contains(partition.last_known_elr, broker);
}

Brokers newcomers_of(const PartitionImage& partition) {
  Brokers newcomers = partition.adding_replicas;
  std::erase_if(newcomers, [&](std::int32_t one) {
    return !partition.has_replica(one) || contains(partition.isr, one) || contains(partition.elr, one) ||
           contains(partition.last_known_elr, one);
  });
  return newcomers;
}

PartitionChange change_of(const ClusterView& view, const TopicImage& topic, std::int32_t number) {
  PartitionChange change;
  change.topic_id = topic.id;
  change.number = number;
  change.partition = topic.partition(number);
  change.target_isr = change.partition->isr;
  change.elr_enabled = view.image().elr_enabled();
  change.min_isr = view.min_isr(topic.name, *change.partition);
  change.are_comparable = [view](const Brokers& brokers) { return view.all_report(brokers); };
  change.is_acceptable_leader = [view, partition = change.partition](std::int32_t broker) {
    return view.may_lead(broker, *partition);
  };
  change.default_directory = [view](std::int32_t broker) { return view.default_directory(broker); };
  return change;
}

std::optional<protocol::PartitionChangeRecord> PartitionChange::build() const {
  return Draft(*this).finish();
}

}  // namespace barnabas::controller
