// The interfaces through which the HTTP endpoint reads and changes a cluster. services/admin/cluster
// implements them.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "common/result.h"
#include "services/admin/model.h"

namespace barnabas::admin {

namespace cluster {
struct Access;
}

// Called once, from any thread, possibly before the method that takes it returns.
template <class T>
using Answer = std::move_only_function<void(Result<T, BackendError>)>;

struct Done {};

// Who sends a request, by name and password.
struct User {
  std::string principal;  // "User:alice"
  std::string address;    // of the client
};

// All methods may be called on any thread, must not block, and answer through the callback. The
// server is stopped before the backend is destroyed; later answers are dropped.
class Backend {
 public:
  virtual ~Backend() = default;

  virtual void cluster(Answer<ClusterInfo> answer) = 0;
  // The same with the active controller, which costs a proxy another request.
  virtual void cluster_with_controller(Answer<ClusterInfo> answer) { cluster(std::move(answer)); }
  // All clusters of the endpoint, for their list.
  virtual void clusters(Answer<std::vector<ClusterInfo>> answer) {
    cluster_with_controller([answer = std::move(answer)](Result<ClusterInfo, BackendError> only) mutable {
      if (!only) return answer(unexpected(std::move(only.error())));
      answer(std::vector{std::move(*only)});
    });
  }
  virtual void brokers(Answer<std::vector<BrokerInfo>> answer) = 0;

  virtual void topics(Answer<std::vector<TopicInfo>> answer) = 0;  // sorted by name
  virtual void topic(const std::string& name, Answer<TopicInfo> answer) = 0;
  // The operations that clients may perform on a topic, by Kafka's names: "READ", "WRITE", ...
  virtual std::vector<std::string> topic_operations(const std::string& topic) = 0;
  virtual void create_topic(NewTopic topic, Answer<TopicInfo> answer) = 0;
  virtual void delete_topic(const std::string& name, Answer<Done> answer) = 0;
  // Raises the number of partitions to `count`.
  virtual void create_partitions(const std::string& name, std::int32_t count, Answer<Done> answer) = 0;
  virtual void offsets(const TopicPartition& partition, Answer<OffsetRange> answer) = 0;

  // In the order of `resources`; an unknown resource fails the whole call.
  virtual void configs(std::vector<ConfigResource> resources,
                       Answer<std::vector<ResourceConfigs>> answer) = 0;
  // All changes or none.
  virtual void alter_configs(ConfigResource resource, std::vector<ConfigChange> changes, bool validate_only,
                             Answer<Done> answer) = 0;

  // Access control entries, sorted. delete_acls() returns the deleted ones, sorted as well.
  virtual void acls(AclFilter filter, Answer<std::vector<AclEntry>> answer) = 0;
  // Creates all entries or none; entries that exist already stay unchanged.
  virtual void create_acls(std::vector<AclEntry> entries, Answer<Done> answer) = 0;
  virtual void delete_acls(AclFilter filter, Answer<std::vector<AclEntry>> answer) = 0;

  // Classic and consumer groups, sorted by id.
  virtual void groups(Answer<std::vector<GroupInfo>> answer) = 0;
  // kNotFound for a group that does not exist.
  virtual void group(const std::string& group_id, Answer<GroupInfo> answer) = 0;
  // The committed offsets of a consumer or streams group, sorted by partition.
  virtual void group_offsets(const std::string& group_id, Answer<std::vector<GroupOffset>> answer) = 0;

  // Share and streams groups, sorted by id. The calls for one group fail with kNotFound if no group of that
  // type has the id.
  virtual void share_groups(Answer<std::vector<ShareGroupInfo>> answer) = 0;
  virtual void share_group(const std::string& group_id, Answer<ShareGroupInfo> answer) = 0;
  // The group's start offset in each of its partitions, sorted.
  virtual void share_offsets(const std::string& group_id, Answer<std::vector<ShareOffset>> answer) = 0;
  virtual void streams_groups(Answer<std::vector<StreamsGroupInfo>> answer) = 0;
  virtual void streams_group(const std::string& group_id, Answer<StreamsGroupInfo> answer) = 0;
  // A group of any type. kBadRequest while it has members.
  virtual void delete_group(const std::string& group_id, Answer<Done> answer) = 0;

  virtual void read_records(RecordQuery query, Answer<RecordPage> answer) = 0;
  virtual void produce(NewRecord record, Answer<ProducedRecord> answer) = 0;

  // Calls `work` on a thread that may block, with the means to send any request. No user's rights apply to
  // them, so a backend from limited_to() refuses.
  virtual void with_access(Answer<const cluster::Access*> work) {
    work(unexpected(BackendError{BackendError::Kind::kUnsupported, "This backend sends no requests."}));
  }

  // This backend with the rights of a user; null if every user may do everything. An answer may destroy it.
  virtual std::unique_ptr<Backend> limited_to(User) { return nullptr; }
};

// Adds the health of the broker itself.
class BrokerBackend : public Backend {
 public:
  // Ready: the broker is started and unfenced, each topic exists and has leaders, and the coordinator of each
  // group has loaded it.
  virtual void readiness(std::vector<std::string> topics, std::vector<std::string> groups,
                         Answer<Readiness> answer) = 0;
  // In Prometheus' text format.
  virtual void metrics(Answer<std::string> answer) = 0;
  // Samples the cluster from now on; otherwise, that begins with the first request for its history.
  virtual void begin_history() {}
};

}  // namespace barnabas::admin
