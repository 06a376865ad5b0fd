#include "storage/backup/keeper.h"

#include <algorithm>
#include <array>
#include <functional>
#include <ranges>

#include "common/logging.h"

namespace barnabas::storage {
namespace {

const Logger keeper_logger("broker.Backup");

constexpr std::size_t kMaxBackupCuts = 8;

}  // namespace

StoreResult<void> Keeper::open(FunctionRef<StoreResult<void>()> confirm) {
  watch_clock();
  if (is_open_) {
    // Another store may have taken the place of this one.
    std::array<std::uint8_t, 1> byte{};
    const auto found = saved_ ? store_.get(root_ + saved_->key(), 0, byte) : 0;
    if (found) return {};
    if (found.error().kind != StoreError::Kind::kMissing) return std::unexpected(found.error());
    keeper_logger.warn("The store has lost the newest point of the backup, ", root_, saved_->key());
    is_open_ = false;
  }
  const auto listing = list_backup(store_, root_, kPointsFolder);
  if (!listing) return std::unexpected(listing.error());
  auto newest = load_last_point(store_, root_, listing->points);
  if (!newest) return std::unexpected(newest.error());
  if (auto done = confirm(); !done) return done;
  saved_ = *newest ? std::optional((*newest)->first) : std::nullopt;
  draft_ = *newest ? std::move((*newest)->second) : Point();
  name_.parent_ms = saved_ ? saved_->time_ms : 0;
  // An earlier keeper may have seen the jump, too.
  std::int64_t later_ms = clock_.wall_ms();
  for (const PointName& name : listing->points | std::views::reverse) {
    if (later_ms - name.clock_ms() > settings_.history_ms) distrust_clock(clock_.wall_ms() - later_ms);
    later_ms = std::min(name.clock_ms(), clock_.wall_ms());
  }
  if (!listing->points.empty()) {
    const PointName& last = listing->points.back();
    name_.time_ms = std::max(name_.time_ms, last.time_ms);
    name_.term.line = std::max(name_.term.line, last.term.line);
    if (last.term > name_.term || (last.term == name_.term && !has_term_)) {
      ++name_.term.line;
      draft_.members.clear();
      // They may be ahead of the logs that are to come.
      draft_.commits.clear();
      draft_.commits_ms = 0;
      keeper_logger.warn(
          "This cluster runs on older disks than its backup. The later points stay until they "
          "expire; barnabas storage points lists them");
    }
  }
  // The writers know runs that the point may lack.
  if (std::exchange(has_term_, true)) draft_.members.clear();
  is_open_ = true;
  unsaved_since_ms_.reset();
  scope_.reset();
  answers_ = {};
  news_ = included_ = saved_included_ = {};
  heard_ = {};
  cuts_.clear();
  // A successor must find this term, even if nothing else has changed.
  touch();
  return {};
}

void Keeper::touch() {
  if (!unsaved_since_ms_) unsaved_since_ms_ = clock_.wall_ms();
}

void Keeper::define(std::shared_ptr<const BackupScope> scope) {
  if (scope == scope_) return;
  scope_ = std::move(scope);
  if (draft_.definitions != scope_->definitions) touch();
  draft_.definitions = scope_->definitions;
  for (const auto& [id, name] : draft_.topics)
    if (!scope_->topics.contains(id)) draft_.deleted[id] = {name, name_.time_ms + 1};
  draft_.topics = scope_->topics;
  std::erase_if(draft_.deleted, [this](const auto& entry) { return draft_.topics.contains(entry.first); });
  const auto is_gone = [this](const auto& entry) { return !scope_->shares.contains(entry.first); };
  std::erase_if(draft_.logs, is_gone);
  std::erase_if(draft_.commits, is_gone);
  std::erase_if(answers_, is_gone);
  if (std::erase_if(draft_.members,
                    [this](const auto& one) { return !scope_->brokers.contains(one.first); }) > 0)
    touch();
}

void Keeper::enrol(std::int32_t broker, std::uint32_t token) {
  Point::Member& member = draft_.members[broker];
  // Each enrolment needs a name of its own, so the next point must be later than this one, too.
  member = {{std::max(name_.time_ms, member.writer.joined_ms) + 1, token}};
  for (auto* by_broker : {&news_, &included_, &saved_included_}) by_broker->erase(broker);
  for (Cut& cut : cuts_) cut.news.erase(broker);
  touch();
}

// The epochs of a cluster that has gone back are lower than those in its backup.
bool Keeper::is_newer(const PartitionById& id, std::int32_t leader_epoch, std::int32_t known) const {
  const auto current = scope_->shares.find(id);
  return current != scope_->shares.end() && leader_epoch >= std::min(known, current->second);
}

void Keeper::take(std::int32_t broker, const Report& report) {
  const auto found = draft_.members.find(broker);
  if (found == draft_.members.end() || found->second.writer.token != report.writer.token)
    return enrol(broker, report.writer.token);
  Point::Member& member = found->second;
  if (report.writer != member.writer || report.metadata_offset > scope_->metadata_offset ||
      report.number < member.report + (heard_.contains(broker) ? 1 : 0))
    return;
  const LiveSeries live(draft_, INT64_MAX);
  std::vector<const decltype(report.shares)::value_type*> newer;
  for (const auto& entry : report.shares) {
    const auto& [id, share] = entry;
    const auto log = draft_.logs.find(id);
    const auto answer = answers_.find(id);
    if (!is_newer(id, share.leader_epoch,
                  std::max(log == draft_.logs.end() ? -1 : log->second.leader_epoch,
                           answer == answers_.end() ? -1 : answer->second.leader_epoch)))
      continue;
    // The broker has continued an outdated point. It begins again with the newest one.
    if (share.log && !std::ranges::all_of(share.log->series(), std::bind_front(&LiveSeries::contains, &live)))
      return enrol(broker, report.writer.token);
    newer.push_back(&entry);
  }
  for (const auto* entry : newer) {
    const auto& [id, share] = *entry;
    Answer& answer = answers_[id];
    answer.leader_epoch = share.leader_epoch;
    answer.ticket = report.term == name_.term ? share.ticket : 0;
    if (share.commits && (!answer.commits || *answer.commits != *share.commits))
      answer.commits = std::make_shared<const Buffer>(*share.commits);
    if (!share.log) continue;
    BackedUpLog log = *share.log;
    std::erase_if(log.committers, [&](const auto& one) { return one.second <= included_[broker]; });
    if (const auto old = draft_.logs.find(id); old == draft_.logs.end() || old->second != log) touch();
    draft_.logs[id] = std::move(log);
  }
  member.report = report.number;
  member.next_series = report.next_series;
  heard_.insert(broker);
  has_news_ |= std::exchange(news_[broker], report.news) != report.news;
}

void Keeper::raise_start(const PartitionById& id, std::int64_t start) {
  const auto found = draft_.logs.find(id);
  if (found == draft_.logs.end() || start <= found->second.start) return;
  BackedUpLog& log = found->second;
  log.start = start;
  log.from = std::max(log.from, start);
  std::erase_if(log.runs, [start](const Run& run) { return run.end <= start; });
  touch();
}

void Keeper::cut(std::int64_t since_ms) {
  if (!std::exchange(has_news_, false)) return;
  if (cuts_.size() == kMaxBackupCuts) cuts_.erase(cuts_.begin() + kMaxBackupCuts / 2);
  cuts_.push_back({++ticket_, since_ms, scope_, news_});
  for (const auto& [id, answer] : answers_)
    if (answer.commits) cuts_.back().commits[id] = answer.commits;
  young_tickets_.emplace_back(ticket_, clock_.monotonic_ms());
}

std::optional<PartitionById> Keeper::awaited_by(const Cut& cut) const {
  for (const auto& [id, leader_epoch] : cut.scope->shares) {
    if (!scope_->shares.contains(id)) continue;
    const auto answer = answers_.find(id);
    if (answer == answers_.end() || answer->second.ticket < cut.ticket ||
        answer->second.leader_epoch < leader_epoch)
      return id;
  }
  return std::nullopt;
}

void Keeper::complete(const Cut& cut) {
  if (std::exchange(draft_.commits_ms, cut.taken_ms) == 0) touch();
  for (const auto& [id, commits] : cut.commits) {
    if (!scope_->shares.contains(id) || (draft_.commits.contains(id) && draft_.commits[id] == *commits))
      continue;
    draft_.commits[id] = *commits;
    touch();
  }
  for (const auto& [broker, news] : cut.news) included_[broker] = news;
  for (auto& [id, log] : draft_.logs)
    if (std::erase_if(log.committers, [&](const auto& one) { return one.second <= included_[log.broker]; }) >
        0)
      touch();
}

void Keeper::mark_late() {
  for (; !young_tickets_.empty() &&
         clock_.monotonic_ms() - young_tickets_.front().second >= settings_.overdue_ms;
       young_tickets_.pop_front())
    overdue_ticket_ = young_tickets_.front().first;
  std::set<PartitionById> late;
  for (const auto& [id, leader_epoch] : scope_->shares) {
    const auto answer = answers_.find(id);
    const std::int64_t ticket = answer == answers_.end() ? 0 : answer->second.ticket;
    const bool is_awaited = !cuts_.empty() && cuts_.front().scope->shares.contains(id);
    // A new keeper takes the word of the former one, until the partition has answered.
    if ((is_awaited && ticket < overdue_ticket_ && cuts_.front().ticket <= overdue_ticket_) ||
        (ticket == 0 && draft_.late.contains(id)))
      late.insert(id);
  }
  if (std::exchange(draft_.late, late) != late) touch();
}

StoreResult<void> Keeper::save() {
  const auto newest =
      std::find_if(cuts_.rbegin(), cuts_.rend(), [this](const Cut& one) { return !awaited_by(one); });
  if (newest != cuts_.rend()) {
    complete(*newest);
    cuts_.erase(cuts_.begin(), newest.base());
  }
  mark_late();
  const std::int64_t now_ms = clock_.wall_ms();
  // A restore by time would not find such a point.
  if (saved_ && saved_->clock_ms() > now_ms + kMostClockErrorMs) touch();
  if (unsaved_since_ms_) {
    draft_.interval_ms = settings_.interval_ms;
    draft_.history_ms = settings_.history_ms;
    name_.time_ms = std::max(name_.time_ms + 1, now_ms);
    for (const auto& entry : draft_.members)
      name_.time_ms = std::max(name_.time_ms, entry.second.writer.joined_ms);
    name_.ahead_ms = name_.time_ms - now_ms > kMostClockErrorMs ? name_.time_ms - now_ms : 0;
    name_.topics = std::ssize(draft_.topics);
    name_.bytes = 0;
    for (const auto& entry : draft_.logs) name_.bytes += entry.second.bytes();
    const Buffer fields = backup_codec::fields_of(draft_);
    if (auto done = backup_codec::put_fields(store_, root_ + name_.key(), fields); !done) return done;
    saved_ = name_;
    unsaved_since_ms_.reset();
  }
  saved_included_ = included_;
  return {};
}

void Keeper::review(const BackupListing& listing, std::int64_t kept_from_ms) {
  const PointName* oldest = listing.at(kept_from_ms);
  const auto has_expired = [oldest](const auto& entry) { return entry.second.deleted_ms <= oldest->time_ms; };
  if (oldest != nullptr && std::erase_if(draft_.deleted, has_expired) > 0) touch();
  std::set<std::int32_t> leaders;
  for (auto& [id, log] : draft_.logs) {
    auto run = std::ranges::find_if(
        log.runs, [&](const Run& one) { return one.last_crc && listing.missing_pack(one); });
    if (run == log.runs.end()) continue;
    keeper_logger.warn("The store lacks ", root_, run->series.key(*listing.missing_pack(*run)),
                       ", so the records of ", draft_.topics[id.first], '-', id.second,
                       " are uploaded again");
    for (; run != log.runs.end(); ++run) run->last_crc.reset();
    leaders.insert(log.broker);
  }
  for (const std::int32_t broker : leaders)
    if (draft_.members.contains(broker)) enrol(broker, draft_.members[broker].writer.token);
}

void Keeper::distrust_clock(std::int64_t age_ms) {
  trusted_from_ms_ =
      std::max(trusted_from_ms_,
               clock_.monotonic_ms() - age_ms + std::min(settings_.history_ms, kLongestCollectionPauseMs));
}

void Keeper::watch_clock() {
  const std::int64_t lead_ms = clock_.wall_ms() - clock_.monotonic_ms();
  if (lead_ms - std::exchange(clock_lead_ms_, lead_ms) > settings_.history_ms) distrust_clock(0);
}

bool Keeper::trusts_clock() {
  watch_clock();
  return clock_.monotonic_ms() >= trusted_from_ms_;
}

KeeperNote Keeper::note() const {
  KeeperNote note{name_.term,
                  ticket_,
                  settings_.interval_ms > 0,
                  saved_,
                  {},
                  {},
                  clock_.monotonic_ms() < trusted_from_ms_};
  for (const auto& [broker, member] : draft_.members)
    note.members[broker] = {member.writer, saved_included_.contains(broker) ? saved_included_.at(broker) : 0};
  if (!cuts_.empty()) note.awaited = awaited_by(cuts_.front());
  return note;
}

}  // namespace barnabas::storage
