#include "storage/directories/log_table.h"

#include "storage/log/log_parts.h"

namespace barnabas::storage {
namespace {

template <class Map>
std::optional<typename Map::mapped_type> value_in(const Map& map, const TopicPartition& partition) {
  const auto found = map.find(partition);
  return found == map.end() ? std::nullopt : std::optional(found->second);
}

}  // namespace

std::shared_ptr<Log> LogTable::find(const TopicPartition& partition) const {
  const SharedLock lock(mutex_);
  const auto found = logs_.find(partition);
  return found == logs_.end() ? nullptr : found->second.log;
}

std::vector<std::shared_ptr<Log>> LogTable::logs() const {
  std::vector<std::shared_ptr<Log>> all;
  const SharedLock lock(mutex_);
  all.reserve(logs_.size());
  for (const auto& [partition, placed] : logs_) all.push_back(placed.log);
  return all;
}

std::size_t LogTable::size() const {
  const SharedLock lock(mutex_);
  return logs_.size();
}

std::vector<TopicPartition> LogTable::moving() const {
  std::vector<TopicPartition> all;
  const SharedLock lock(mutex_);
  for (const auto& [partition, placed] : futures_) all.push_back(partition);
  return all;
}

std::vector<std::shared_ptr<Log>> LogTable::logs_in(const LogDirectory& directory) const {
  std::vector<std::shared_ptr<Log>> all;
  const SharedLock lock(mutex_);
  for (const auto* logs : {&logs_, &futures_})
    for (const auto& [partition, placed] : *logs)
      if (placed.directory == &directory) all.push_back(placed.log);
  return all;
}

LogTable::Entry LogTable::entry_of(const TopicPartition& partition) const {
  const SharedLock lock(mutex_);
  return {value_in(logs_, partition), value_in(futures_, partition), value_in(unloaded_, partition)};
}

std::vector<std::pair<TopicPartition, LogOpenOptions>> LogTable::unloaded_in(
    const LogDirectory& directory) const {
  std::vector<std::pair<TopicPartition, LogOpenOptions>> all;
  const SharedLock lock(mutex_);
  for (const auto& [partition, unloaded] : unloaded_)
    if (unloaded.directory == &directory) all.emplace_back(partition, unloaded.options);
  return all;
}

void LogTable::set_offline_in(const LogDirectory& directory) const {
  const SharedLock lock(mutex_);
  for (const auto* logs : {&logs_, &futures_})
    for (const auto& [partition, placed] : *logs)
      if (placed.directory == &directory) placed.log->parts().folder.set_offline();
}

bool LogTable::add(const Placed& placed, Role role) {
  const ExclusiveLock lock(mutex_);
  auto& logs = role == Role::kFuture ? futures_ : logs_;
  const bool is_added = logs.try_emplace(placed.log->partition(), placed).second;
  if (is_added) ++placed.directory->partition_count;
  return is_added;
}

std::optional<LogTable::Placed> LogTable::take(const TopicPartition& partition, Role role) {
  const ExclusiveLock lock(mutex_);
  auto taken = (role == Role::kFuture ? futures_ : logs_).extract(partition);
  if (!taken) return std::nullopt;
  --taken.mapped().directory->partition_count;
  if (const auto log = logs_.find(partition); log != logs_.end())
    log->second.log->parts().folder.set_moving(false);
  return std::move(taken.mapped());
}

void LogTable::complete_move(const TopicPartition& partition) {
  const ExclusiveLock lock(mutex_);
  const Placed copy = futures_.at(partition);
  futures_.erase(partition);
  const auto [current, is_new] = logs_.try_emplace(partition, copy);
  if (is_new) return;
  --current->second.directory->partition_count;
  current->second.directory = copy.directory;
}

void LogTable::add_unloaded(const TopicPartition& partition, const Unloaded& unloaded, bool replaces) {
  const ExclusiveLock lock(mutex_);
  Unloaded& kept = unloaded_.try_emplace(partition, unloaded).first->second;
  if (replaces || (kept.fate != Fate::kLoad && unloaded.fate == Fate::kLoad)) kept = unloaded;
}

void LogTable::set_fate(const TopicPartition& unloaded, Fate fate) {
  const ExclusiveLock lock(mutex_);
  unloaded_.at(unloaded).fate = fate;
}

void LogTable::erase_unloaded(const TopicPartition& partition) {
  const ExclusiveLock lock(mutex_);
  unloaded_.erase(partition);
}

void LogTable::replace_unloaded(const Placed& placed) {
  const ExclusiveLock lock(mutex_);
  unloaded_.erase(placed.log->partition());
  logs_.emplace(placed.log->partition(), placed);
  ++placed.directory->partition_count;
}

}  // namespace barnabas::storage
