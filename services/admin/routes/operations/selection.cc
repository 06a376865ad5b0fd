#include "services/admin/routes/operations/selection.h"

#include "common/strings/text.h"
#include "services/admin/cluster/cluster.h"

namespace barnabas::services::operations {

std::vector<std::int32_t> ids_in(JsonFields& fields, std::string_view name) {
  std::vector<std::int32_t> ids;
  const Json* list = fields.array(name);
  if (list == nullptr) return ids;
  if (list->empty()) fields.fail(concat("'", name, "' must not be empty."));
  for (const Json& item : *list) {
    const auto id = integer_of(item, 0, INT32_MAX);
    if (!id) fields.fail(concat("'", name, "' must have integers from 0 to ", INT32_MAX, "."));
    ids.push_back(static_cast<std::int32_t>(id.value_or(0)));
  }
  return ids;
}

Selection selection_in_body(Job& job) {
  Selection selection;
  const Json* topics = job.body.array("topics");
  if (topics == nullptr) return selection;
  if (topics->empty()) job.refuse("'topics' must not be empty.");
  for (const Json& topic : *topics) {
    JsonFields fields(topic);
    const std::string name = fields.required_text("topic_name");
    const std::vector<std::int32_t> numbers = ids_in(fields, "partitions");
    if (!fields.error().empty()) job.refuse(fields.error());
    if (!selection.try_emplace(name, numbers.begin(), numbers.end()).second)
      job.refuse(concat("Topic ", name, " is given more than once."));
  }
  return selection;
}

Selection selection_in_path(Job& job) {
  std::set<std::int32_t> numbers;
  for (const std::string& text : job.request.query_values("partition")) {
    const std::int32_t number = parse_number<std::int32_t>(text).value_or(-1);
    if (number < 0) job.refuse("'partition' must be the number of a partition.");
    numbers.insert(number);
  }
  return {{job.request.parameter("topic_name"), std::move(numbers)}};
}

std::vector<Topic> visible_topics(Job& job, cluster::Reassignments reassignments) {
  std::vector<Topic> topics = job.call(cluster::describe_topics, std::nullopt, reassignments);
  std::erase_if(topics, [&](const Topic& topic) { return !job.sees(ResourceType::kTopic, topic.name); });
  return topics;
}

Partitions find_partitions(Job& job, const Selection& selection, cluster::Reassignments reassignments) {
  std::optional<std::vector<std::string>> names;
  if (!selection.empty()) names.emplace();
  for (const auto& [name, numbers] : selection) names->push_back(name);
  Partitions found;
  for (Topic& topic : job.call(cluster::describe_topics, names, reassignments)) {
    const auto wanted = selection.find(topic.name);
    const bool all = wanted == selection.end() || wanted->second.empty();
    for (Partition& partition : topic.partitions) {
      const TopicPartition name{topic.name, partition.index};
      if (all || wanted->second.contains(name.partition)) found.emplace(name, std::move(partition));
    }
  }
  for (const auto& [name, numbers] : selection) {
    if (numbers.empty() && !found.contains({name, 0})) job.not_found(concat("Topic ", name, " not found."));
    for (const std::int32_t number : numbers)
      if (!found.contains({name, number}))
        job.not_found(concat("Partition ", name, "-", number, " not found."));
  }
  return job.failed() ? Partitions() : std::move(found);
}

void require_topic_id(Job& job) {
  const auto shown = job.request.query_value(kTopicId.name);
  if (!shown) return;
  const std::string& name = job.parameter("topic_name");
  if (*shown != job.call(cluster::topic, name, cluster::Reassignments::kOmitted).id.to_string())
    job.conflict(concat("The topic ", name, " was deleted and created again meanwhile."));
}

cluster::Leaders find_leaders(Job& job, const Partitions& partitions) {
  cluster::Leaders leaders;
  for (const auto& [name, partition] : partitions) {
    if (partition.leader < 0)
      job.fail_in(name, cluster::cluster_error(ErrorCode::kLeaderNotAvailable, "It has no leader now."));
    leaders.emplace(name, partition.leader);
  }
  return job.failed() ? cluster::Leaders() : std::move(leaders);
}

std::map<std::int32_t, std::vector<TopicPartition>> by_broker(const cluster::Leaders& leaders) {
  std::map<std::int32_t, std::vector<TopicPartition>> all;
  for (const auto& [partition, leader] : leaders) all[leader].push_back(partition);
  return all;
}

std::set<std::int32_t> active_brokers(Job& job) {
  std::set<std::int32_t> ids = job.call(cluster::broker_ids);
  if (ids.empty()) job.fail({ClusterError::Kind::kRetriable, "No broker is active."});
  return ids;
}

Json partition_fields(const TopicPartition& partition) {
  return {{"topic_name", partition.topic}, {"partition_id", partition.partition}};
}

}  // namespace barnabas::services::operations
