#include "services/admin/cluster/backend.h"

#include <chrono>
#include <utility>

#include "services/admin/cluster/access.h"
#include "services/admin/cluster/acls.h"
#include "services/admin/cluster/cluster.h"
#include "services/admin/cluster/configs.h"
#include "services/admin/cluster/errors.h"
#include "services/admin/cluster/groups.h"
#include "services/admin/cluster/offsets.h"
#include "services/admin/cluster/producer.h"
#include "services/admin/cluster/readiness.h"
#include "services/admin/cluster/record_schemas.h"
#include "services/admin/cluster/records.h"
#include "services/admin/cluster/share_groups.h"
#include "services/admin/cluster/streams_groups.h"
#include "services/admin/cluster/survey/watch.h"
#include "services/admin/cluster/thread_share.h"
#include "services/admin/cluster/topics.h"
#include "services/admin/cluster/user_backend.h"

namespace barnabas::admin::cluster {
namespace {

// Both are shorter than the endpoint's own limit, so that clients get the reason.
constexpr std::chrono::milliseconds kTimeout(10'000), kRecordsTimeout(30'000);
constexpr std::chrono::milliseconds kUntilSettled(2'000);
// A broker that does not respond blocks every poll of a live tail. The other threads stay free for requests.
constexpr std::size_t kPollThreads = 2;

BackendError no_client() {
  return {BackendError::Kind::kUnsupported, "This backend has no cluster."};
}

// Runs the functions of each subject on threads that may block.
Outcome<RecordPage> read_decoded(Requester& requester, client::RegistryClient* registry, RecordQuery query) {
  if (registry == nullptr || !(query.decodes_key || query.decodes_value))
    return read_records(requester, query);
  RecordDecoder decoder(*registry, query);
  query.decode = [&decoder](Record& record) { decoder.decode(record); };
  return read_records(requester, query);
}

class ClusterBackend final : public BrokerBackend {
 public:
  explicit ClusterBackend(BackendParts parts) : parts_(std::move(parts)) {
    if (parts_.sender) producer_ = make_producer(*parts_.sender, kRecordsTimeout);
  }

  void cluster(Answer<ClusterInfo> answer) override {
    if (parts_.node) return answer(parts_.node->cluster());
    run(std::move(answer), [name = parts_.name](Requester& requester) -> Outcome<ClusterInfo> {
      const auto response = cluster::ask_for_brokers(requester).get();
      if (!response) return unexpected(response.error());
      return ClusterInfo{.cluster_id = response->cluster_id.value_or(""), .name = name};
    });
  }
  void cluster_with_controller(Answer<ClusterInfo> answer) override {
    if (parts_.node) return cluster(std::move(answer));
    run(std::move(answer), [](Requester& requester) { return ClusterSearch(requester).get(); });
  }
  void clusters(Answer<std::vector<ClusterInfo>> answer) override {
    if (!parts_.clusters) return Backend::clusters(std::move(answer));
    parts_.clusters(std::move(answer));
  }
  void brokers(Answer<std::vector<BrokerInfo>> answer) override {
    run(std::move(answer), [address_of = parts_.address_of](Requester& requester) {
      return cluster::brokers(requester, address_of);
    });
  }

  void topics(Answer<std::vector<TopicInfo>> answer) override { run(std::move(answer), cluster::topics); }
  void topic(const std::string& name, Answer<TopicInfo> answer) override {
    run(std::move(answer), [name](Requester& requester) { return cluster::topic(requester, name); });
  }
  std::vector<std::string> topic_operations(const std::string&) override {
    return {"READ", "WRITE", "CREATE", "DELETE", "ALTER", "DESCRIBE", "DESCRIBE_CONFIGS", "ALTER_CONFIGS"};
  }
  void create_topic(NewTopic topic, Answer<TopicInfo> answer) override {
    run(std::move(answer),
        [topic = std::move(topic)](Requester& requester) { return cluster::create_topic(requester, topic); });
  }
  void delete_topic(const std::string& name, Answer<Done> answer) override {
    run(std::move(answer), [name](Requester& requester) { return cluster::delete_topic(requester, name); });
  }
  void create_partitions(const std::string& name, std::int32_t count, Answer<Done> answer) override {
    run(std::move(answer),
        [name, count](Requester& requester) { return cluster::create_partitions(requester, name, count); });
  }
  void offsets(const TopicPartition& partition, Answer<OffsetRange> answer) override {
    read(std::move(answer),
         [partition](Requester& requester) { return cluster::offset_range(requester, partition); });
  }

  void configs(std::vector<ConfigResource> resources, Answer<std::vector<ResourceConfigs>> answer) override {
    run(std::move(answer), [resources = std::move(resources)](Requester& requester) {
      return cluster::describe_configs(requester, resources);
    });
  }
  void alter_configs(ConfigResource resource, std::vector<ConfigChange> changes, bool validate_only,
                     Answer<Done> answer) override {
    run(std::move(answer),
        [resource = std::move(resource), changes = std::move(changes), validate_only](Requester& requester) {
          return cluster::alter_configs(requester, resource, changes, validate_only);
        });
  }

  void acls(AclFilter filter, Answer<std::vector<AclEntry>> answer) override {
    run(std::move(answer),
        [filter = std::move(filter)](Requester& requester) { return cluster::find_acls(requester, filter); });
  }
  void create_acls(std::vector<AclEntry> entries, Answer<Done> answer) override {
    run(std::move(answer), [entries = std::move(entries)](Requester& requester) {
      return cluster::create_acls(requester, entries);
    });
  }
  void delete_acls(AclFilter filter, Answer<std::vector<AclEntry>> answer) override {
    run(std::move(answer), [filter = std::move(filter)](Requester& requester) {
      return cluster::delete_acls(requester, filter);
    });
  }

  void groups(Answer<std::vector<GroupInfo>> answer) override { list(std::move(answer), cluster::groups); }
  void group(const std::string& group_id, Answer<GroupInfo> answer) override {
    read(std::move(answer), [group_id](Requester& requester) { return cluster::group(requester, group_id); });
  }
  void group_offsets(const std::string& group_id, Answer<std::vector<GroupOffset>> answer) override {
    read(std::move(answer),
         [group_id](Requester& requester) { return cluster::group_offsets(requester, group_id); });
  }
  void share_groups(Answer<std::vector<ShareGroupInfo>> answer) override {
    list(std::move(answer), cluster::share_groups);
  }
  void share_group(const std::string& group_id, Answer<ShareGroupInfo> answer) override {
    read(std::move(answer),
         [group_id](Requester& requester) { return cluster::share_group(requester, group_id); });
  }
  void share_offsets(const std::string& group_id, Answer<std::vector<ShareOffset>> answer) override {
    read(std::move(answer),
         [group_id](Requester& requester) { return cluster::share_offsets(requester, group_id); });
  }
  void streams_groups(Answer<std::vector<StreamsGroupInfo>> answer) override {
    list(std::move(answer), cluster::streams_groups);
  }
  void streams_group(const std::string& group_id, Answer<StreamsGroupInfo> answer) override {
    read(std::move(answer),
         [group_id](Requester& requester) { return cluster::streams_group(requester, group_id); });
  }
  void delete_group(const std::string& group_id, Answer<Done> answer) override {
    run(std::move(answer),
        [group_id](Requester& requester) { return cluster::delete_group(requester, group_id); });
  }

  void read_records(RecordQuery query, Answer<RecordPage> answer) override {
    if (query.is_poll && parts_.sender)
      return polls_->run([sender = parts_.sender, schemas = parts_.schemas, query = std::move(query),
                          answer = std::move(answer)]() mutable {
        Requester requester(*sender, kTimeout);
        answer(read_decoded(requester, schemas.get(), query));
      });
    read(
        std::move(answer),
        [schemas = parts_.schemas, query = std::move(query)](Requester& requester) {
          return read_decoded(requester, schemas.get(), query);
        },
        kRecordsTimeout);
  }
  void produce(NewRecord record, Answer<ProducedRecord> answer) override {
    if (!producer_) return answer(unexpected(no_client()));
    cluster::produce(*producer_, record, std::move(answer));
  }

  void with_access(Answer<const Access*> work) override {
    if (!parts_.sender) return work(unexpected(no_client()));
    parts_.run_blocking([kept = parts_.sender,
                         requester = Requester(*parts_.sender, kTimeout, parts_.unfiltered),
                         node = parts_.node, address_of = parts_.address_of, watch = watch_,
                         schemas = parts_.schemas, work = std::move(work)]() mutable {
      const Access access{requester, node.get(), address_of, watch.get(), schemas.get()};
      work(&access);
    });
  }

  std::unique_ptr<Backend> limited_to(User user) override {
    const security::Authorizer* rights = authorizer();
    return rights == nullptr ? nullptr : backend_of_user(*this, *rights, std::move(user));
  }

  // Needs no thread without topics and groups, so that slow requests do not delay a health check.
  void readiness(std::vector<std::string> topics, std::vector<std::string> groups,
                 Answer<Readiness> answer) override {
    std::string trouble = parts_.node ? parts_.node->trouble() : "";
    if (!trouble.empty()) return answer(Readiness{false, std::move(trouble)});
    if (topics.empty() && groups.empty()) return answer(Readiness{true, {}});
    run(std::move(answer), [topics = std::move(topics), groups = std::move(groups)](Requester& requester) {
      Requester brief = requester.within(kUntilSettled);
      return readiness_of(brief, topics, groups);
    });
  }
  void metrics(Answer<std::string> answer) override {
    if (!parts_.node) return answer(std::string());
    parts_.node->metrics(std::move(answer));
  }
  void begin_history() override { watch_->begin(); }

 private:
  const security::Authorizer* authorizer() const { return parts_.node ? parts_.node->authorizer() : nullptr; }

  template <class T, class Work>
  void run(Answer<T> answer, Work work, std::chrono::milliseconds timeout = kTimeout) {
    if (!parts_.sender) return answer(unexpected(no_client()));
    parts_.run_blocking(
        [kept = parts_.sender, requester = Requester(*parts_.sender, timeout, parts_.unfiltered),
         answer = std::move(answer), work = std::move(work)]() mutable { answer(work(requester)); });
  }
  // Repeats work that changes nothing while a leader or coordinator moves.
  template <class T, class Work>
  void read(Answer<T> answer, Work work, std::chrono::milliseconds timeout = kTimeout) {
    auto repeated = [work = std::move(work)](Requester& requester) {
      for (Requester brief = requester.within(kUntilSettled);;) {
        Outcome<T> outcome = work(requester);
        if (outcome || !is_moving(outcome.error()) || !brief.pause()) return outcome;
      }
    };
    run(std::move(answer), std::move(repeated), timeout);
  }
  // For lists of groups. A proxy shows those that its own user may see; a node must find all.
  template <class T>
  void list(Answer<T> answer, Outcome<T> (*work)(Requester&)) {
    read(std::move(answer), [work, has_acls = authorizer() != nullptr](Requester& requester) -> Outcome<T> {
      if (has_acls)
        if (auto allowed = check_rights(requester); !allowed) return unexpected(std::move(allowed.error()));
      return work(requester);
    });
  }

  const BackendParts parts_;
  const std::shared_ptr<ThreadShare> polls_ =
      std::make_shared<ThreadShare>(parts_.run_blocking, kPollThreads);
  const std::shared_ptr<Watch> watch_ = std::make_shared<Watch>(parts_);
  std::shared_ptr<client::Producer> producer_;  // null without a client
};

}  // namespace

std::unique_ptr<BrokerBackend> make_backend(BackendParts parts) {
  return std::make_unique<ClusterBackend>(std::move(parts));
}

}  // namespace barnabas::admin::cluster
