// Joins the reports of all brokers into points. README.md explains the order of its steps.
#pragma once

#include <deque>
#include <memory>

#include "common/clock.h"
#include "storage/backup/reports.h"

namespace barnabas::storage {

// What the backup needs of the cluster's metadata.
struct BackupScope {
  std::int64_t metadata_offset = 0;
  std::set<std::int32_t> brokers;
  Buffer definitions;
  std::map<Uuid, std::string> topics;
  std::map<PartitionById, std::int32_t> shares;  // the partitions with records or commits, and their epochs
};

// The most time for which the collector rests.
inline constexpr std::int64_t kLongestCollectionPauseMs = 86'400'000;

// For one leader epoch of the partition that names the keeper. One thread at a time, which may block. The
// references outlive the object.
class Keeper {
 public:
  struct Settings {
    std::int64_t interval_ms = 0, history_ms = 0;
    std::int64_t overdue_ms = 0;
  };

  Keeper(ObjectStore& store, std::string root, const Clock& clock, std::int32_t leader_epoch,
         Settings settings)
      : store_(store), root_(std::move(root)), clock_(clock), settings_(settings), name_{{0, leader_epoch}} {}

  // Continues the newest point, unless it does so already. `confirm` fails if the cluster has a later keeper.
  StoreResult<void> open(FunctionRef<StoreResult<void>()> confirm);
  void define(std::shared_ptr<const BackupScope> scope);
  void take(std::int32_t broker, const Report& report);
  // Gives out a new ticket if a report has had news. No log that answers it was looked at before `since_ms`.
  void cut(std::int64_t since_ms);
  // For a leader whose report a full store may have refused.
  void raise_start(const PartitionById& id, std::int64_t start);
  // Writes a point if anything has changed.
  StoreResult<void> save();
  // Forgets the topics that have left the history. Lets the leaders upload the runs again whose packs the
  // listing lacks.
  void review(const BackupListing& listing, std::int64_t kept_from_ms);

  // After a long rest, or with a clock that has jumped ahead, the whole history would expire at once. So
  // nothing expires until the operator has had time to notice.
  bool trusts_clock();

  // It has what the last successful save() has stored, and the ticket and the members of the draft.
  KeeperNote note() const;
  const Point& draft() const { return draft_; }
  // Since when the draft differs from the newest point, by the wall clock.
  std::optional<std::int64_t> unsaved_since_ms() const { return unsaved_since_ms_; }

 private:
  struct Answer {
    std::int32_t leader_epoch = -1;
    std::int64_t ticket = 0;
    std::shared_ptr<const Buffer> commits = {};
  };
  // Commits that enter the points when all partitions have answered the ticket.
  struct Cut {
    std::int64_t ticket = 0, taken_ms = 0;
    std::shared_ptr<const BackupScope> scope;
    std::map<std::int32_t, std::int64_t> news;
    std::map<PartitionById, std::shared_ptr<const Buffer>> commits = {};
  };

  void enrol(std::int32_t broker, std::uint32_t token);
  bool is_newer(const PartitionById& id, std::int32_t leader_epoch, std::int32_t known) const;
  std::optional<PartitionById> awaited_by(const Cut& cut) const;
  void complete(const Cut& cut);
  void mark_late();
  void touch();
  void watch_clock();
  void distrust_clock(std::int64_t age_ms);

  ObjectStore& store_;
  const std::string root_;
  const Clock& clock_;
  const Settings settings_;
  PointName name_;  // of the last attempt
  bool has_term_ = false, is_open_ = false;
  std::optional<PointName> saved_;
  Point draft_;
  std::optional<std::int64_t> unsaved_since_ms_;
  std::shared_ptr<const BackupScope> scope_;
  std::map<PartitionById, Answer> answers_;
  std::map<std::int32_t, std::int64_t> news_, included_, saved_included_;  // by broker
  std::set<std::int32_t> heard_;                                           // since open()
  bool has_news_ = false;
  std::deque<Cut> cuts_;  // that are not complete, the oldest first
  std::int64_t clock_lead_ms_ = clock_.wall_ms() - clock_.monotonic_ms();
  std::int64_t trusted_from_ms_ = INT64_MIN;  // by the monotonic clock
  std::int64_t ticket_ = 0, overdue_ticket_ = 0;
  std::deque<std::pair<std::int64_t, std::int64_t>> young_tickets_;  // with their monotonic times
};

}  // namespace barnabas::storage
