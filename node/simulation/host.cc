#include "node/simulation/host.h"

#include <algorithm>

#include "broker/options/all_options.h"
#include "node/open_files.h"
#include "node/server.h"
#include "node/server_config.h"
#include "node/simulation/report.h"
#include "node/simulation/system/sockets.h"

namespace barnabas::node::simulation {
namespace {

// Parts of log lines, and the mechanisms that they show.
constexpr std::pair<std::string_view, const char*> kMechanisms[] = {
    {"Truncated ", "truncations"}, {"Restored offsets", "journal_replays"},
    {"Cleaned ", "cleanings"},     {"Took the leader's snapshot", "snapshot_downloads"},
    {" is repaired", "repairs"},   {" meets a limit", "crowdings"},
};

std::size_t descriptors_beside_files(const Plan& plan) {
  const OpenFilesShares shares = share_open_files(plan.open_files);
  return static_cast<std::size_t>(plan.open_files) - shares.logs - shares.responses - shares.http;
}

}  // namespace

Host::Host(const Plan& plan, int id, Disk& store, Observer observer)
    : id_(id),
      settings_(plan.settings_of(id)),
      most_descriptors_(descriptors_beside_files(plan)),
      store_(store),
      observer_(std::move(observer)) {
  for (int disk = 0; disk < plan.disks; ++disk) disks_.emplace_back(concat("/disk", disk), plan.sync_time);
}

void Host::start() {
  const Time clock_error = processes_.empty() ? 0s : process().clock_error;
  Process& next = processes_.emplace_back();
  next.host = id_;
  next.clock_error = clock_error;
  next.most_descriptors = most_descriptors_;
  next.exit = [this] { exit_with_error(); };
  phase_ = Phase::kStarting;
  started_at_ = scheduler().now();
  trouble_ = "it is starting";
  last_words_.clear();
  has_offline_directory_ = is_removed_ = false;
  scheduler().spawn(next, [this] {
    run_server();
    last_words_.empty() ? kill() : exit_with_error();
  });
}

void Host::run_server() {
  auto config =
      read_server_config({.overrides = {settings_.begin(), settings_.end()}}, broker::all_options());
  if (!config) violate("nodes_keep_running", config.error());
  for (const std::string& warning : config->warnings) note_detail(warning);
  std::vector<Disk*> mounted;
  for (Disk& disk : disks_) mounted.push_back(&disk);
  mounted.push_back(&store_);
  Server server(config->texts, {.files = mount(mounted)});
  server.on_other_cluster([&server](const std::string& reason) { server.set_trouble(reason); });
  if (const auto started = server.start(); !started) {
    is_removed_ = server.is_removed();
    if (!is_removed_) last_words_ += started.error();
    return;
  }
  for (phase_ = Phase::kServing; phase_ == Phase::kServing;
       scheduler().wait(this, scheduler().now() + 50ms)) {
    trouble_ = server.trouble();
    if (trouble_.empty() && !has_offline_directory_) whole_since_ = std::min(whole_since_, scheduler().now());
    observer_(server);
    if ((is_removed_ = server.is_removed())) phase_ = Phase::kStopping;
  }
  trouble_ = "it is stopping";
}

bool Host::is_excused(std::string_view message) const {
  return std::ranges::any_of(excuses_, [message](const std::string& one) { return message.contains(one); });
}

void Host::exit_with_error() {
  const std::string text = concat("node ", id_, " has exited: ", last_words_);
  const bool lacks_directory = last_words_.contains("The broker stops because") ||
                               last_words_.contains("the directory of __cluster_metadata-0 is offline") ||
                               last_words_.starts_with("no log directory can be used") ||
                               last_words_.starts_with("The metadata directory /disk0/data cannot be used");
  if (!is_excused(last_words_) && !(has_offline_directory_ && lacks_directory))
    violate("nodes_keep_running", text);
  note_detail(text);
  reach("documented_exits");
  kill();
}

void Host::stop() {
  if (phase_ == Phase::kStarting) return kill();
  phase_ = Phase::kStopping;
  scheduler().wake(this);
}

void Host::kill() {
  process().state = Process::State::kEnded;
  for (const auto& [number, descriptor] : std::exchange(process().descriptors, {})) descriptor->close();
}

void Host::lose_power(storage::CrashLoss loss) {
  for (const auto& [number, descriptor] : process().descriptors)
    if (auto* const socket = dynamic_cast<Socket*>(descriptor.get())) socket->vanish();
  kill();
  for (Disk& disk : disks_) disk.files->crash(loss);
  whole_since_ = kNever;
}

void Host::forget_faults() {
  excuses_.clear();
  has_lost_files_ = false;
}

void Host::note_lost_files() {
  has_lost_files_ = true;
  whole_since_ = kNever;
}

void Host::read_log(std::string_view line, std::set<std::string>& lost) {
  line.remove_prefix(line.find(']') + 2);
  note_detail(line);
  if (line.starts_with("FATAL")) last_words_ = line;
  for (const auto& [text, counter] : kMechanisms)
    if (line.contains(text)) reach(counter);
  if (line.contains(" goes offline: ")) {
    if (!is_excused(line)) violate("nodes_keep_running", concat("node ", id_, " logs ", line));
    has_offline_directory_ = true;
  }
  for (const std::string& partition : damaged_)
    if (line.contains(concat(partition, " has lost records"))) lost.insert(partition);
  const auto is_named = [line](const std::string& text) { return line.contains(text); };
  if (line.contains("is damaged at offset") && std::ranges::none_of(damaged_, is_named))
    violate("no_false_damage", concat("node ", id_, " logs ", line));
}

}  // namespace barnabas::node::simulation
