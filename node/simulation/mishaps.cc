#include "node/simulation/mishaps.h"

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <cstring>

#include "common/contains.h"
#include "common/strings/text.h"
#include "node/simulation/clients/leak.h"
#include "node/simulation/damage.h"
#include "node/simulation/join_trap.h"
#include "node/simulation/report.h"
#include "node/simulation/system/sockets.h"

namespace barnabas::node::simulation {
namespace {

// After this message, the manual tells the operator to replace the disk.
constexpr const char* kNeedsEmptyDisk = "start with empty directories";

}  // namespace

Mishaps::Mishaps(const Plan& plan, Hosts& hosts, Disk& store, History& history)
    : plan_(plan), hosts_(hosts), store_(store), history_(history) {}

std::vector<Mishaps::Kind> Mishaps::possible_kinds() const {
  constexpr int kFavor = 50;
  const char* const variable = std::getenv("FAVORED_FAULTS");
  const std::string_view favored = variable == nullptr ? "" : variable;
  std::vector<Kind> kinds;
  const auto add = [&](int weight, Kind kind) {
    if (weight > 0 && contains(split(favored, ','), kind.name)) weight += kFavor;
    kinds.insert(kinds.end(), static_cast<std::size_t>(weight), kind);
  };
  const int redundant = plan_.is_redundant, synced = plan_.is_synced();
  add(4, {"kill", &Mishaps::kill, Reach::kNode});
  add(3, {"stop", &Mishaps::stop, Reach::kNode});
  add(1, {"restart_all", &Mishaps::restart_all, Reach::kCluster});
  add(2, {"freeze", &Mishaps::freeze, Reach::kNode});
  add(1, {"stall_thread", &Mishaps::stall_thread, Reach::kDelay});
  add(1, {"jump_clock", &Mishaps::jump_clock, Reach::kDelay});
  add(8 * (may_go_back() || synced),
      {"power_cut", &Mishaps::power_cut, synced ? Reach::kNode : Reach::kData});
  add(2 * synced, {"blackout", &Mishaps::blackout, Reach::kCluster});
  add(2, {"isolate", &Mishaps::isolate, Reach::kNode});
  add(1, {"one_way_cut", &Mishaps::one_way_cut, Reach::kCluster});
  add(1, {"sever_connections", &Mishaps::sever_connections, Reach::kDelay});
  add(4, {"late_packets", &Mishaps::late_packets, Reach::kCluster});
  add(plan_.brokers.size() > 1 ? 10 : 0, {"late_join", &Mishaps::late_join, Reach::kCluster});
  add(24 * plan_.is_crowded, {"leaked_connections", &Mishaps::leaked_connections, Reach::kDelay});
  add(2, {"no_descriptors", &Mishaps::no_descriptors, Reach::kCluster});
  add(2, {"slow_network", &Mishaps::slow_network, Reach::kSlow});
  add(1, {"clogged_network", &Mishaps::clogged_network, Reach::kCluster});
  add(1, {"slow_disk", &Mishaps::slow_disk, Reach::kCluster});
  add(1, {"slow_writes", &Mishaps::slow_writes, Reach::kCluster});
  add(2, {"hung_disk", &Mishaps::hung_disk, Reach::kNode});
  add(5, {"full_disk", &Mishaps::full_disk, Reach::kNode});
  add(4, {"scarce_space", &Mishaps::scarce_space, Reach::kNode});
  add(plan_.disks * plan_.disks, {"failed_disk", &Mishaps::failed_disk, Reach::kNode});
  add(2, {"failed_write", &Mishaps::failed_write, Reach::kNode});
  add(plan_.is_tiered, {"absent_store", &Mishaps::absent_store, Reach::kDelay});
  add(8 * redundant, {"empty_disk", &Mishaps::empty_disk, Reach::kData});
  add(2 * may_go_back(), {"old_copy", &Mishaps::old_copy, Reach::kData});
  add(4 * redundant, {"damage", &Mishaps::damage, Reach::kData});
  return kinds;
}

void Mishaps::begin_episode() {
  of_episode_.clear();
  set_distance(dice_.pick<Time>({0ms, 0ms, 250ms}));
  kinds_ = dice_.sample(possible_kinds(), dice_.pick<std::size_t>({1, 1, 2, 2, 3, 20}));
  if (!has_damaged_) victim_ = dice_.element(plan_.controllers.size() == 1 ? plan_.brokers : plan_.nodes);

  for (auto& [id, host] : hosts_) {
    host.forget_faults();
    // As in Kafka, a start ends after a minute without controllers.
    host.excuse("No controller");
    host.excuse("cannot register");
    if (has_damaged_ && id == victim_) host.excuse(kNeedsEmptyDisk);
    if (!plan_.is_redundant || (backups_.contains(id) && dice_.one_in(2))) continue;
    backups_[id].clear();
    for (Disk& disk : host.disks())
      for (const std::string& path : disk.files->paths()) backups_[id][path] = *disk.files->content(path);
  }
}

void Mishaps::begin_fault(int node) {
  Kind kind = dice_.element(kinds_);
  if (kind.reach == Reach::kData && node != victim_) kind = {"kill", &Mishaps::kill, Reach::kNode};
  begin(kind, node);
}

bool Mishaps::lose_machine(int node) {
  if (has_damaged_ && node != victim_) return false;
  Host& host = hosts_.at(victim_ = node);
  host.kill();
  host.note_lost_files();
  ++downs_[node];
  history_.troubled.insert(node);
  of_episode_.push_back({{"lost_machine", &Mishaps::kill, Reach::kData}, node});
  return true;
}

void Mishaps::try_restart() {
  const int node = dice_.element(lasting_).node;
  if (hosts_.at(node).runs()) begin({"restart", &Mishaps::restart, Reach::kNode}, node);
}

void Mishaps::set_distance(Time distance) {
  if (std::exchange(distance_, distance) == distance) return;
  note_step(concat("packets between nodes take up to ", distance / 1ms, " ms longer"));
  for (const int from : plan_.nodes)
    for (const int to : plan_.nodes)
      if (from != to) the_network().link(from, to).delay = distance;
}

void Mishaps::begin(Kind kind, int node) {
  history_.troubled.insert(node);
  if (kind.reach == Reach::kCluster) history_.troubled.insert(plan_.nodes.begin(), plan_.nodes.end());
  note_step(concat(kind.name, "(", node, ") begins"));
  reach(kind.name);
  of_episode_.push_back({kind, node});
  if (Ending end = (this->*kind.begin)(hosts_.at(node))) lasting_.push_back({kind, node, std::move(end)});
}

void Mishaps::end_fault() {
  std::swap(dice_.element(lasting_), lasting_.back());
  end_last_fault();
}

void Mishaps::end_last_fault() {
  note_step(concat(lasting_.back().kind.name, "(", lasting_.back().node, ") ends"));
  lasting_.back().end();
  lasting_.pop_back();
  tend();
}

void Mishaps::tend() {
  for (auto& [id, host] : hosts_) {
    if (host.runs() && host.has_offline_directory() && lasting_.empty()) host.stop();
    if (host.runs() || downs_[id] > 0) continue;
    // A supervisor pauses after an exit, but not for so long that the cluster seems stuck.
    const bool has_exited = !host.last_words().empty() || host.is_removed();
    if (has_exited && !dice_.one_in(5) && scheduler().now() < host.started_at() + 20s) continue;
    if (host.last_words().contains(kNeedsEmptyDisk)) {
      host.note_lost_files();
      for (Disk& disk : host.disks()) disk.replace();
    }
    host.start();
  }
}

// A voter that has lost its log needs all others until it has caught up.
bool Mishaps::spares_quorum() const {
  std::vector<Fault> faults = lasting_;
  std::ranges::copy_if(of_episode_, std::back_inserter(faults), [](const Fault& one) {
    return one.kind.reach == Reach::kData && one.kind.begin != &Mishaps::power_cut;
  });
  return spares_majority(faults, Reach::kSlow, plan_.controllers.size() >= 3 && !plan_.has_changing_voters);
}

bool Mishaps::spares_partitions() const {
  return distance_ == 0s && spares_majority(of_episode_, Reach::kDelay, false);
}

bool Mishaps::spares_majority(const std::vector<Fault>& faults, Reach widest, bool has_three) const {
  // A node does not start without the folder of its object store.
  if (store_.failures > 0 && of_episode_.size() > 1) return false;
  std::set<int> hit;
  for (const Fault& fault : faults) {
    if (fault.kind.reach > widest) return false;
    if (fault.kind.reach < Reach::kDelay) hit.insert(fault.node);
  }
  if (has_damaged_) hit.insert(victim_);
  if (hit.size() != 1) return hit.empty();
  const Ids lost{*hit.begin()};
  // The other one of two brokers may be joining or leaving.
  const bool is_last_broker = plan_.copies == 1 && has(plan_.brokers, lost[0]);
  return (plan_.is_redundant || has_three) && plan_.controllers != lost && !is_last_broker;
}

bool Mishaps::has_only_filled_disks() const {
  return !has_damaged_ && std::ranges::all_of(of_episode_, [](const Fault& one) {
    return one.kind.begin == &Mishaps::full_disk;
  });
}

bool Mishaps::has_undone_empty_disk(int node) const {
  bool is_emptied = false;
  for (const Fault& fault : of_episode_) {
    if (fault.node != node) continue;
    if (is_emptied && fault.kind.begin == &Mishaps::old_copy) return true;
    is_emptied |= fault.kind.begin == &Mishaps::empty_disk;
  }
  return false;
}

Mishaps::Ending Mishaps::keep_down(Host& host) {
  ++downs_[host.id()];
  return [this, &host] { --downs_[host.id()]; };
}

// As a container's runtime does, it kills a node that takes too long.
Mishaps::Ending Mishaps::shut_down(Host& host) {
  host.stop();
  const Time deadline = scheduler().now() + dice_.pick<Time>({0ms, 30ms, 5s, 5s});
  while (host.runs() && scheduler().now() < deadline) scheduler().sleep(10ms);
  host.kill();
  return keep_down(host);
}

// At a random time, a node is mostly idle.
void Mishaps::await_disk_work(Host& host) {
  if (host.process().state != Process::State::kRunning || dice_.one_in(3)) return;
  Disk& disk = dice_.element(host.disks());
  disk.changes_until_freeze = dice_.between(1, 100);
  scheduler().wait(&disk, scheduler().now() + 1s);
  disk.changes_until_freeze = 0;
}

Mishaps::Ending Mishaps::cut(const std::vector<std::pair<int, int>>& directions) {
  for (const auto& direction : directions) ++the_network().links[direction].cuts;
  return [directions] {
    for (const auto& direction : directions) --the_network().links[direction].cuts;
  };
}

Mishaps::Ending Mishaps::on_all(Ending (Mishaps::*begin)(Host&)) {
  std::vector<Ending> endings;
  for (const int id : dice_.sample(plan_.nodes)) endings.push_back((this->*begin)(hosts_.at(id)));
  return [this, endings] {
    for (const Ending& end : dice_.sample(endings)) {
      end();
      tend();
      scheduler().sleep(dice_.up_to(dice_.pick<Time>({10ms, 3s})));
    }
  };
}

Mishaps::Ending Mishaps::kill(Host& host) {
  await_disk_work(host);
  host.kill();
  return keep_down(host);
}

Mishaps::Ending Mishaps::stop(Host& host) {
  host.stop();
  return keep_down(host);
}

Mishaps::Ending Mishaps::restart(Host& host) {
  shut_down(host)();
  return {};
}

Mishaps::Ending Mishaps::restart_all(Host&) {
  return on_all(&Mishaps::shut_down);
}

Mishaps::Ending Mishaps::freeze(Host& host) {
  await_disk_work(host);
  if (host.runs()) host.process().state = Process::State::kFrozen;
  return [&process = host.process()] { scheduler().thaw(process); };
}

Mishaps::Ending Mishaps::stall_thread(Host& host) {
  const Time stall = host.process().next_stall = dice_.up_to(5s);
  return [&process = host.process(), stall] {
    process.next_stall = 0s;
    scheduler().sleep(stall);
  };
}

Mishaps::Ending Mishaps::jump_clock(Host& host) {
  host.process().clock_error = dice_.up_to(40s) - 20s;
  return [&host] { host.process().clock_error = 0s; };
}

Mishaps::Ending Mishaps::power_cut(Host& host) {
  using storage::CrashLoss;
  if (host.process().state == Process::State::kRunning && dice_.one_in(2)) {
    const Ending speed_up = slow_disk(host);  // So much is not synced yet.
    scheduler().sleep(dice_.up_to(2s));
    speed_up();
  }
  await_disk_work(host);
  host.lose_power(dice_.pick({CrashLoss::kAllUnsynced, CrashLoss::kRandom, CrashLoss::kRandom,
                              CrashLoss::kJournaled, CrashLoss::kJournaled}));
  std::vector<std::pair<int, int>> directions;
  for (int other = 0; other < Network::kHosts; ++other) directions.emplace_back(other, host.id());
  return [connect = cut(directions), start = keep_down(host)] {
    connect();
    start();
  };
}

Mishaps::Ending Mishaps::blackout(Host& first) {
  await_disk_work(first);
  for (auto& [id, host] : hosts_)
    if (host.runs()) host.process().state = Process::State::kFrozen;
  return on_all(&Mishaps::power_cut);
}

// Clients still reach the node.
Mishaps::Ending Mishaps::isolate(Host& host) {
  std::vector<std::pair<int, int>> directions;
  for (const int other : plan_.nodes)
    if (other != host.id()) directions.insert(directions.end(), {{other, host.id()}, {host.id(), other}});
  return cut(directions);
}

Mishaps::Ending Mishaps::one_way_cut(Host& host) {
  std::vector<std::pair<int, int>> directions;
  const bool is_outward = dice_.one_in(2);
  for (int other = 0; other <= plan_.nodes.back(); ++other)
    if (other != host.id())
      directions.push_back(is_outward ? std::pair(host.id(), other) : std::pair(other, host.id()));
  return cut(dice_.sample(directions, dice_.between<std::size_t>(1, 3)));
}

Mishaps::Ending Mishaps::sever_connections(Host& host) {
  await_disk_work(host);
  for (const auto& [number, descriptor] : host.process().descriptors)
    if (auto* const socket = dynamic_cast<Socket*>(descriptor.get()); socket && dice_.one_in(2))
      socket->sever();
  scheduler().thaw(host.process());
  return {};
}

// New connections work meanwhile, so a request arrives after its repeats, or after its sender has restarted.
Mishaps::Ending Mishaps::late_packets(Host& host) {
  const auto is_held = std::make_shared<bool>(true);
  const int odds = dice_.pick({1, 2, 4});
  for (const auto& [number, descriptor] : host.process().descriptors)
    if (auto* const socket = dynamic_cast<Socket*>(descriptor.get());
        socket && socket->is_connected() && dice_.one_in(odds))
      (dice_.one_in(4) ? socket->peer() : *socket).hold(is_held);
  if (dice_.one_in(2)) {
    scheduler().sleep(dice_.up_to(3s));
    restart(host);
  }
  return [this, is_held] {
    scheduler().sleep(dice_.up_to(5s));
    *is_held = false;
  };
}

Mishaps::Ending Mishaps::late_join(Host& host) {
  if (!has(plan_.brokers, host.id()) || downs_[host.id()] > 0) return late_packets(host);
  const Ending start = shut_down(host);
  scheduler().sleep(dice_.up_to(3s));
  start();
  tend();
  const auto trap = std::make_shared<JoinTrap>(host.id());
  if (trap->await_proposal() && host.id() == victim_ && plan_.is_redundant && !dice_.one_in(4)) {
    begin(may_go_back() ? Kind{"old_copy", &Mishaps::old_copy, Reach::kData}
                        : Kind{"empty_disk", &Mishaps::empty_disk, Reach::kData},
          host.id());
    end_last_fault();
  }
  return [trap] { trap->release(); };
}

Mishaps::Ending Mishaps::leaked_connections(Host& host) {
  return leak_connections(host.id(), has(plan_.brokers, host.id()) ? kBrokerPort : kControllerPort);
}

// Something else than Kafka's clients has used them up, such as another program of the machine.
Mishaps::Ending Mishaps::no_descriptors(Host& host) {
  if (!host.trouble().empty()) return freeze(host);  // A start would end.
  ++host.process().shortages;
  host.process().short_one_in = dice_.pick({1, 1, 4, 20});
  // A change of a log's files that cannot be finished takes the directory offline.
  for (const char* text : {"opening for a sync", "Too many open files: Input/output error"})
    host.excuse(text);
  return [&process = host.process()] { --process.shortages; };
}

Mishaps::Ending Mishaps::slow_network(Host& host) {
  return delay(host, 300ms, 0s);
}

Mishaps::Ending Mishaps::clogged_network(Host& host) {
  return delay(host, dice_.pick<Time>({50ms, 1500ms}), 50us);
}

Mishaps::Ending Mishaps::delay(Host& host, Time most, Time per_byte) {
  const auto set = [this, &host](Time of_packet, Time of_byte) {
    for (const int other : plan_.nodes) {
      if (other == host.id()) continue;
      the_network().link(other, host.id()).delay = the_network().link(host.id(), other).delay = of_packet;
      the_network().link(other, host.id()).per_byte = of_byte;
    }
  };
  set(most, per_byte);
  return [this, set] { set(distance_, 0s); };
}

Mishaps::Ending Mishaps::slow_disk(Host& host) {
  Disk& disk = dice_.element(host.disks());
  disk.sync_time = dice_.pick<Time>({100ms, 3s});
  return [this, &disk] { disk.sync_time = plan_.sync_time; };
}

Mishaps::Ending Mishaps::slow_writes(Host& host) {
  Disk& disk = dice_.element(host.disks());
  ++disk.slow_changes;
  return [&disk] { --disk.slow_changes; };
}

// Nothing watches a node that is still starting.
Mishaps::Ending Mishaps::hung_disk(Host& host) {
  if (!host.trouble().empty()) return freeze(host);
  Disk& disk = dice_.element(host.disks());
  int& hangs = plan_.is_synced() && dice_.one_in(2) ? disk.hung_syncs : disk.hung_changes;
  ++hangs;
  return [&hangs] { --hangs; };
}

Mishaps::Ending Mishaps::full_disk(Host& host) {
  Disk& disk = dice_.element(host.disks());
  disk.files->set_capacity(INT64_MAX);
  const storage::DiskSpace space = disk.files->disk_space(disk.path).value();
  disk.files->set_capacity(space.total_bytes - space.usable_bytes + dice_.pick({0, 500, 5000}));
  host.excuse("No space left");
  host.excuse("__cluster_metadata-0/trial needs");  // free space for the copy of a damaged metadata log
  return [&disk] { disk.files->set_capacity(INT64_MAX); };
}

// Another program fills and frees the disk. A full disk stops work at its first step, and this one at any.
Mishaps::Ending Mishaps::scarce_space(Host& host) {
  Disk& disk = dice_.element(host.disks());
  disk.full_one_in = dice_.pick({5, 20, 80});
  host.excuse("No space left");
  return [this, &disk, &host] {
    disk.full_one_in = 0;
    if (host.has_offline_directory()) shut_down(host)();
  };
}

// The data is still there when the disk works again.
Mishaps::Ending Mishaps::failed_disk(Host& host) {
  Disk& disk = dice_.element(host.disks());
  ++disk.failures;
  host.excuse("Input/output error");
  host.expect_damage(disk.path + ": Input/output error");
  return [this, &disk, &host] {
    --disk.failures;
    shut_down(host)();
  };
}

Mishaps::Ending Mishaps::failed_write(Host& host) {
  Disk& disk = dice_.element(host.disks());
  disk.changes_until_error = dice_.between(1, 60);
  disk.error = dice_.pick({EIO, ENOSPC});
  host.excuse(std::strerror(disk.error));
  // A segment that a check cannot open counts as damaged, as on a failed disk.
  if (disk.error == EIO) host.expect_damage(disk.path + ": Input/output error");
  return [this, &disk, &host] {
    disk.changes_until_error = 0;
    if (host.has_offline_directory()) shut_down(host)();
  };
}

Mishaps::Ending Mishaps::absent_store(Host&) {
  ++store_.failures;
  for (auto& [id, host] : hosts_) host.excuse(store_.path);
  return [this] { --store_.failures; };
}

Mishaps::Ending Mishaps::empty_disk(Host& host) {
  Ending end = shut_down(host);
  host.note_lost_files();
  // A node with records refuses to start without its metadata, which is on the first disk.
  if (dice_.one_in(2))
    host.disks().back().replace();
  else
    for (Disk& disk : host.disks()) disk.replace();
  return end;
}

Mishaps::Ending Mishaps::old_copy(Host& host) {
  Ending end = shut_down(host);
  host.note_lost_files();
  for (Disk& disk : host.disks()) {
    disk.replace();
    for (const auto& [path, content] : backups_.at(host.id()))
      if (path.starts_with(disk.path)) disk.files->put(path, content);
  }
  return end;
}

Mishaps::Ending Mishaps::damage(Host& host) {
  Ending end = shut_down(host);
  host.note_lost_files();
  has_damaged_ = true;
  host.excuse(kNeedsEmptyDisk);
  for (Disk& disk : host.disks())
    for (const std::string& partition : damage_partitions(*disk.files, dice_)) {
      host.expect_damage(partition);
      history_.damaged[partition].insert(host.id());
    }
  return end;
}

}  // namespace barnabas::node::simulation
