#include "services/admin/cluster/user_backend.h"

#include <algorithm>
#include <utility>

#include "protocol/acl_names.h"
#include "services/admin/cluster/errors.h"
#include "services/admin/cluster/rights.h"

namespace barnabas::admin::cluster {
namespace {

using protocol::ErrorCode;
using security::Audit;
using security::Operation;

void hide(const Rights& rights, std::vector<TopicPartition>& partitions) {
  std::erase_if(partitions, [&](const TopicPartition& one) { return !rights.sees(one); });
}
void hide(const Rights& rights, std::vector<GroupMember>& members) {
  for (GroupMember& member : members) hide(rights, member.assignment);
}

void hide_topics(const Rights& rights, GroupInfo& group) {
  hide(rights, group.members);
}
void hide_topics(const Rights& rights, ShareGroupInfo& group) {
  hide(rights, group.members);
  hide(rights, group.partitions);
}
void hide_topics(const Rights& rights, StreamsGroupInfo& group) {
  for (StreamsSubtopology& part : group.subtopologies)
    std::erase_if(part.source_topics, [&](const std::string& name) { return !rights.sees_topic(name); });
}

// An answer without the topics that the user may not describe.
template <class Group>
Answer<Group> without_hidden(const Rights& rights, Answer<Group> answer) {
  return [rights, answer = std::move(answer)](Result<Group, BackendError> group) mutable {
    if (group) hide_topics(rights, *group);
    answer(std::move(group));
  };
}
// As ListGroups: who may describe the cluster sees all groups.
template <class Group>
Answer<std::vector<Group>> only_visible(const Rights& rights, Answer<std::vector<Group>> answer) {
  return [rights, answer = std::move(answer)](Result<std::vector<Group>, BackendError> groups) mutable {
    if (!groups) return answer(std::move(groups));
    if (!rights.cluster(Operation::kDescribe, Audit::kAllowed))
      std::erase_if(*groups, [&](const Group& group) { return !rights.sees_group(group.group_id); });
    for (Group& group : *groups) hide_topics(rights, group);
    answer(std::move(groups));
  };
}
template <class Offset>
Answer<std::vector<Offset>> offsets_in_sight(const Rights& rights, Answer<std::vector<Offset>> answer) {
  return [rights, answer = std::move(answer)](Result<std::vector<Offset>, BackendError> offsets) mutable {
    if (offsets) std::erase_if(*offsets, [&](const Offset& one) { return !rights.sees(one.partition); });
    answer(std::move(offsets));
  };
}

// No method uses the object after it has called `all_`, because the answer may destroy it.
class UserBackend final : public Backend {
 public:
  UserBackend(Backend& all, Rights rights) : all_(all), rights_(std::move(rights)) {}

  void cluster(Answer<ClusterInfo> answer) override { all_.cluster(std::move(answer)); }
  void brokers(Answer<std::vector<BrokerInfo>> answer) override { all_.brokers(std::move(answer)); }

  void topics(Answer<std::vector<TopicInfo>> answer) override {
    all_.topics([rights = rights_,
                 answer = std::move(answer)](Result<std::vector<TopicInfo>, BackendError> topics) mutable {
      if (topics) std::erase_if(*topics, [&](const auto& topic) { return !rights.sees_topic(topic.name); });
      answer(std::move(topics));
    });
  }
  void topic(const std::string& name, Answer<TopicInfo> answer) override {
    if (may_use_topic(Operation::kDescribe, name, answer)) all_.topic(name, std::move(answer));
  }
  std::vector<std::string> topic_operations(const std::string& name) override {
    std::vector<std::string> names = all_.topic_operations(name);
    std::erase_if(names, [&](const std::string& operation) {
      const auto code = std::ranges::find(protocol::kAclOperations, operation) - protocol::kAclOperations;
      return !rights_.topic(static_cast<Operation>(code), name, Audit::kNone);
    });
    return names;
  }
  void create_topic(NewTopic topic, Answer<TopicInfo> answer) override {
    if (rights_.cluster(Operation::kCreate, Audit::kAllowed) ||
        may_use_topic(Operation::kCreate, topic.name, answer))
      all_.create_topic(std::move(topic), std::move(answer));
  }
  void delete_topic(const std::string& name, Answer<Done> answer) override {
    if (rights_.cluster(Operation::kDelete, Audit::kAllowed) ||
        may_use_topic(Operation::kDelete, name, answer))
      all_.delete_topic(name, std::move(answer));
  }
  void create_partitions(const std::string& name, std::int32_t count, Answer<Done> answer) override {
    if (may_use_topic(Operation::kAlter, name, answer))
      all_.create_partitions(name, count, std::move(answer));
  }
  void offsets(const TopicPartition& partition, Answer<OffsetRange> answer) override {
    if (may_use_topic(Operation::kDescribe, partition.topic, answer))
      all_.offsets(partition, std::move(answer));
  }

  void configs(std::vector<ConfigResource> resources, Answer<std::vector<ResourceConfigs>> answer) override {
    for (const ConfigResource& resource : resources)
      if (!may_use(Operation::kDescribeConfigs, resource, answer)) return;
    all_.configs(std::move(resources), std::move(answer));
  }
  void alter_configs(ConfigResource resource, std::vector<ConfigChange> changes, bool validate_only,
                     Answer<Done> answer) override {
    if (may_use(Operation::kAlterConfigs, resource, answer))
      all_.alter_configs(std::move(resource), std::move(changes), validate_only, std::move(answer));
  }

  void acls(AclFilter filter, Answer<std::vector<AclEntry>> answer) override {
    if (may_use_cluster(Operation::kDescribe, answer)) all_.acls(std::move(filter), std::move(answer));
  }
  void create_acls(std::vector<AclEntry> entries, Answer<Done> answer) override {
    if (may_use_cluster(Operation::kAlter, answer)) all_.create_acls(std::move(entries), std::move(answer));
  }
  void delete_acls(AclFilter filter, Answer<std::vector<AclEntry>> answer) override {
    if (may_use_cluster(Operation::kAlter, answer)) all_.delete_acls(std::move(filter), std::move(answer));
  }

  void groups(Answer<std::vector<GroupInfo>> answer) override {
    all_.groups(only_visible(rights_, std::move(answer)));
  }
  void group(const std::string& id, Answer<GroupInfo> answer) override {
    if (may_use_group(Operation::kDescribe, id, answer))
      all_.group(id, without_hidden(rights_, std::move(answer)));
  }
  void group_offsets(const std::string& id, Answer<std::vector<GroupOffset>> answer) override {
    if (may_use_group(Operation::kDescribe, id, answer))
      all_.group_offsets(id, offsets_in_sight(rights_, std::move(answer)));
  }
  void share_groups(Answer<std::vector<ShareGroupInfo>> answer) override {
    all_.share_groups(only_visible(rights_, std::move(answer)));
  }
  void share_group(const std::string& id, Answer<ShareGroupInfo> answer) override {
    if (may_use_group(Operation::kDescribe, id, answer))
      all_.share_group(id, without_hidden(rights_, std::move(answer)));
  }
  void share_offsets(const std::string& id, Answer<std::vector<ShareOffset>> answer) override {
    if (may_use_group(Operation::kDescribe, id, answer))
      all_.share_offsets(id, offsets_in_sight(rights_, std::move(answer)));
  }
  void streams_groups(Answer<std::vector<StreamsGroupInfo>> answer) override {
    all_.streams_groups(only_visible(rights_, std::move(answer)));
  }
  void streams_group(const std::string& id, Answer<StreamsGroupInfo> answer) override {
    if (may_use_group(Operation::kDescribe, id, answer))
      all_.streams_group(id, without_hidden(rights_, std::move(answer)));
  }
  void delete_group(const std::string& id, Answer<Done> answer) override {
    if (may_use_group(Operation::kDelete, id, answer)) all_.delete_group(id, std::move(answer));
  }

  void read_records(RecordQuery query, Answer<RecordPage> answer) override {
    query.sees_topic = [rights = rights_](std::string_view topic) { return rights.sees_topic(topic); };
    if (may_use_topic(Operation::kRead, query.topic, answer))
      all_.read_records(std::move(query), std::move(answer));
  }
  void produce(NewRecord record, Answer<ProducedRecord> answer) override {
    if (may_use_topic(Operation::kWrite, record.topic, answer))
      all_.produce(std::move(record), std::move(answer));
  }

 private:
  // Each answers with the refusal if the user may not do this.
  template <class T>
  static bool allowed(bool is_allowed, ErrorCode refusal, Answer<T>& answer) {
    if (!is_allowed) answer(refuse(refusal));
    return is_allowed;
  }
  template <class T>
  bool may_use_topic(Operation operation, const std::string& name, Answer<T>& answer) const {
    return allowed(rights_.topic(operation, name), ErrorCode::kTopicAuthorizationFailed, answer);
  }
  template <class T>
  bool may_use_group(Operation operation, const std::string& id, Answer<T>& answer) const {
    return allowed(rights_.group(operation, id), ErrorCode::kGroupAuthorizationFailed, answer);
  }
  template <class T>
  bool may_use_cluster(Operation operation, Answer<T>& answer) const {
    return allowed(rights_.cluster(operation), ErrorCode::kClusterAuthorizationFailed, answer);
  }
  template <class T>
  bool may_use(Operation operation, const ConfigResource& resource, Answer<T>& answer) const {
    return resource.type == ConfigResource::Type::kTopic ? may_use_topic(operation, resource.name, answer)
                                                         : may_use_cluster(operation, answer);
  }

  Backend& all_;
  const Rights rights_;
};

}  // namespace

std::unique_ptr<Backend> backend_of_user(Backend& all, const security::Authorizer& authorizer, User user) {
  return std::make_unique<UserBackend>(all, Rights(authorizer, std::move(user)));
}

}  // namespace barnabas::admin::cluster
