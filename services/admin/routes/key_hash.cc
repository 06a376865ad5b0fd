#include "services/admin/routes/key_hash.h"

#include "services/admin/cluster/records.h"
#include "services/admin/cluster/topics.h"
#include "services/admin/row.h"

namespace barnabas::services {
namespace {

struct SampledKeyHash : client::FoundKeyHash {
  bool has_offline = false;  // partitions, whose keys are missing
};

// One item for each read; an empty item stands for all partitions.
std::vector<std::optional<std::int32_t>> partitions_to_sample(const Topic& topic, bool has_offline) {
  constexpr std::size_t kMaxMerged = 100, kMaxSingle = 10;
  std::vector<std::optional<std::int32_t>> chosen;
  if (has_offline || topic.partitions.size() > kMaxMerged)
    for (const Partition& one : topic.partitions)
      if (one.leader >= 0 && chosen.size() < kMaxSingle) chosen.emplace_back(one.index);
  if (chosen.empty()) chosen.emplace_back();
  return chosen;
}

Outcome<SampledKeyHash> sample_key_hash(Job& job, const std::string& topic) {
  constexpr std::int32_t kSampledRecords = 500;
  const auto topics = cluster::find_topics(job.requester, {topic});
  if (!topics) return unexpected(topics.error());
  if (topics->empty()) return cluster::refuse(ErrorCode::kUnknownTopicOrPartition);
  const auto partitions = static_cast<std::int32_t>(topics->front().partitions.size());
  if (partitions < 2) return SampledKeyHash();
  if (!job.rights.allows(Operation::kRead, ResourceType::kTopic, topic, Audit::kAllowed))
    return cluster::refuse(ErrorCode::kTopicAuthorizationFailed);
  const bool has_offline = cluster::first_offline(*topics).has_value();
  const auto chosen = partitions_to_sample(topics->front(), has_offline);
  const std::int32_t count = kSampledRecords / static_cast<std::int32_t>(chosen.size());
  RecordQuery query{.topic = topic, .start = FromTail{count}, .limit = count, .max_bytes = 1 << 20};
  query.decode = [](Record& record) {
    record.value.reset();  // so that it does not count for max_bytes
    return true;
  };
  client::KeySamples samples;
  for (const auto& partition : chosen) {
    query.partition = partition;
    const auto page = cluster::read_records(job.requester, query);
    if (!page) return unexpected(page.error());
    for (const Record& record : page->records)
      if (record.key) samples.emplace(std::string(as_text(*record.key)), record.partition);
  }
  return SampledKeyHash{client::detect_key_hash(samples, partitions), has_offline};
}

Json get_key_hash(Job& job) {
  const SampledKeyHash found = job.take(sample_key_hash(job, job.parameter("topic_name")));
  Json matches = Json::object();
  for (std::size_t at = 0; at < found.matches.size(); ++at)
    matches[std::string(client::kKeyHashNames[at])] = found.matches[at];
  return {{"kind", "BarnabasKeyHash"},
          {"topic_name", job.parameter("topic_name")},
          {"key_hash", found.hash ? Json(client::key_hash_name(*found.hash)) : Json()},
          {"keys_count", found.keys},
          {"matches", std::move(matches)}};
}

}  // namespace

std::optional<client::KeyHash> named_key_hash(Job& job, std::string_view name) {
  const auto hash = client::parse_key_hash(name);
  if (!hash && name != "auto")
    job.bad_request("The hash of keys must be auto, murmur2, crc32, fnv1a or fnv1a_reference.");
  return hash;
}

client::KeyHash key_hash_of_topic(Job& job, const std::string& topic, client::KeyHash without_keys) {
  if (job.failed()) return {};
  auto found = sample_key_hash(job, topic);
  if (found && found->has_offline && !found->hash) found = cluster::refuse(ErrorCode::kLeaderNotAvailable);
  if (found && found->keys == 0) return without_keys;
  if (found && found->usable()) return *found->usable();
  ClusterError error =
      found ? ClusterError(ClusterError::Kind::kBadRequest, "Its latest keys are too few, or fit no hash.")
            : std::move(found.error());
  error.message = concat("The hash of the keys in ", topic, " is not known. ", error.message,
                         " Name it with --key-hash or key_hash; Java's is murmur2.");
  job.fail(std::move(error));
  return {};
}

Rows key_hash_rows() {
  return {Row("GET", "/barnabas/v1/topics/{topic_name}/records/key-hash", "getKeyHash",
              "The hash by which the latest keys of a topic were placed.", kReadTopic, get_key_hash,
              "KeyHashData", "", {}, {.timeout = kRecordsTimeout})};
}

}  // namespace barnabas::services
