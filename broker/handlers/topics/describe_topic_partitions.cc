#include "broker/handlers/topics/apis.h"

#include <algorithm>
#include <set>
#include <string>

#include "broker/access.h"
#include "broker/handlers/topics/offline_replicas.h"
#include "controller/managers/topic_name.h"
#include "coordinators/internal_topics.h"
#include "protocol/error_code.h"

namespace barnabas::broker {
namespace {

using controller::MetadataImage;
using controller::PartitionImage;
using controller::TopicImage;
using protocol::DescribeTopicPartitionsRequest;
using protocol::DescribeTopicPartitionsResponse;
using protocol::ErrorCode;

// Builds one page from topics in name order, until the page is full.
class Page {
 public:
  Page(const MetadataImage& image, const std::string& listener, const Access& access, std::int32_t limit)
      : image_(image), listener_(listener), access_(access), left_(limit) {}

  // Returns false if the page ends before or within the topic. The cursor then contains the position of the
  // next page.
  bool add(const TopicImage& topic, std::int32_t first) {
    if (left_ == 0) {
      stop_at(topic.name, first);
      return false;
    }
    auto& added = add_named(topic.name, ErrorCode::kNone);
    added.topic_id = topic.id;
    for (std::int32_t number = first; number < topic.partition_count(); ++number) {
      const PartitionImage* partition = topic.partition(number);
      if (partition == nullptr) continue;
      if (left_ == 0) {
        stop_at(topic.name, number);
        return false;
      }
      add_partition(added.partitions.emplace_back(), number, *partition);
      --left_;
    }
    return true;
  }
  void add_error(const std::string& name, ErrorCode error) { add_named(name, error); }
  // Hidden topics are on every page, beyond its limit.
  void add_hidden(const std::string& name) {
    auto& added = response_.topics.emplace_back();
    added.name = name;
    added.error_code = protocol::wire(ErrorCode::kTopicAuthorizationFailed);
  }
  const DescribeTopicPartitionsResponse& response() const { return response_; }

 private:
  using Topic = DescribeTopicPartitionsResponse::DescribeTopicPartitionsResponseTopic;
  using Partition = DescribeTopicPartitionsResponse::DescribeTopicPartitionsResponsePartition;

  Topic& add_named(const std::string& name, ErrorCode error) {
    auto& added = response_.topics.emplace_back();
    added.name = name;
    added.error_code = static_cast<std::int16_t>(error);
    added.is_internal = is_internal_topic(name);
    added.topic_authorized_operations = access_.operations_on(ResourceType::kTopic, name);
    return added;
  }

  void add_partition(Partition& added, std::int32_t number, const PartitionImage& partition) const {
    added.partition_index = number;
    added.leader_epoch = partition.leader_epoch;
    added.replica_nodes = partition.replicas;
    added.isr_nodes = partition.isr;
    added.eligible_leader_replicas = partition.elr;
    added.last_known_elr.emplace();
    // The controller keeps the list until enough replicas are in sync. Kafka's ends with the election.
    if (!partition.has_leader()) added.last_known_elr = partition.last_known_elr;
    added.offline_replicas = offline_replicas(image_, partition);
    added.leader_id = partition.leader;
    const auto* leader = image_.broker(partition.leader);
    if (!partition.has_leader() || leader == nullptr || !leader->active()) {
      added.error_code = static_cast<std::int16_t>(ErrorCode::kLeaderNotAvailable);
      added.leader_id = controller::kNoLeader;
    } else if (leader->endpoint(listener_) == nullptr) {
      added.error_code = static_cast<std::int16_t>(ErrorCode::kListenerNotFound);
      added.leader_id = controller::kNoLeader;
    }
  }

  void stop_at(const std::string& topic, std::int32_t partition) {
    DescribeTopicPartitionsResponse::Cursor cursor;
    cursor.topic_name = topic;
    cursor.partition_index = partition;
    response_.next_cursor = std::move(cursor);
  }

  const MetadataImage& image_;
  const std::string& listener_;
  const Access& access_;
  std::int32_t left_;
  DescribeTopicPartitionsResponse response_;
};

}  // namespace

void handle_describe_topic_partitions(const dispatch::RequestContext& context, const AdminService& service,
                                      DescribeTopicPartitionsRequest&& request,
                                      dispatch::Reply<DescribeTopicPartitionsResponse> reply) {
  const auto image = service.metadata.get();
  const bool all = request.topics.empty();
  std::set<std::string> names;
  for (const auto& topic : request.topics) names.insert(topic.name);
  if (all) image->for_each_topic([&](const auto& topic) { names.insert(topic->name); });

  const Access access(context);
  std::vector<std::string> hidden;
  const auto& cursor = request.cursor;
  // Kafka rejects a negative partition index. The response can report an error only in a topic.
  const bool bad_cursor = cursor && cursor->partition_index < 0;
  const auto most =
      static_cast<std::int32_t>(service.configs.layers()->integer("max.request.partition.size.limit"));
  Page page(*image, context.client->listener, access, std::clamp(request.response_partition_limit, 1, most));
  for (const std::string& name : names) {
    if (cursor && name < cursor->topic_name) continue;
    if (!access.allows_topic(Operation::kDescribe, name, all ? Audit::kAllowed : Audit::kAll)) {
      if (!all) hidden.push_back(name);
      continue;
    }
    if (bad_cursor) {
      page.add_error(name, ErrorCode::kInvalidRequest);
      continue;
    }
    const auto topic = image->topic(name);
    if (!topic) {
      const bool bad_name = !controller::invalid_topic_name_reason(name).empty();
      page.add_error(name,
                     bad_name ? ErrorCode::kInvalidTopicException : ErrorCode::kUnknownTopicOrPartition);
      continue;
    }
    const bool resumed = cursor && name == cursor->topic_name;
    if (!page.add(*topic, resumed ? cursor->partition_index : 0)) break;
  }
  for (const std::string& name : hidden) page.add_hidden(name);
  reply.send(page.response());
}

}  // namespace barnabas::broker
