#include "broker/replication/replica_comparisons.h"

#include <algorithm>
#include <random>
#include <utility>

#include "common/logging.h"
#include "common/strings/text.h"

namespace barnabas::broker {
namespace {

const Logger comparisons_logger("kafka.server.ReplicaComparisons");

constexpr std::chrono::milliseconds kComparisonPause(1000);
constexpr std::int64_t kSearchForDueMs = 10'000;
constexpr std::int64_t kAfterFailedComparisonMs = 600'000;
constexpr int kMaxStalls = 10;
// The places in the arrays of a LogDifference.
constexpr std::size_t kFollowerSide = 0, kLeaderSide = 1;

std::string difference_text(const storage::LogDifference& difference, std::array<std::int32_t, 2> brokers) {
  std::string text;
  const auto add = [&text](std::string_view what, const storage::OffsetRange& range) {
    text += concat(text.empty() ? "" : ", and ", what, " between the offsets ", range.from, " and ",
                   range.to - 1);
  };
  for (const std::size_t side : {kFollowerSide, kLeaderSide})
    if (const auto& range = difference.lacks[side])
      add(concat("broker ", brokers[side], " lacks records of broker ", brokers[1 - side]), *range);
  for (const std::size_t side : {kFollowerSide, kLeaderSide}) {
    if (difference.lacks[side] && !difference.lost[side] && !difference.lacks[1 - side] &&
        !difference.conflict)
      text += concat(", or broker ", brokers[1 - side], " has missed their tombstone or abort marker");
    if (const auto& range = difference.lacks_marker[side])
      add(concat("broker ", brokers[side], " has missed the end of a transaction"), *range);
  }
  if (difference.conflict) add("they have different records", *difference.conflict);
  return text;
}

}  // namespace

ReplicaComparisons::ReplicaComparisons(ComparisonParts parts, network::IoThreads& threads,
                                       PeerListener listener)
    : parts_(std::move(parts)),
      peers_(threads, threads.shared_loop(0), parts_.metadata, std::move(listener), "check",
             parts_.broker_id) {}

void ReplicaComparisons::start() {
  if (parts_.check.bytes_per_second > 0) continue_with([] { return Next::kPause; });
}

void ReplicaComparisons::stop() {
  {
    const MutexLock lock(step_);
    stopped_ = true;
    run_.reset();
  }
  peers_.stop();
}

std::vector<ReplicaDifference> ReplicaComparisons::differences() const {
  std::vector<ReplicaDifference> all;
  const MutexLock lock(mutex_);
  for (const auto& [key, difference] : differences_) {
    const auto partition = parts_.partitions.find(key.first, key.second);
    if (partition && (*partition)->leadership().leader == difference.leader) all.push_back(difference);
  }
  return all;
}

// `work` runs with step_ locked, which the check of locks cannot follow through a function object.
void ReplicaComparisons::continue_with(std::move_only_function<Next()> work) {
  parts_.scheduler.run_blocking(work::kMaintenance, [this, work = std::move(work)]() mutable {
    const MutexLock lock(step_);
    if (stopped_) return;
    const auto go_on = [this] { continue_with([this]() NO_THREAD_SAFETY_ANALYSIS { return step(); }); };
    const Next next = work();
    if (next == Next::kStep) go_on();
    if (next == Next::kPause) parts_.scheduler.after(kComparisonPause, go_on);
  });
}

std::optional<ReplicaComparisons::Run> ReplicaComparisons::run_for(
    const std::shared_ptr<Partition>& partition) {
  const auto following = partition ? partition->following() : std::nullopt;
  if (!following || partition->log().damage() || !parts_.is_in_sync(*partition, parts_.broker_id))
    return std::nullopt;
  const auto image = parts_.metadata.get();
  const auto* leader = image->broker(following->leader);
  if (leader == nullptr) return std::nullopt;
  if (const auto known = unable_.find(following->leader);
      known != unable_.end() && known->second == leader->epoch)
    return std::nullopt;
  return Run{partition, *following, {following->leader, leader->epoch}};
}

// The order is random, so that a broker that restarts often still compares all its partitions.
void ReplicaComparisons::find_due() {
  const std::int64_t now_ms = parts_.clock.monotonic_ms();
  if (now_ms < search_ms_) return;
  search_ms_ = now_ms + std::clamp(parts_.check.interval_ms, kComparisonPause.count(), kSearchForDueMs);
  std::erase_if(histories_, [this](const auto& entry) {
    return !parts_.partitions.find(entry.first.topic, entry.first.partition);
  });
  for (const auto& partition : parts_.partitions.all()) {
    const auto run = run_for(partition);
    if (!run) continue;
    const History& history = histories_[partition->name()];
    if (history.replica.lock() != partition || history.leader != run->leader || now_ms >= history.due_ms)
      due_.push_back(partition);
  }
  std::ranges::shuffle(due_, std::minstd_rand(static_cast<std::uint32_t>(parts_.clock.wall_ms())));
}

ReplicaComparisons::Next ReplicaComparisons::step() {
  if (pace_.is_exceeded()) return Next::kPause;
  if (!run_ && due_.empty()) find_due();
  if (run_)
    if (const auto now = run_for(run_->partition); !now || now->following != run_->following) run_.reset();
  for (; !run_ && !due_.empty(); due_.pop_back())
    if (auto next = run_for(due_.back().lock())) run_.emplace(std::move(*next));
  if (!run_) return Next::kPause;
  const storage::Log& log = run_->partition->log();
  if (!run_->comparison) {
    const storage::OffsetRange committed{log.local_start_offset(), log.high_watermark()};
    if (committed.from >= committed.to) {
      const MutexLock lock(mutex_);
      differences_.erase({run_->partition->topic_id(), log.partition().partition});
      run_.reset();
      return Next::kStep;
    }
    run_->secret = system_random()->next();
    run_->comparison.emplace(committed, parts_.is_compacted(log));
  }
  storage::LogComparison& comparison = *run_->comparison;
  comparison.skip_to(log.local_start_offset(), log.high_watermark());
  if (comparison.is_done()) return finish();
  ComparisonQuestion question;
  question.from_offset = comparison.position();
  question.max_bytes =
      static_cast<std::int32_t>(std::min(parts_.check.bytes_per_second / 2, ComparisonParts::kMaxStepBytes));
  auto own = storage::LogExcerpt::read(log, question.from_offset,
                                       std::min(comparison.end(), log.high_watermark()), question.max_bytes);
  if (!own) return stall(own.error().to_string());
  if (own->to() <= question.from_offset) return stall("this replica is behind");
  pace_.record(own->bytes_read(), 0);
  question.to_offset = own->to();
  question.digest = static_cast<std::int64_t>(own->digest());
  ask(question, [this, own = std::move(*own)](const Response& response)
                    NO_THREAD_SAFETY_ANALYSIS { return take(own, response); });
  return Next::kAnswer;
}

void ReplicaComparisons::ask(ComparisonQuestion question, std::move_only_function<Next(Response)> then) {
  question.topic_id = run_->partition->topic_id();
  question.partition = run_->partition->name().partition;
  question.leader_epoch = run_->following.leader_epoch;
  question.replica_id = parts_.broker_id;
  question.secret = static_cast<std::int64_t>(run_->secret);
  protocol::DescribeClusterRequest request;
  request.ranges_to_compare.push_back(question);
  peers_.send<protocol::DescribeClusterResponse>(
      run_->following.leader, std::move(request), {.timeout = std::chrono::seconds(30)},
      [this, then = std::move(then)](Response response) mutable {
        continue_with([then = std::move(then), response = std::move(response)]() mutable {
          return then(std::move(response));
        });
      });
}

ReplicaComparisons::Next ReplicaComparisons::take(const storage::LogExcerpt& own, const Response& response) {
  using enum protocol::ErrorCode;
  if (!response) return stall(response.error().to_string());
  // Apache Kafka and older versions of Barnabas skip the question.
  const auto error = response->compared_ranges.empty()
                         ? kUnsupportedVersion
                         : protocol::error_from_wire(response->compared_ranges.front().error_code);
  if (error == kUnsupportedVersion) {
    unable_[run_->leader.first] = run_->leader.second;
    return Next::kStep;
  }
  if (error == kThrottlingQuotaExceeded) return Next::kPause;
  if (error != kNone) return stall(protocol::error_name(error));
  const ComparisonAnswer& answer = response->compared_ranges.front();
  const storage::Log& log = run_->partition->log();
  const std::int64_t high_watermark = std::max(answer.high_watermark, log.high_watermark());
  storage::LogComparison& comparison = *run_->comparison;
  if (!comparison.is_compacted() && (answer.is_compacted || parts_.is_compacted(log))) {
    run_->comparison.emplace(storage::OffsetRange{log.local_start_offset(), log.high_watermark()}, true);
    return Next::kStep;
  }
  if (answer.start_offset > comparison.position()) {
    comparison.skip_to(answer.start_offset, high_watermark);
    return Next::kStep;
  }
  const auto others = prints_of(answer, comparison.position());
  if (!others || answer.to_offset > own.to()) return stall("its answer is invalid");
  if (answer.to_offset <= comparison.position()) return stall("its high watermark is behind");
  const auto prints = answer.is_equal && !comparison.is_compacted() ? storage::RecordFingerprints{own.to()}
                                                                    : own.prints(run_->secret);
  if (!prints) {
    log.suspect(comparison.position());
    return stall(prints.error().to_string());
  }
  if (const std::size_t count = prints->records.size() + others->size(); count > 0) pace_.record(0, count);
  comparison.take(prints->records, answer.is_equal ? prints->records : *others,
                  std::min(prints->to, answer.to_offset), high_watermark);
  run_->stalls = 0;
  return Next::kStep;
}

ReplicaComparisons::Next ReplicaComparisons::stall(std::string_view why) {
  if (++run_->stalls < kMaxStalls) return Next::kPause;
  comparisons_logger.warn("Cannot compare ", run_->partition->name(), " with its leader, broker ",
                          run_->leader.first, ": ", why);
  end_run(std::min(parts_.check.interval_ms, kAfterFailedComparisonMs));
  return Next::kPause;
}

void ReplicaComparisons::end_run(std::int64_t due_in_ms) {
  const std::int64_t now_ms = parts_.clock.monotonic_ms();
  History& history = histories_[run_->partition->name()];
  history.replica = run_->partition;
  history.leader = run_->leader;
  history.due_ms = now_ms + std::min(due_in_ms, INT64_MAX - now_ms);
  run_.reset();
}

ReplicaComparisons::Next ReplicaComparisons::finish() {
  ++count_;
  Partition& partition = *run_->partition;
  const std::int32_t leader = run_->leader.first;
  const storage::LogDifference difference = run_->comparison->difference();
  const std::string cause = difference_text(difference, {parts_.broker_id, leader});
  {
    const MutexLock lock(mutex_);
    const std::pair key(partition.topic_id(), partition.name().partition);
    differences_.erase(key);
    if (!difference.is_empty()) differences_[key] = {partition.name(), leader, cause};
  }
  const std::int64_t now_ms = parts_.clock.monotonic_ms();
  History& history = histories_[partition.name()];
  const auto& [own_loss, leaders_loss] = difference.lost;
  const bool repairs = (own_loss || leaders_loss) && now_ms >= history.repair_ms[leader];
  if (!difference.is_empty())
    comparisons_logger.error("The replicas of ", partition.name(), " on the brokers ", parts_.broker_id,
                             " and ", leader, " differ: ", cause,
                             repairs ? ". The incomplete replica gets a repair"
                                     : ". Read both, and replace the wrong one by a reassignment");
  if (repairs) history.repair_ms[leader] = now_ms + std::min(parts_.check.interval_ms, INT64_MAX - now_ms);
  if (repairs && own_loss) parts_.mark_lost(partition, *own_loss, leader);
  if (repairs && leaders_loss) {
    ComparisonQuestion question;
    question.from_offset = leaders_loss->from;
    question.to_offset = leaders_loss->to;
    question.is_lost = true;
    // If this fails, the next comparison reports the difference again.
    ask(question, [](const Response&) { return Next::kStep; });
  }
  end_run(repairs ? 0 : parts_.check.interval_ms);
  return repairs && leaders_loss ? Next::kAnswer : Next::kStep;
}

}  // namespace barnabas::broker
