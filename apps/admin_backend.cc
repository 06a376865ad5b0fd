#include "apps/admin_backend.h"

#include "apps/admin_backend/acl_codes.h"
#include "apps/admin_backend/acls.h"
#include "apps/admin_backend/cluster.h"
#include "apps/admin_backend/configs.h"
#include "apps/admin_backend/groups.h"
#include "apps/admin_backend/readiness.h"
#include "apps/admin_backend/record_reader.h"
#include "apps/admin_backend/record_writer.h"
#include "apps/admin_backend/share_groups.h"
#include "apps/admin_backend/streams_groups.h"
#include "apps/admin_backend/topics.h"
#include "apps/admin_backend/user_backend.h"
#include "broker/authorized_operations.h"
#include "broker/broker.h"
#include "broker/metadata_cache.h"
#include "common/metrics.h"
#include "common/scheduler.h"

namespace barnabas::apps {
namespace {

using admin::Answer;

// Forwards the endpoint's calls to the functions of their subject. Thread-safe; lives as long as the
// endpoint.
class BrokerBackend final : public admin::BrokerBackend {
 public:
  BrokerBackend(broker::Broker& broker, Scheduler& scheduler, MetricsRegistry& metrics)
      : broker_(broker), scheduler_(scheduler), metrics_(metrics) {}

  void cluster(Answer<admin::ClusterInfo> answer) override {
    answer(cluster_info(*image(), broker_.cluster_id()));
  }
  void brokers(Answer<std::vector<admin::BrokerInfo>> answer) override { answer(broker_infos(*image())); }

  void topics(Answer<std::vector<admin::TopicInfo>> answer) override { answer(topic_infos(*image())); }
  void topic(const std::string& name, Answer<admin::TopicInfo> answer) override {
    answer(topic_info(*image(), name));
  }
  std::vector<std::string> topic_operations(const std::string&) override {
    return operation_names(broker::kTopicOperations);
  }
  void create_topic(admin::NewTopic topic, Answer<admin::TopicInfo> answer) override {
    apps::create_topic(broker_.cluster_parts(), std::move(topic), std::move(answer));
  }
  void delete_topic(const std::string& name, Answer<admin::Done> answer) override {
    apps::delete_topic(broker_.cluster_parts(), name, std::move(answer));
  }
  void create_partitions(const std::string& name, std::int32_t count, Answer<admin::Done> answer) override {
    apps::create_partitions(broker_.cluster_parts(), name, count, std::move(answer));
  }
  void offsets(const TopicPartition& partition, Answer<admin::OffsetRange> answer) override {
    answer(offset_range(broker_.log_parts().partitions, partition));
  }

  void configs(std::vector<admin::ConfigResource> resources,
               Answer<std::vector<admin::ResourceConfigs>> answer) override {
    answer(describe_configs(broker_.cluster_parts(), std::move(resources)));
  }
  void alter_configs(admin::ConfigResource resource, std::vector<admin::ConfigChange> changes,
                     bool validate_only, Answer<admin::Done> answer) override {
    apps::alter_configs(broker_.cluster_parts(), std::move(resource), std::move(changes), validate_only,
                        std::move(answer));
  }

  void acls(admin::AclFilter filter, Answer<std::vector<admin::AclEntry>> answer) override {
    find_acls(broker_.cluster_parts(), filter, std::move(answer));
  }
  void create_acls(std::vector<admin::AclEntry> entries, Answer<admin::Done> answer) override {
    apps::create_acls(broker_.cluster_parts(), entries, std::move(answer));
  }
  void delete_acls(admin::AclFilter filter, Answer<std::vector<admin::AclEntry>> answer) override {
    apps::delete_acls(broker_.cluster_parts(), filter, std::move(answer));
  }

  void groups(Answer<std::vector<admin::GroupInfo>> answer) override {
    group_infos(broker_.group_parts(), std::move(answer));
  }
  void group(const std::string& group_id, Answer<admin::GroupInfo> answer) override {
    group_info(broker_.group_parts(), group_id, std::move(answer));
  }
  void group_offsets(const std::string& group_id, Answer<std::vector<admin::GroupOffset>> answer) override {
    apps::group_offsets(broker_.group_parts(), group_id, std::move(answer));
  }

  void share_groups(Answer<std::vector<admin::ShareGroupInfo>> answer) override {
    share_group_infos(broker_.group_parts(), std::move(answer));
  }
  void share_group(const std::string& group_id, Answer<admin::ShareGroupInfo> answer) override {
    share_group_info(broker_.group_parts(), group_id, std::move(answer));
  }
  void share_offsets(const std::string& group_id, Answer<std::vector<admin::ShareOffset>> answer) override {
    share_group_offsets(broker_.group_parts(), group_id, std::move(answer));
  }
  void streams_groups(Answer<std::vector<admin::StreamsGroupInfo>> answer) override {
    streams_group_infos(broker_.group_parts(), std::move(answer));
  }
  void streams_group(const std::string& group_id, Answer<admin::StreamsGroupInfo> answer) override {
    streams_group_info(broker_.group_parts(), group_id, std::move(answer));
  }
  void delete_group(const std::string& group_id, Answer<admin::Done> answer) override {
    apps::delete_group(broker_.group_parts(), group_id, std::move(answer));
  }

  void read_records(admin::RecordQuery query, Answer<admin::RecordPage> answer) override {
    // Reading blocks: it uses the disk and decompresses.
    scheduler_.run_blocking([parts = broker_.log_parts(), query = std::move(query),
                             answer = std::move(answer)]() mutable { answer(read_page(parts, query)); });
  }
  // Appends before it returns, so that consecutive records keep their order.
  void produce(admin::NewRecord record, Answer<admin::ProducedRecord> answer) override {
    writer_.write(broker_.log_parts(), std::move(record), std::move(answer));
  }

  std::unique_ptr<admin::Backend> limited_to(admin::User user) override {
    const security::Authorizer* authorizer = broker_.cluster_parts().authorizer;
    return authorizer == nullptr ? nullptr : backend_of_user(*this, *authorizer, std::move(user));
  }

  void readiness(std::vector<std::string> topics, std::vector<std::string> groups,
                 Answer<admin::Readiness> answer) override {
    check_readiness(broker_.trouble(), broker_.group_parts(), topics, std::move(groups), std::move(answer));
  }
  std::string metrics() override { return metrics_.text(); }

 private:
  std::shared_ptr<const controller::MetadataImage> image() { return broker_.cluster_parts().metadata.get(); }

  broker::Broker& broker_;
  Scheduler& scheduler_;
  MetricsRegistry& metrics_;
  RecordWriter writer_;
};

}  // namespace

std::unique_ptr<admin::BrokerBackend> make_admin_backend(broker::Broker& broker, Scheduler& scheduler,
                                                         MetricsRegistry& metrics) {
  return std::make_unique<BrokerBackend>(broker, scheduler, metrics);
}

}  // namespace barnabas::apps
