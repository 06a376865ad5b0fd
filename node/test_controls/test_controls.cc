#include "node/test_controls/test_controls.h"

#include <algorithm>
#include <filesystem>
#include <thread>

#include "common/contains.h"
#include "common/logging.h"
#include "common/strings/text.h"
#include "coordinators/internal_topics.h"
#include "node/log_directories.h"
#include "node/test_controls/placement.h"

namespace barnabas::node {
namespace {

const Logger controls_logger("apps.TestControls");

constexpr std::size_t kMaxSnapshots = 100;
constexpr std::size_t kSnapshotNameBytes = 100;
constexpr std::size_t kSnapshotBytes = std::size_t{512} << 20;  // of all together
constexpr std::chrono::seconds kUntilMoved{20};
constexpr std::chrono::seconds kUntilExpired{20};
constexpr std::int64_t kMaxSkippedMs = std::int64_t{1000} * 365 * 86'400'000;
// Clients from before a reset keep their producer ids. A new producer with the same id would have its records
// taken for duplicates.
constexpr std::int64_t kProducerIdsOfOneState = 1'000'000'000;
// Clients ignore a leader with a lower epoch than they know. Stopping the nodes causes up to this many
// elections.
constexpr std::int32_t kEpochsOfAStop = 100;

std::unexpected<http::Response> refused(int status, std::string_view message) {
  return std::unexpected(http::error_response(status, message));
}

std::unexpected<http::Response> refused(const services::ClusterError& error) {
  using Kind = services::ClusterError::Kind;
  return refused(error.kind == Kind::kNotFound     ? 404
                 : error.kind == Kind::kBadRequest ? 400
                                                   : 503,
                 error.message);
}

std::unexpected<http::Response> no_snapshot(std::string_view name) {
  return refused(404, concat("There is no snapshot '", name.substr(0, kSnapshotNameBytes), "'."));
}

}  // namespace

TestControls::TestControls(LocalCluster& cluster) : cluster_(cluster), routes_(test_routes(*this)) {
  for (std::size_t place = 1; place <= cluster.size(); ++place)
    members_.push_back(std::make_unique<Member>(routes_));
  cluster.machine().files = storage::unsynced_file_system();
  cluster.machine().clock = clock_;
  cluster.equip([this](std::size_t place, Server& server) {
    KeptEndpoint& endpoint = members_[place - 1]->endpoint;
    endpoint.use_token(members_.front()->endpoint.token());  // one token for all nodes
    server.use_test_controls(endpoint, faults_, emptied_);
  });
  controls_logger.warn(
      "barnabas.test.controls is on: the token of the HTTP endpoint can erase all data, and nothing is "
      "synced to disk");
}

TestControls::~TestControls() {
  is_closing_ = true;
  if (!is_open_) open();
  thread_.stop();
  for (const auto& member : members_) member->pause.reset();
  cluster_.stop();
  cluster_.equip({});
  for (const auto& member : members_) member->endpoint.stop();
}

void TestControls::run(Task action) {
  thread_.run([this, own = std::move(action)]() mutable {
    opening_.wait();
    if (!is_closing_) own();
  });
}

Result<std::size_t, http::Response> TestControls::place_of(std::int32_t id) const {
  for (std::size_t place = 1; place <= cluster_.size(); ++place)
    if (cluster_.node_id(place) == id) return place;
  return refused(404, concat("There is no node ", id, "."));
}

TestControls::NodeState TestControls::state_of(std::size_t place) const {
  if (!cluster_.runs(place)) return NodeState::kStopped;
  return members_[place - 1]->pause ? NodeState::kPaused : NodeState::kRunning;
}

std::map<std::int32_t, TestControls::NodeState> TestControls::nodes() const {
  std::map<std::int32_t, NodeState> states;
  for (std::size_t place = 1; place <= cluster_.size(); ++place)
    states[cluster_.node_id(place)] = state_of(place);
  return states;
}

Directories TestControls::directories_of(std::size_t place) const {
  return log_directory_paths(cluster_.texts(place));
}

void TestControls::resume(std::size_t place) {
  members_[place - 1]->pause.reset();
  members_[place - 1]->endpoint.pause(false);
}

TestControls::Outcome TestControls::require_running(std::size_t place) const {
  if (state_of(place) == NodeState::kRunning) return {};
  return refused(409, concat("Node ", cluster_.node_id(place), place == 1 ? ", the controller," : "",
                             " does not run. Start it first."));
}

// Call it before the controller stops.
void TestControls::note_leader_epochs() {
  if (!cluster_.runs(1)) return;
  cluster_.node(1).metadata().get()->for_each_topic([this](const auto& topic) {
    for (const auto& partition : topic->partitions)
      if (partition) highest_epoch_ = std::max(highest_epoch_, partition->leader_epoch);
  });
}

// Refuses before it stops anything, if the files are not all there is or cannot be handled.
TestControls::Outcome TestControls::stop_all() {
  if (cluster_.runs(1)) {
    const auto image = cluster_.node(1).metadata().get();
    for (const auto& [id, broker] : image->brokers())
      if (!place_of(id)) return refused(409, concat("Broker ", id, " of this cluster is another process."));
  }
  for (std::size_t place = 1; place <= cluster_.size(); ++place)
    if (const auto fine = check_log_files(directories_of(place)); !fine) return refused(409, fine.error());
  for (std::size_t place = 1; place <= cluster_.size(); ++place) resume(place);
  note_leader_epochs();
  cluster_.stop();
  return {};
}

TestControls::Outcome TestControls::start_all(bool fills) {
  if (const auto started = cluster_.start(fills); !started) {
    controls_logger.error("The start has failed: ", started.error());
    return refused(500, concat("The start has failed: ", started.error()));
  }
  // Each broker has given away its partitions when it stopped.
  if (!fills) await_replicas(true);
  return {};
}

void TestControls::await_replicas(bool elects) {
  if (cluster_.size() == 1) return;
  BrokerSet running;
  for (const auto& [id, state] : nodes())
    if (state == NodeState::kRunning) running.insert(id);
  services::Requester requester(*cluster_.node(1).node().own_client(), kUntilMoved);
  node::await_replicas(requester, running, elects);
}

// To a snapshot or, without one, to formatted directories.
TestControls::Outcome TestControls::go_back(const std::vector<LogFiles>* snapshot) {
  if (auto stopped = stop_all(); !stopped) return stopped;
  faults_.set({});
  clock_->forget();
  if (snapshot == nullptr) emptied_.forget();
  for (std::size_t place = 1; place <= cluster_.size(); ++place) {
    const Directories directories = directories_of(place);
    const auto voters = cluster_.texts(place).find("controller.quorum.voters");
    const bool has_static_voters = voters != cluster_.texts(place).end() && !trim(voters->second).empty();
    const auto format = read_format_files(directories, has_static_voters);
    if (!format) return refused(500, format.error());
    const auto replaced = replace_log_files(directories, snapshot ? (*snapshot)[place - 1] : *format);
    if (!replaced) return refused(500, replaced.error());
  }
  cluster_.set("barnabas.producer.id.offset", concat(++returns_ * kProducerIdsOfOneState));
  highest_epoch_ += kEpochsOfAStop;
  cluster_.set("barnabas.leader.epoch.min", concat(highest_epoch_));
  return start_all(snapshot == nullptr);
}

TestControls::Outcome TestControls::reset() {
  controls_logger.info("Reset: erasing all data");
  return go_back(nullptr);
}

TestControls::Outcome TestControls::empty(const std::vector<std::string>& kept) {
  faults_.set({});
  for (std::size_t place = 1; place <= cluster_.size(); ++place)
    if (auto started = change_node(cluster_.node_id(place), NodeState::kRunning); !started) return started;
  const auto image = cluster_.node(1).metadata().get();
  for (const std::string& name : kept)
    if (!image->topic(name))
      return refused(404, concat("There is no topic '", name.substr(0, 250), "' to keep."));
  std::vector<TopicPartition> wanted;
  image->for_each_topic([&](const auto& topic) {
    if (topic->name.starts_with('_') || contains(kept, topic->name)) return;
    for (std::int32_t number = 0; number < std::ssize(topic->partitions); ++number)
      wanted.push_back({topic->name, number});
  });
  std::vector<std::shared_ptr<broker::Partition>> leaders;
  const auto deadline = std::chrono::steady_clock::now() + kUntilMoved;
  for (const TopicPartition& name : wanted) {
    // The leader of a new or moving partition may not know yet that it leads.
    while (cluster_.node(1).metadata().get()->topic(name.topic)) {
      if (auto leader = leader_of(name)) {
        leaders.push_back(std::move(leader));
        break;
      }
      if (std::chrono::steady_clock::now() > deadline)
        return refused(503, concat("No node of this process leads ", name, "."));
      std::this_thread::sleep_for(std::chrono::milliseconds(1));
    }
  }
  controls_logger.info("Emptying ", leaders.size(), " partitions");
  if (const auto emptied = emptied_.empty(leaders); !emptied) return refused(503, emptied.error());
  return {};
}

std::shared_ptr<broker::Partition> TestControls::leader_of(const TopicPartition& name) {
  for (std::size_t place = 1; place <= cluster_.size(); ++place)
    if (auto found = cluster_.node(place).node().partitions().find(name.topic, name.partition);
        found && (*found)->is_leader())
      return *found;
  return nullptr;
}

TestControls::Outcome TestControls::advance_clock(std::int64_t ms) {
  if (ms > kMaxSkippedMs - clock_->total_ms())
    return refused(400, "The clock advances by 1,000 years at most.");
  for (std::size_t place = 1; place <= cluster_.size(); ++place)
    if (state_of(place) == NodeState::kPaused) return require_running(place);
  // A tombstone's time begins with its first compaction.
  if (auto expired = expire(); !expired) return expired;
  clock_->skip(ms);
  // What clients write after the answer must have a timestamp beyond the skip.
  std::this_thread::sleep_for(std::chrono::milliseconds(2));
  return expire();
}

// Transactions go first, because compaction stops at an open one.
TestControls::Outcome TestControls::expire() {
  const auto deadline = std::chrono::steady_clock::now() + kUntilExpired;
  for (std::size_t place = 1; place <= cluster_.size(); ++place) {
    while (cluster_.runs(place) && !cluster_.node(place).node().expire_coordinated()) {
      if (std::chrono::steady_clock::now() > deadline)
        return refused(503, concat("Node ", cluster_.node_id(place), " cannot end its late transactions."));
      std::this_thread::sleep_for(std::chrono::milliseconds(1));
    }
  }
  for (std::size_t place = 1; place <= cluster_.size(); ++place)
    if (cluster_.runs(place)) cluster_.node(place).node().expire_records();
  return {};
}

TestControls::Outcome TestControls::restore(const std::string& name) {
  const auto found = snapshots_.find(name);
  if (found == snapshots_.end()) return no_snapshot(name);
  controls_logger.info("Restoring a snapshot: replacing all data");
  return go_back(&found->second);
}

TestControls::Outcome TestControls::take_snapshot(const std::string& name) {
  if (name.size() > kSnapshotNameBytes)
    return refused(400, concat("The name of a snapshot has at most ", kSnapshotNameBytes, " bytes."));
  if (!snapshots_.contains(name) && snapshots_.size() == kMaxSnapshots)
    return refused(409, concat("There are ", kMaxSnapshots, " snapshots. Delete one first."));
  for (std::size_t place = 1; place <= cluster_.size(); ++place)
    for (const auto& directory : directories_of(place))
      if (std::error_code ignored;
          std::filesystem::exists(concat(directory, '/', kRemoteLogMetadataTopic, "-0"), ignored))
        return refused(409, "A snapshot cannot hold the objects of tiered topics.");
  std::size_t bytes_left = kSnapshotBytes;
  for (const auto& [other, all] : snapshots_)
    for (const LogFiles& files : all) bytes_left -= other == name ? 0 : bytes_of(files);
  if (auto stopped = stop_all(); !stopped) return stopped;
  std::vector<LogFiles> snapshot;
  for (std::size_t place = 1; place <= cluster_.size(); ++place) {
    auto files = read_log_files(directories_of(place), bytes_left);
    if (!files) {
      if (auto started = start_all(false); !started) return started;
      return refused(409, concat("No snapshot was taken. ", files.error()));
    }
    forget_idle_producers(*files);
    bytes_left -= bytes_of(*files);
    snapshot.push_back(std::move(*files));
  }
  snapshots_[name] = std::move(snapshot);
  return start_all(false);
}

TestControls::Outcome TestControls::delete_snapshot(const std::string& name) {
  if (snapshots_.erase(name) == 0) return no_snapshot(name);
  return {};
}

TestControls::Outcome TestControls::change_node(std::int32_t id, NodeState wanted) {
  const auto place = place_of(id);
  if (!place) return unexpected(place.error());
  const NodeState state = state_of(*place);
  if (state == wanted) return {};
  if (wanted == NodeState::kPaused) {
    if (auto runs = require_running(*place); !runs) return runs;
    members_[*place - 1]->endpoint.pause(true);
    members_[*place - 1]->pause =
        std::make_unique<NodePause>(cluster_.node(*place).node().parts().environment.scheduler);
    return {};
  }
  resume(*place);
  if (wanted == NodeState::kStopped) {
    note_leader_epochs();
    cluster_.stop_node(*place);
    return {};
  }
  if (state == NodeState::kStopped) {
    if (auto runs = require_running(1); !runs && *place != 1) return runs;
    if (const auto started = cluster_.start_node(*place); !started)
      return refused(500, concat("The start has failed: ", started.error()));
  }
  if (require_running(1)) await_replicas(false);
  return {};
}

TestControls::Outcome TestControls::move_leader(const TopicPartition& partition, std::int32_t id) {
  const auto place = place_of(id);
  if (!place) return unexpected(place.error());
  for (const std::size_t needed : {std::size_t{1}, *place})
    if (auto runs = require_running(needed); !runs) return runs;
  services::Requester requester(*cluster_.node(1).node().own_client(), kUntilMoved);
  if (const auto moved = node::move_leader(requester, partition, id); !moved) return refused(moved.error());
  return {};
}

TestControls::Outcome TestControls::move_coordinator(const client::Coordinator& coordinator,
                                                     std::int32_t id) {
  if (auto runs = require_running(1); !runs) return runs;
  services::Requester requester(*cluster_.node(1).node().own_client(), kUntilMoved);
  const auto partition = partition_of(requester, coordinator);
  if (!partition) return refused(partition.error());
  return move_leader(*partition, id);
}

}  // namespace barnabas::node
