#include "broker/tiering/backup_shares.h"

#include <algorithm>

#include "broker/tiering/leader_tasks.h"
#include "common/resources/memory_shares.h"

namespace barnabas::broker {
namespace {

constexpr std::int64_t kLongestMergeMs = 86'400'000, kFewestMergedRounds = 16;
constexpr std::chrono::seconds kTicketQuestionTime(
    1);  // The last round of a stop must still write its point.

}  // namespace

std::size_t backup_threads() {
  return std::clamp<std::size_t>(shares::kUploads.size() >> 22, 1, 16);
}

BackupShares::BackupShares(TieringParts& parts, std::string root, Rounds rounds)
    : parts_(parts), root_(std::move(root)), rounds_(std::move(rounds)) {
  report_.writer.token = static_cast<std::uint32_t>(parts.shared.environment.random.next());
}

void BackupShares::follow(const storage::KeeperNote& note) {
  const auto member = note.members.find(parts_.shared.identity.node_id);
  storage::Writer writer{0, report_.writer.token};
  if (member != note.members.end() && member->second.writer.token == writer.token)
    writer = member->second.writer;
  if (writer != report_.writer) {
    // The note is missing or outdated. A later one may have the present name again, and its packs would then
    // replace those of kept points. So the broker asks for a new name.
    if (writer.joined_ms <= report_.writer.joined_ms)
      writer = {0, static_cast<std::uint32_t>(parts_.shared.environment.random.next())};
    shares_.clear();
    writer_.reset();
    if (writer.joined_ms != 0) writer_.emplace(parts_.store, root_, writer);
    report_.writer = writer;
    has_changed_ = true;
  }
  if (std::exchange(report_.term, note.term) == note.term) return;
  has_changed_ = true;
  for (auto& [id, share] : shares_) {
    share.ticket = 0;
    share.awaited.reset();
  }
}

// True if there are new ones.
bool BackupShares::add_shares(const storage::KeeperNote& note, const storage::Point* draft,
                              const BackupChoice& choice) {
  using Kind = BackupChoice::Kind;
  const std::size_t before = shares_.size();
  storage::StoreResult<storage::Point> newest;
  const auto image = parts_.shared.metadata.get();
  for (const auto& partition : parts_.partitions.all()) {
    const PartitionById id{partition->topic_id(), partition->name().partition};
    if (shares_.contains(id)) continue;
    // A partition opens before its metadata shows. The keeper would pass over it, and get no further report.
    if (const auto topic = image->topic(id.first); !topic || topic->partition(id.second) == nullptr) continue;
    const std::int32_t epoch = partition->leader_epoch();
    const Kind kind = choice.kind_of(partition->name().topic);
    if ((kind != Kind::kRecords && kind != Kind::kCommits) ||
        partition->check_leader(epoch) != protocol::ErrorCode::kNone)
      continue;
    if (kind == Kind::kRecords && draft == nullptr) {
      if (note.point) newest = storage::load_point(parts_.store, root_, *note.point);
      if (!newest) {
        rounds_.on_failure(newest.error());
        break;
      }
      draft = &*newest;
    }
    Share& share = shares_.try_emplace(id, partition, epoch, partition->log().log_end_offset()).first->second;
    if (kind == Kind::kCommits)
      share.commits.emplace();
    else
      share.records.emplace(partition->log(), parts_.shared.identity.node_id, epoch,
                            draft->logs.contains(id) ? std::optional(draft->logs.at(id)) : std::nullopt);
  }
  return shares_.size() != before;
}

// True for news. A failure counts, so that the keeper notices a partition that does not answer.
bool BackupShares::look_at(Share& share, const controller::MetadataImage& image, const BackupChoice& choice) {
  const storage::Log& log = share.partition->log();
  // Records with acks=1 are acknowledged above the high watermark.
  const std::int64_t end = log.log_end_offset();
  storage::StoreResult<bool> has_news =
      storage::unavailable(concat(log.partition(), " waits for its followers"));
  if (share.records)
    has_news = share.records->look(log.config()->is_tiered ? parts_.segments.log_of(remote_name(log)).get()
                                                           : nullptr);
  else if (log.high_watermark() >= share.first_end)
    has_news = share.commits->read(log, image, choice, [&] { return parts_.is_running && share.is_led(); });
  share.end = has_news ? std::optional(end) : std::nullopt;
  if (!has_news) rounds_.on_failure(has_news.error());
  return has_news.value_or(true);
}

void BackupShares::look(const storage::KeeperNote& note, const storage::Point* draft) {
  follow(note);
  if (writer_) {
    const auto image = parts_.shared.metadata.get();
    const BackupChoice choice(*image, *parts_.shared.configs.layers(),
                              note.has_records && parts_.has_backup());
    std::erase_if(shares_, [&choice](const auto& entry) {
      return !entry.second.is_led() ||
             choice.kind_of(entry.second.partition->name().topic) !=
                 (entry.second.records ? BackupChoice::Kind::kRecords : BackupChoice::Kind::kCommits);
    });
    bool has_news = add_shares(note, draft, choice) || report_.news == 0;
    for (const bool are_records : {false, true})
      for (auto& [id, share] : shares_)
        if (share.records.has_value() == are_records) has_news |= look_at(share, *image, choice);
    report_.news += has_news ? 1 : 0;
    has_changed_ |= has_news;
    const bool is_still = std::ranges::none_of(
        shares_, [](const auto& entry) { return entry.second.records && entry.second.records->has_grown(); });
    const std::int64_t included = note.members.at(parts_.shared.identity.node_id).included;
    for (auto& [id, share] : shares_)
      if (share.records) share.records->count_news(report_.news, is_still, included);
  }
  update_report();
}

storage::PackWriter::Work BackupShares::work() {
  const auto pack_bytes =
      std::clamp<std::size_t>(shares::kUploads.size() / backup_threads() / 4, 1 << 20, 8 << 20);
  storage::PackWriter::Work work{
      {},
      {static_cast<std::int64_t>(pack_bytes),
       std::max(std::min(parts_.history_ms, kLongestMergeMs), kFewestMergedRounds * rounds_.period_ms),
       parts_.history_ms},
      backup_threads(),
      [this](const storage::LogBackup& one) {
        return parts_.is_running &&
               shares_.at({one.log().topic_id(), one.log().partition().partition}).is_led();
      },
      rounds_.has_time,
      rounds_.on_failure};
  for (auto& [id, share] : shares_)
    if (share.records && share.end) work.logs.push_back(&*share.records);
  return work;
}

void BackupShares::Share::answer(std::int64_t current) {
  if (!end) return;
  if (!records || records->stable_end() >= *end) awaited = {current, INT64_MIN};
  if (awaited && (!records || records->stable_end() >= awaited->second))
    ticket = std::exchange(awaited, std::nullopt)->first;
  if (!awaited && ticket < current) awaited = {current, *end};
}

// A leader that was replaced without its knowledge lacks records, which the commits of the ticket may follow.
storage::StoreResult<void> BackupShares::learn_of_successors(std::int64_t ticket) {
  const auto may_be_replaced = [ticket](const Share& share) {
    return share.records && share.ticket < ticket && share.partition->leadership().replica_count > 1;
  };
  if (std::ranges::none_of(shares_, [&](const auto& entry) { return may_be_replaced(entry.second); }))
    return {};
  return await_newest_image(parts_, kTicketQuestionTime);
}

bool BackupShares::upload(std::int64_t ticket) {
  if (!writer_) return false;
  const storage::PackWriter::Work all = work();
  writer_->upload_news(all);
  const auto is_informed = learn_of_successors(ticket);
  if (!is_informed) rounds_.on_failure(is_informed.error());
  for (auto& [id, share] : shares_)
    if (is_informed && share.is_led()) share.answer(ticket);
  update_report();
  return !rounds_.has_time() && std::ranges::any_of(all.logs, &storage::LogBackup::has_news);
}

void BackupShares::rewrite() {
  if (writer_) writer_->rewrite(work());
}

void BackupShares::update_report() {
  std::map<PartitionById, storage::Report::Share> now;
  for (const auto& [id, share] : shares_)
    now[id] = {share.epoch, share.ticket, share.records ? share.records->state() : std::nullopt,
               share.commits ? share.commits->commits() : std::nullopt};
  if (!std::exchange(has_changed_, false) && now == report_.shares) return;
  report_.shares = std::move(now);
  ++report_.number;
  report_.metadata_offset = parts_.shared.metadata.get()->offset();
  report_.next_series = writer_ ? writer_->next_series() : 0;
}

}  // namespace barnabas::broker
