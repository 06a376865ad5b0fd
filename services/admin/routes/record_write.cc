#include "services/admin/routes/record_write.h"

#include "common/clock.h"
#include "common/hashing/xxhash.h"
#include "services/admin/cluster/topics.h"
#include "services/admin/cluster/write_once.h"
#include "services/admin/routes/key_hash.h"

namespace barnabas::services {
namespace {

constexpr std::size_t kRefusalsShown = 20;
// The id must fit into the head of a request. Without the progress, only the brokers drop what is repeated.
constexpr std::size_t kMaxPartitionsInId = 500;
// By default, brokers forget a producer one day after the timestamp of its last record.
constexpr std::int64_t kRememberedMs = std::int64_t{23} * 3'600'000;

Topic destination_topic(Job& job, const Destination& to) {
  job.require(Operation::kWrite, ResourceType::kTopic, to.topic);
  std::vector<Topic> found = job.call(cluster::find_topics, std::vector{to.topic});
  if (found.empty())
    job.not_found(concat("The topic ", to.topic, " does not exist. Create it first."));
  else if (job.service.protects(found.front()) && !to.allows_protected)
    job.refuse(concat("The topic ", to.topic, " is protected. Writing to it needs allow_protected."));
  return job.failed() ? Topic() : std::move(found.front());
}

std::optional<cluster::WriteId> write_id_in(Job& job) {
  const auto text = job.request.query_value(kWriteId.name);
  auto id = text ? cluster::WriteId::parse(*text) : std::nullopt;
  if (text && !id) job.bad_request("'write_id' must be that of a response.");
  return id;
}

}  // namespace

RecordWrite::RecordWrite(Job& job, Destination destination, std::function<std::string(std::size_t)> place_of)
    : to(std::move(destination)),
      job_(job),
      place_of_(std::move(place_of)),
      topic_(destination_topic(job, to)),
      limits_(job, to.topic),
      skips_refused_(job.flag(kSkipRefused.name)),
      id_(write_id_in(job)) {
  if (to.is_dry_run && !limits_.are_known())
    warnings.insert(concat("The settings of ", to.topic, " cannot be read, so it may still refuse records."));
}

void RecordWrite::add(std::size_t index, NewRecord record) {
  if (std::string reason = limits_.refusal_of(record); !reason.empty())
    return refuse(index, std::move(reason));
  if (record.partition >= partitions())
    return refuse(index, concat("The record is from partition ", *record.partition, ", which the topic ",
                                to.topic, " lacks. Add partitions, or let the keys choose them."));
  record.topic = to.topic;
  records_.push_back(std::move(record));
  indexes_.push_back(index);
}

void RecordWrite::refuse(std::size_t index, std::string reason) {
  refused_[index] = std::move(reason);
}

std::string RecordWrite::refusal_text(std::size_t index) const {
  const std::string place = place_of_(index);
  return concat(place, place.empty() ? "" : ": ", refused_.at(index));
}

void RecordWrite::check() {
  if (job_.failed()) return;
  const bool is_previewed = id_.has_value();  // Then a new refusal is a conflict with the preview.
  if (!is_previewed) require_no_refusal();
  const NewRecord* oldest = nullptr;
  for (const NewRecord& record : records_) {
    if (record.timestamp_ms >= 0 && (oldest == nullptr || record.timestamp_ms < oldest->timestamp_ms))
      oldest = &record;
    if (record.key && !record.partition && !to.key_hash)
      to.key_hash = key_hash_of_topic(job_, to.topic, to.key_hash_if_empty);
  }
  const std::int64_t age_ms = oldest != nullptr ? SystemClock().wall_ms() - *oldest->timestamp_ms : 0;
  if (!job_.failed() && oldest != nullptr && !to.allows_expired)
    limits_.require_retention(
        age_ms, [&] { return place_of_(indexes_[static_cast<std::size_t>(oldest - records_.data())]); });
  if (!job_.failed()) choose_id(digest());
  is_repeatable_ = id_ && id_->producer.id >= 0 && age_ms < kRememberedMs;
  if (is_previewed) require_no_refusal();
}

void RecordWrite::require_no_refusal() {
  if (refused_.empty() || skips_refused_) return;
  const std::size_t first = refused_.begin()->first;
  job_.bad_request(concat(
      refusal_text(first),
      place_of_(first).empty() ? "" : " To leave out such records, use --skip-refused or skip_refused."));
}

// Of all that decides which record gets which partition and sequence.
std::uint64_t RecordWrite::digest() const {
  std::uint64_t sum = xxh3_64(as_bytes(concat(topic_.name, ' ', topic_.id, ' ', partitions())));
  const auto mix = [&sum](std::uint64_t number) { sum = (sum ^ number) * 0x9e3779b97f4a7c15 + (sum >> 32); };
  const auto mix_bytes = [&mix](const std::optional<Buffer>& bytes) { mix(bytes ? xxh3_64(*bytes) : 0); };
  for (const NewRecord& record : records_) {
    const int hash = record.key && to.key_hash ? static_cast<int>(*to.key_hash) : -1;
    mix(static_cast<std::uint64_t>(record.partition.value_or(-2 - hash)));
    mix(static_cast<std::uint64_t>(record.timestamp_ms.value_or(INT64_MIN)));
    mix_bytes(record.key);
    mix_bytes(record.value);
    for (const auto& [name, value] : record.headers) {
      mix(xxh3_64(as_bytes(name)));
      mix_bytes(value);
    }
  }
  return sum;
}

void RecordWrite::choose_id(std::uint64_t digest) {
  const auto count = static_cast<std::int32_t>(records_.size() + refused_.size());
  if (id_) {
    if (id_->count != count || id_->digest != digest)
      job_.conflict(concat("The records or the topic ", to.topic, " have changed since the preview."));
    return;
  }
  id_ = {job_.call(cluster::producer_for_write, topic_), count, digest};
  for (const Partition& partition : topic_.partitions)
    if (partition.leader < 0 && id_->avoided.size() < kMaxPartitionsInId)
      id_->avoided.insert(partition.index);
}

// Records without a key take turns. The first turn differs between writes, but not between attempts.
void RecordWrite::choose_partitions() {
  std::vector<std::int32_t> usable;
  for (const Partition& partition : topic_.partitions)
    if (!id_->avoided.contains(partition.index)) usable.push_back(partition.index);
  if (usable.empty()) usable.push_back(0);
  auto turn = static_cast<std::uint64_t>(id_->producer.id);
  const std::int64_t now_ms = SystemClock().wall_ms();
  for (NewRecord& record : records_) {
    if (!record.timestamp_ms) record.timestamp_ms = now_ms;
    if (record.partition) continue;
    record.partition = record.key ? client::hashed_partition(*to.key_hash, as_text(*record.key), partitions())
                                  : usable[turn++ % usable.size()];
  }
}

Json RecordWrite::with_common_fields(Json fields, std::int64_t count) const {
  fields["dry_run"] = to.is_dry_run;
  fields["records_count"] = count;
  fields["write_id"] = id_->to_string();
  fields["is_repeatable"] = is_repeatable_;
  fields["refused_count"] = refused_.size();
  Json& shown = fields["refused"] = Json::array();
  for (auto one = refused_.begin(); one != refused_.end() && shown.size() < kRefusalsShown; ++one)
    shown.push_back(refusal_text(one->first));
  fields["key_hash"] = to.key_hash ? Json(client::key_hash_name(*to.key_hash)) : Json();
  fields["warnings"] = warnings;
  return fields;
}

Json RecordWrite::write(Json fields) {
  if (job_.failed()) return {};
  if (to.is_dry_run) return with_common_fields(std::move(fields), std::ssize(records_));
  job_.begin_change();
  choose_partitions();
  cluster::WriteOutcome done =
      cluster::write_once(job_.requester, topic_, records_, *id_, job_.service.producing, skips_refused_);
  last_ = done.last;
  for (const auto& [at, error] : done.refused) refuse(indexes_[at], error.message);
  if (done.unfinished.empty()) return with_common_fields(std::move(fields), done.written);
  const bool is_refusal = !done.error && !done.refused.empty();
  ClusterError error =
      is_refusal ? done.refused.begin()->second
                 : done.error.value_or(cluster::cluster_error(ErrorCode::kOutOfOrderSequenceNumber));
  if (is_refusal) error.message = refusal_text(indexes_[done.refused.begin()->first]);
  if (error.kind == ClusterError::Kind::kUnknownTopicOrPartition) error.kind = ClusterError::Kind::kNotFound;
  // The brokers drop what such an id repeats, so the next attempt counts it again.
  const bool keeps_progress = done.unfinished.size() <= kMaxPartitionsInId;
  if (keeps_progress) id_->unfinished = std::move(done.unfinished);
  Response response = response_of(error);
  Json answer = json::parse_or_null(response.body);
  answer.update(with_common_fields(std::move(fields), keeps_progress ? done.written : 0));
  answer["is_exact"] = done.is_exact && keeps_progress;
  answer["is_repeatable"] = answer["is_exact"] == true || is_repeatable_;
  answer["is_refusal"] = is_refusal;
  response.body = to_text(answer);
  return job_.answer(std::move(response));
}

}  // namespace barnabas::services
