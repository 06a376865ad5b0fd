#include "services/admin/cluster/topics.h"
#include "common/contains.h"
#include "common/strings/text.h"
#include "protocol/acl_names.h"
#include "services/admin/list.h"
#include "services/admin/routes/operations/selection.h"
#include "services/admin/row.h"

namespace barnabas::services {
namespace {

constexpr QueryParameter kWithOperations{
    "include_authorized_operations", "boolean",
    "Whether to list the operations that clients may perform on a topic."};

// Empty unless requested, as in Confluent's responses.
Json operations_asked_for(const Call& call, const std::string& topic) {
  using enum Operation;
  Json names = Json::array();
  if (!call.flag(kWithOperations.name)) return names;
  for (const Operation operation :
       {kRead, kWrite, kCreate, kDelete, kAlter, kDescribe, kDescribeConfigs, kAlterConfigs})
    if (call.rights.allows(operation, ResourceType::kTopic, topic, Audit::kNone))
      names.push_back(protocol::kAclOperations[static_cast<std::size_t>(operation)]);
  return names;
}

Json topic_json(const Call& call, const Topic& topic) {
  Json json = call.item("KafkaTopic", {"topics", topic.name}, "/topic=" + topic.name);
  json["topic_name"] = topic.name;
  json["is_internal"] = topic.internal;
  const auto is_settled = [&topic](std::int32_t id) {
    return !contains(topic.partitions[0].adding_replicas, id);
  };
  json["replication_factor"] =
      topic.partitions.empty() ? 0 : std::ranges::count_if(topic.partitions[0].replicas, is_settled);
  json["partitions_count"] = topic.partitions.size();
  json["partitions"] = call.related({"topics", topic.name, "partitions"});
  json["configs"] = call.related({"topics", topic.name, "configs"});
  json["partition_reassignments"] = call.related({"topics", topic.name, "partitions", "-", "reassignment"});
  json["authorized_operations"] = operations_asked_for(call, topic.name);
  return json;
}

// Only a partition with a replica that is not in sync can be moving. Topics are shown without a controller,
// too.
std::vector<Topic> with_first_moves(Job& job, std::vector<Topic> topics) {
  std::vector<std::string> names;
  for (const Topic& topic : topics)
    if (!topic.partitions.empty() && topic.partitions[0].isr.size() < topic.partitions[0].replicas.size())
      names.push_back(topic.name);
  if (names.empty()) return topics;
  Requester brief = job.requester.within(std::chrono::seconds(1));
  for (Topic& moving : cluster::describe_topics(brief, names, cluster::Reassignments::kIncluded)
                           .value_or(std::vector<Topic>()))
    if (const auto at = std::ranges::lower_bound(topics, moving.name, {}, &Topic::name); at != topics.end())
      *at = std::move(moving);
  return topics;
}

Json list_topics(Job& job) {
  return send_list(job, "KafkaTopicList",
                   with_first_moves(job, operations::visible_topics(job, cluster::Reassignments::kOmitted)),
                   &Topic::name, topic_json);
}

Json get_topic(Job& job) {
  const Topic topic = job.call(cluster::topic, job.parameter("topic_name"), cluster::Reassignments::kOmitted);
  return topic_json(job, with_first_moves(job, {topic}).front());
}

// {"0": [1, 2], "1": [2, 3]}: a list of brokers for every partition, from 0 on.
void read_assignments(const Json& map, NewTopic& topic, JsonFields& fields) {
  topic.replicas_assignments.resize(map.size());
  for (const auto& [partition, replicas] : map.items()) {
    const auto number = parse_number<std::size_t>(partition);
    if (!number || *number >= map.size() || !replicas.is_array())
      return fields.fail("'replicas_assignments' must map every partition from 0 on to broker ids.");
    for (const Json& replica : replicas) {
      const auto id = integer_of(replica, 0, INT32_MAX);
      if (!id) return fields.fail("'replicas_assignments' must hold broker ids.");
      topic.replicas_assignments[*number].push_back(static_cast<std::int32_t>(*id));
    }
  }
}

NewTopic read_new_topic(JsonFields& fields) {
  NewTopic topic;
  topic.name = fields.required_text("topic_name");
  if (const auto count = fields.integer("partitions_count", INT32_MIN, INT32_MAX))
    topic.partitions_count = static_cast<std::int32_t>(*count);
  if (const auto factor = fields.integer("replication_factor", INT32_MIN, INT32_MAX))
    topic.replication_factor = static_cast<std::int32_t>(*factor);
  if (const Json* map = fields.object("replicas_assignments")) read_assignments(*map, topic, fields);
  topic.validate_only = fields.boolean("validate_only").value_or(false);
  const Json* configs = fields.array("configs");
  if (!configs) return topic;
  for (const Json& config : *configs) {
    JsonFields entry(config);
    std::string name = entry.required_text("name");
    auto value = entry.scalar("value");
    if (!value && !config.contains("value")) entry.fail("'value' is missing.");
    if (!entry.error().empty()) fields.fail(concat("'configs': ", entry.error()));
    if (value) topic.configs.emplace_back(std::move(name), std::move(*value));
  }
  return topic;
}

Json create_topic(Job& job) {
  JsonFields fields(job.document());
  const NewTopic topic = read_new_topic(fields);
  if (!fields.error().empty()) return job.bad_request(fields.error());
  job.require({Operation::kCreate, ResourceType::kTopic, true}, topic.name);
  Response response =
      json_response(topic.validate_only ? 200 : 201, topic_json(job, job.call(cluster::create_topic, topic)));
  if (!topic.validate_only) response.headers.emplace_back("Location", job.url({"topics", topic.name}));
  return job.answer(std::move(response));
}

Json delete_topic(Job& job) {
  operations::require_topic_id(job);
  job.call(cluster::delete_topic, job.parameter("topic_name"));
  return {};
}

Json update_topic(Job& job) {
  operations::require_topic_id(job);
  JsonFields fields(job.document());
  const auto count = fields.integer("partitions_count", INT32_MIN, INT32_MAX);
  if (!count) fields.fail("'partitions_count' is missing.");
  if (!fields.error().empty()) return job.bad_request(fields.error());
  job.begin_change();
  job.call(cluster::create_partitions, job.parameter("topic_name"), static_cast<std::int32_t>(*count));
  job.require(Operation::kDescribe, ResourceType::kTopic, job.parameter("topic_name"));
  return get_topic(job);
}

}  // namespace

Rows topic_rows() {
  return {
      Row("GET", "/v3/clusters/{cluster_id}/topics", "listTopics", "All topics.", kRightForEach, list_topics,
          "TopicDataList", "", {kWithOperations}),
      Row("POST", "/v3/clusters/{cluster_id}/topics", "createTopic",
          "Creates a topic; validate_only checks whether it could be created.", kRightForEach, create_topic,
          "TopicData", "CreateTopicRequestData", {}, {.status = 201}),
      Row("GET", "/v3/clusters/{cluster_id}/topics/{topic_name}", "getTopic", "One topic.", kDescribeTopic,
          get_topic, "TopicData", "", {kWithOperations}),
      Row("PATCH", "/v3/clusters/{cluster_id}/topics/{topic_name}", "updatePartitionCount",
          "Raises the number of partitions.", Right{Operation::kAlter, ResourceType::kTopic}, update_topic,
          "TopicData", "UpdatePartitionCountRequestData", {operations::kTopicId}),
      Row("DELETE", "/v3/clusters/{cluster_id}/topics/{topic_name}", "deleteTopic",
          "Deletes the topic and its records.", Right{Operation::kDelete, ResourceType::kTopic, true},
          delete_topic, "", "", {operations::kTopicId}),
  };
}

}  // namespace barnabas::services
