#include "node/simulation/ledger.h"

#include <ranges>

#include "client/consumer/fetched_records.h"
#include "common/hashing/crc32c.h"
#include "node/simulation/report.h"

namespace barnabas::node::simulation {
namespace {

Transaction::Outcome outcome_of(const Sent& record) {
  return record.transaction != nullptr ? record.transaction->outcome : Transaction::Outcome::kCommitted;
}

}  // namespace

void Ledger::refute(const char* invariant, int node, const std::string& text) const {
  violate(invariant, concat(name_, " on node ", node, " ", text));
}

std::int64_t Ledger::deletable() const {
  if (cleanup_ != Cleanup::kExpiry) return deletion_asked_;
  std::int64_t first_young = INT64_MAX;
  if (times_reached("jump_clock") > 0) return first_young;
  for (const auto& [offset, record] : std::views::reverse(placed_)) {
    if (record->made_at + kRetention <= scheduler().now()) break;
    first_young = offset;
  }
  return first_young;
}

std::int64_t Ledger::placed_end(Time before) const {
  for (const auto& [offset, record] : std::views::reverse(placed_))
    if (record->offset == offset && record->placed_at < before) return offset + 1;
  return 0;
}

std::int64_t Ledger::first_sent_after(Time time) const {
  for (const auto& [offset, record] : placed_)
    if (record->made_at > time) return offset;
  return INT64_MAX;
}

Sent& Ledger::add(Sent record) {
  record.made_at = scheduler().now();
  record.number = sent_.size();
  return sent_[record.name] = record;
}

void Ledger::place(Sent& record, std::int64_t offset, int node) {
  if (record.offset == offset) return;
  const std::string text = concat("has ", record.name, " at offset ", offset);
  if (const Sent* first = placed_.emplace(offset, &record).first->second; first != &record)
    refute("offsets_keep_their_content", node, concat(text, ", which had ", first->name));
  // A replica cannot recognize the retry of a batch that is deleted.
  if (record.offset >= 0 && std::min(offset, record.offset) >= deletable() && !record.may_be_forgotten())
    refute("once_and_in_order", node, concat(text, ", and it was at ", record.offset));
  record.offset = std::max(record.offset, offset);
  record.placed_at = scheduler().now();
  record.placed_by = node;
  auto& stream = streams_[record.stream];
  const auto own = stream.insert_or_assign(record.number, record.offset).first;
  const bool may_be_forgotten =
      record.may_be_forgotten() ||
      (own != stream.begin() && placed_.at(std::prev(own)->second)->may_be_forgotten());
  const auto check_order = [&](std::int64_t earlier, std::int64_t later) {
    if (later < earlier && later >= deletable() && !may_be_forgotten)
      refute("once_and_in_order", node, concat(text, ", but ", earlier, " was sent before ", later));
  };
  if (own != stream.begin()) check_order(std::prev(own)->second, own->second);
  if (std::next(own) != stream.end()) check_order(own->second, std::next(own)->second);
}

void Ledger::see(const client::ReceivedRecord& record, int node) {
  const ByteView key = record.record->key.value_or(ByteView()),
                 value = record.record->value.value_or(ByteView());
  const std::uint32_t checksum = crc32c(value, crc32c(key, static_cast<std::uint32_t>(record.leader_epoch)));
  if (checksums_.emplace(record.offset, checksum).first->second != checksum)
    refute("offsets_keep_their_content", node, concat("has another record at offset ", record.offset));
  if (name_.starts_with("__") || name_.starts_with("dlq.")) return;  // The brokers write these.
  auto found = sent_.end();
  record.record->headers.for_each([&](const records::HeaderView& header) { found = sent_.find(header.key); });
  if (found == sent_.end() || found->second.key != as_text(key) || found->second.value != as_text(value))
    refute("only_sent_is_stored", node, concat("has a foreign record at offset ", record.offset));
  Sent& sent = found->second;
  if (outcome_of(sent) == Transaction::Outcome::kAborted)
    refute("aborted_is_hidden", node, concat("shows ", sent.name, " at offset ", record.offset));
  if (sent.transaction != nullptr) sent.transaction->outcome = Transaction::Outcome::kCommitted;
  place(sent, record.offset, node);
}

std::int64_t Ledger::read(const Fetched& fetched, std::int64_t offset, int node, LastValues* last_values) {
  if (fetched.log_start_offset > deletable() && !may_be_deleted_)
    refute("only_requested_is_deleted", node, concat("starts at offset ", fetched.log_start_offset));
  if (!fetched.records || fetched.records->empty()) return offset;
  client::ReadOptions options{.aborted =
                                  fetched.aborted_transactions.value_or(client::AbortedTransactions())};
  std::set<std::pair<std::int64_t, std::int64_t>> listed;
  for (const auto& one : options.aborted)
    if (!listed.emplace(one.producer_id, one.first_offset).second)
      refute("aborted_is_listed_once", node, concat("lists offset ", one.first_offset, " twice"));
  client::Position position{offset};
  const auto skip_to = [&](std::int64_t next) {
    if (next - offset > 1'000'000) refute("acknowledged_is_kept", node, concat("jumps to offset ", next));
    for (; offset < next; ++offset) skipped_.try_emplace(offset, node, scheduler().now() / 1ms);
  };
  const auto take = [&](const client::ReceivedRecord& record) {
    skip_to(record.offset);
    ++offset;
    see(record, node);
    if (last_values == nullptr || !record.record->key) return true;
    const std::string key(as_text(*record.record->key));
    (*last_values)[key] = record.offset;
    if (cleanup_ == Cleanup::kCompaction && !record.record->value) last_values->erase(key);
    return true;
  };
  // A damaged batch stops the reader until the repair.
  if (!client::read_fetched({}, fetched.records->contiguous(), std::move(options), position, take) &&
      !damaged_.contains(node))
    refute("no_false_damage", node, concat("serves a damaged batch at offset ", position.offset));
  skip_to(position.offset);
  return offset;
}

bool Ledger::is_passed_over(const Sent& record) const {
  const auto stream = streams_.find(record.stream);
  return record.offset < 0 && stream != streams_.end() && stream->second.rbegin()->first > record.number;
}

const Sent* Ledger::successor_of(const LastValues& values) const {
  for (const auto& [offset, record] : placed_)
    if (const auto shown = values.find(record->key); shown != values.end() && shown->second < offset &&
                                                     outcome_of(*record) == Transaction::Outcome::kCommitted)
      return record;
  return nullptr;
}

bool Ledger::may_have_expired(const Sent& record, Time time) const {
  return cleanup_ == Cleanup::kCompaction && record.value.empty() &&
         record.made_at + tombstone_time_ <= time + most_clock_error();
}

void Ledger::check_skipped(bool is_complete) const {
  std::map<std::string_view, std::int64_t> newest;  // the highest offset that may replace a key's value
  if (cleanup_ == Cleanup::kCompaction)
    for (const auto& [name, record] : sent_) {
      if (outcome_of(record) == Transaction::Outcome::kAborted) continue;
      std::int64_t& offset = newest[record.key];
      const bool may_be_unseen = !is_complete || may_have_expired(record, scheduler().now());
      offset = std::max(offset, record.offset < 0 && may_be_unseen ? INT64_MAX : record.offset);
    }
  for (const auto& [offset, reader] : skipped_) {
    const auto found = placed_.find(offset);
    if (found == placed_.end() || offset < deletion_asked_) continue;
    const Sent& record = *found->second;
    if (outcome_of(record) != Transaction::Outcome::kCommitted || newest[record.key] > offset) continue;
    if (may_have_expired(record, reader.second * 1ms)) {
      reach("expired_tombstones");
      continue;
    }
    refute(record.transaction != nullptr ? "transactions_are_whole" : "acknowledged_is_kept", reader.first,
           concat("has skipped ", record.name, " at offset ", offset, " after ", reader.second, " ms"));
  }
}

}  // namespace barnabas::node::simulation
