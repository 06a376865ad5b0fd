#include "node/restore/backup_choice.h"

#include <algorithm>

#include "controller/managers/tiered_topics.h"
#include "coordinators/internal_topics.h"
#include "node/restore/copy_ids.h"
#include "services/admin/time_text.h"
#include "storage/backup/first_format.h"
#include "storage/remote/manifest.h"
#include "storage/remote/ownership.h"

namespace barnabas::node {
namespace {

// A cluster may be lost before it has uploaded what a restore gave it. Returns an example, or nothing.
std::string lack_of_successor(storage::ObjectStore& store, const BackupState& old, const BackupState& next) {
  std::map<Uuid, Uuid> new_ids;
  for (const auto& [name, topic] : old.definitions.topics) {
    const auto now = next.definitions.topics.find(name);
    if (is_internal_topic(name) || now == next.definitions.topics.end() ||
        (now->second.id != topic.id && !is_copy_of(now->second.id, topic.id)))
      continue;
    if (now->second.configs.contains(controller::kRestoredTopic)) return "the end of that restore";
    new_ids[topic.id] = now->second.id;
    for (std::int32_t i = 0; i < std::min(topic.partitions, storage::kMaxStoredPartitions); ++i) {
      const auto after = next.log(store, {now->second.id, {name, i}});
      if (after && after->reached == 0) continue;
      const auto before = old.log(store, {topic.id, {name, i}});
      if (before && !before->runs.empty() && (!after || after->end() < before->end()))
        return concat("records of ", name, '-', i);
    }
  }
  if (new_ids.empty() && std::ranges::any_of(old.definitions.topics,
                                             [](const auto& one) { return !is_internal_topic(one.first); }))
    return "its topics";
  for (const std::string_view topic : {kGroupMetadataTopic, kShareGroupStateTopic}) {
    std::vector<std::string> unused;
    auto later = next.commits(store, topic, unused);
    for (const auto& [group, commits] : old.commits(store, topic, unused))
      for (const auto& [id, commit] : commits)
        if (new_ids.contains(id.first) && !later[group].contains({new_ids[id.first], id.second}))
          return "commits of group " + group;
  }
  return !old.definitions.acls.empty() && next.definitions.acls.empty() ? "its ACLs" : "";
}

// For one thread. The references outlive the object.
class BackupChooser {
 public:
  BackupChooser(storage::ObjectStore& store, const RestoreChoice& choice,
                const std::vector<client::Topic>& present, const PrintLine& print)
      : store_(store), choice_(choice), present_(present), print_(print) {}

  ChosenBackup choose() {
    ChosenBackup chosen;
    for (const auto& [id, listing] : listings_) {
      const BackupState& state = states_[id] = wanted_state(id);
      for (const auto& entry : state.definitions.topics) chosen.known_topics.insert(entry.second.id);
      for (const auto& entry : state.point.deleted) chosen.known_topics.insert(entry.first);
      const bool has_records =
          !listing.packs.empty() ||
          std::ranges::any_of(listing.others, [](const auto& key) { return key.ends_with(".batches"); });
      if (!choice_.cluster && !choice_.at_ms && id != own_ && has_records && !state.exists())
        chosen.problems.push_back(
            concat("The records of the backup ", id, " are not restored, because it has no sound point."));
    }
    if (choice_.topics.size() > 1 && is_allowed(own_))
      std::ranges::copy_if(choice_.topics, std::inserter(chosen.own_topics, chosen.own_topics.end()),
                           [this](const std::string& name) { return is_lost_here(name); });
    if (!chosen.own_topics.empty()) return chosen;
    chosen.is_own = wants_own();
    const Uuid id = chosen.is_own ? own_ : choose_other();
    if (id.is_zero()) {
      if (choice_.topics.empty() && choice_.at_ms && is_allowed(own_))
        for (const auto& entry : states_.at(own_).point.topics) chosen.own_topics.insert(entry.second);
      return chosen;
    }
    chosen.listing = std::move(listings_.at(id));
    chosen.state = std::move(states_.at(id));
    if (!chosen.is_own) pass_over_cut_points(chosen);
    chosen.problems.insert(chosen.problems.end(), chosen.state.problems.begin(), chosen.state.problems.end());
    return chosen;
  }

 private:
  const client::Topic* find_present(std::string_view name) const {
    const auto found = std::ranges::find(present_, name, &client::Topic::name);
    return found == present_.end() ? nullptr : &*found;
  }
  bool is_wanted(const std::string& name) const {
    return !is_internal_topic(name) && (choice_.topics.empty() || choice_.topics.contains(name));
  }
  bool is_allowed(const Uuid& id) const {
    return states_.contains(id) && states_.at(id).exists() &&
           (!choice_.cluster || choice_.cluster == id.to_string() ||
            choice_.cluster == states_.at(id).definitions.cluster_id);
  }
  bool has_wanted(const BackupState& state) const {
    return std::ranges::any_of(state.definitions.topics,
                               [this](const auto& one) { return is_wanted(one.first); });
  }

  // The point from which an earlier run of this restore has begun to copy.
  std::optional<BackupState> begun_state(const Uuid& id) const {
    const storage::BackupListing& listing = listings_.at(id);
    for (const client::Topic& topic : present_) {
      const std::string& name = topic.name == choice_.new_name ? *choice_.topics.begin() : topic.name;
      const storage::PointName* point = listing.at(point_of_copy(topic.id));
      if (choice_.new_name.value_or(topic.name) != topic.name || !is_wanted(name) || point == nullptr ||
          point->time_ms != point_of_copy(topic.id) ||
          (choice_.at_ms && listing.time_by_clock(*choice_.at_ms) != point->time_ms) ||
          (id == own_ && lacks_leader(topic)))
        continue;
      BackupState state = read_state(store_, id, listing, point->time_ms);
      const auto original = state.definitions.topics.find(name);
      if (original != state.definitions.topics.end() && is_copy_of(topic.id, original->second.id))
        return state;
    }
    return std::nullopt;
  }

  BackupState wanted_state(const Uuid& id) const {
    if (auto begun = begun_state(id)) return std::move(*begun);
    BackupState state = read_state_by_clock(store_, id, listings_.at(id), choice_.at_ms);
    if (choice_.at_ms || choice_.topics.size() != 1) return state;
    const std::string& name = *choice_.topics.begin();
    std::set<std::int64_t, std::greater<>> last_times;
    for (const auto& [topic_id, topic] : state.point.deleted)
      if (topic.name == name) last_times.insert(topic.deleted_ms - 1);
    bool is_found = state.definitions.topics.contains(name);
    for (const std::int64_t time_ms : last_times) {
      if (is_found) {  // A client may have created the topic again.
        if (const storage::PointName* last = listings_.at(id).at(time_ms))
          print_(concat("An earlier topic ", name, " was deleted. To get that one, add --at ",
                        services::format_time(last->clock_ms()), '.'));
        continue;
      }
      BackupState last = read_state(store_, id, listings_.at(id), time_ms);
      const auto defined = last.definitions.topics.find(name);
      is_found = defined != last.definitions.topics.end() &&
                 !defined->second.configs.contains(controller::kRestoredTopic);
      if (!is_found) continue;
      print_(concat("Topic ", name, " was deleted after the point of ",
                    services::format_time(last.definitions.written_ms),
                    ". Any records that it got in between are lost."));
      state = std::move(last);
    }
    return state;
  }

  bool is_lost_here(const std::string& name) const {
    if (const client::Topic* living = find_present(name))
      return lacks_leader(*living) || listings_.at(own_).at(point_of_copy(living->id)) !=
                                          listings_.at(own_).at(point_of_copy(living->id) - 1);
    const BackupState& own = states_.at(own_);
    return own.definitions.topics.contains(name) ||
           std::ranges::any_of(own.point.deleted,
                               [&name](const auto& one) { return one.second.name == name; });
  }

  bool wants_own() const {
    if (choice_.topics.size() != 1 || !is_allowed(own_) || !has_wanted(states_.at(own_))) return false;
    const std::string& name = *choice_.topics.begin();
    const broker::BackedUpTopic& old = states_.at(own_).definitions.topics.at(name);
    const client::Topic* living = find_present(name);
    if (old.configs.contains(controller::kRestoredTopic)) return false;
    // A living topic may have come from another backup, or may want its tiered objects back.
    return living == nullptr || choice_.new_name || choice_.at_ms || choice_.cluster == own_.to_string() ||
           is_copy_of(living->id, old.id) || (living->id == old.id && lacks_leader(*living));
  }

  // Whether the new cluster has had one of these topics without a restore from this backup. It then only
  // takes its objects back, or has lost its __remote_log_metadata.
  bool is_own_past(const broker::BackupDefinitions& all) const {
    return std::ranges::any_of(present_, [&all](const client::Topic& topic) {
      const auto old = all.topics.find(topic.name);
      return old != all.topics.end() && old->second.id == topic.id && !topic.partitions.empty() &&
             topic.partitions[0].leader_epoch - kEpochMargin / 2 < old->second.leader_epoch;
    });
  }

  // Prints the reason if the backup was restored before.
  bool is_superseded(const BackupState& old) const {
    const Uuid owner = storage::owner_of(store_, old.cluster).value_or(std::nullopt).value_or(Uuid());
    const auto next = states_.find(owner);
    if (owner == own_ || next == states_.end() ||
        next->second.definitions.written_ms <= old.definitions.written_ms ||
        std::ranges::count(listings_.at(old.cluster).others, concat(kRestoredInto, owner)) == 0)
      return false;
    const std::string lack = lack_of_successor(store_, old, next->second);
    print_(lack.empty() ? concat("Leaving out the backup ", old.cluster,
                                 ", which was restored into the cluster of ", owner, '.')
                        : concat("The backup ", old.cluster, " was restored into the cluster of ", owner,
                                 ", whose newer backup lacks ", lack, '.'));
    return lack.empty();
  }

  bool has_copies_of_others(const BackupState& state) const {
    return std::ranges::any_of(states_, [&state](const auto& other) {
      return std::ranges::any_of(state.definitions.topics, [&other](const auto& topic) {
        const auto original = other.second.definitions.topics.find(topic.first);
        return original != other.second.definitions.topics.end() &&
               is_copy_of(topic.second.id, original->second.id);
      });
    });
  }

  // Zero for none.
  Uuid choose_other() const {
    std::vector<Uuid> fitting;
    std::string list;
    for (const auto& [id, state] : states_) {
      if (id == own_) continue;
      if (!choice_.cluster && !choice_.at_ms && !choice_.new_name && is_own_past(state.definitions))
        return {};
      if (!state.exists() ||
          !(has_wanted(state) || (choice_.topics.empty() && state.definitions.has_records)))
        continue;
      list +=
          concat("\n  ", state.in_words(), has_copies_of_others(state) ? ", with copies as of a drill" : "");
      if (choice_.cluster == id.to_string()) return id;
      if (is_allowed(id) && !is_superseded(state)) fitting.push_back(id);
    }
    if (fitting.size() > 1)
      throw RestoreFailure("The store has the backups of several clusters. Choose one with --cluster:" +
                           list);
    if (fitting.empty() && choice_.cluster && !is_allowed(own_) && choice_.topics.size() <= 1)
      throw RestoreFailure(concat("The store has no backup ", *choice_.cluster, " with topics to restore",
                                  choice_.at_ms ? " at that time. See barnabas storage points." : ".", list));
    return fitting.empty() ? Uuid() : fitting.front();
  }

  // A missing pack of the wanted topics. Nothing if the store has all, or if it lacks one amid a series.
  std::optional<std::string> cut_pack(const storage::Point& point, const storage::BackupListing& listing,
                                      bool& has_hole) const {
    std::optional<std::string> key;
    for (const auto& [id, log] : point.logs) {
      if (!point.topics.contains(id.first) || !is_wanted(point.topics.at(id.first))) continue;
      for (const storage::Run& run : log.runs)
        if (const auto pack = listing.missing_pack(run)) {
          key = run.series.key(*pack);
          has_hole |= listing.packs.contains(run.series) && *listing.packs.at(run.series).rbegin() > *pack;
        }
    }
    return key;
  }

  // A copy of a bucket that was made under writes may have points whose packs came too late for it.
  void pass_over_cut_points(ChosenBackup& chosen) const {
    constexpr int kMostPassedPoints = 1000;
    constexpr std::int64_t kHarmlessMs = 60'000;
    const BackupState& wanted = chosen.state;
    bool has_hole = false;
    const auto missing = cut_pack(wanted.point, chosen.listing, has_hole);
    const std::int64_t wanted_ms = wanted.definitions.written_ms;
    if (!missing || choice_.at_ms == wanted_ms) return;
    std::int64_t time_ms = wanted.point_ms();
    for (int count = 0; count < kMostPassedPoints && !has_hole; ++count) {
      BackupState earlier = read_state(store_, wanted.cluster, chosen.listing, time_ms - 1);
      if (!earlier.exists() || !has_wanted(earlier)) return;
      time_ms = earlier.point_ms();
      if (cut_pack(earlier.point, chosen.listing, has_hole)) continue;
      const std::string text = concat("The store lacks ", wanted.root(), *missing, ", so the points after ",
                                      services::format_time(earlier.definitions.written_ms),
                                      " are passed over. To take the last one as it is, add --at ",
                                      services::format_time(wanted_ms), '.');
      if (wanted_ms - earlier.definitions.written_ms > std::max(kHarmlessMs, 3 * wanted.point.interval_ms))
        chosen.problems.push_back(text);
      else
        print_(text);
      chosen.lacks_last_packs = true;
      chosen.state = std::move(earlier);
      return;
    }
  }

  storage::ObjectStore& store_;
  const RestoreChoice& choice_;
  const std::vector<client::Topic>& present_;
  const PrintLine& print_;
  const Uuid own_ =
      find_present(kRemoteLogMetadataTopic) ? find_present(kRemoteLogMetadataTopic)->id : Uuid();
  BackupListings listings_ = list_backups(store_, choice_.cluster);
  std::map<Uuid, BackupState> states_;
};

}  // namespace

ChosenBackup choose_backup(storage::ObjectStore& store, const RestoreChoice& choice,
                           const std::vector<client::Topic>& present, const PrintLine& print) {
  return BackupChooser(store, choice, present, print).choose();
}

}  // namespace barnabas::node
