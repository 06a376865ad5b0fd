#include "node/own_backup.h"

#include "common/strings/text.h"
#include "coordinators/internal_topics.h"
#include "node/restore/history_view.h"
#include "node/restore/restore.h"

namespace barnabas::node {
namespace {

class OwnBackup final : public services::Backup {
 public:
  explicit OwnBackup(const Node& node) : node_(node), store_(node.parts().environment.object_store) {}

  Result<services::BackupHistory, std::string> history(std::optional<std::int64_t> at_ms) override {
    const auto id = cluster();
    if (!id) return {};
    const auto view = view_history(*store_, *id, at_ms);
    if (!view) return unexpected(view.error().message);
    services::BackupHistory history{.retention_ms = view->retention_ms, .shown_ms = view->shown_ms};
    for (const auto& one : view->points) history.points.push_back({one.time_ms, one.topics, one.bytes});
    for (const auto& one : view->deleted) history.deleted.push_back({one.name, one.last_ms});
    for (const auto& one : view->topics)
      history.topics.push_back({one.name, one.partitions, one.offsets, one.bytes, one.is_complete});
    return history;
  }

  std::vector<std::string> restore(const services::RestoreRequest& request, const Print& print) override {
    const auto id = cluster();
    if (!id) return {"This cluster has no backup yet. Check that barnabas.backup.interval.ms is set."};
    RestoreChoice choice{.topics = {request.topic},
                         .cluster = concat(*id),
                         .at_ms = request.at_ms,
                         .allows_fewer_replicas = request.allows_fewer_replicas,
                         .is_dry_run = request.is_dry_run};
    if (request.target != request.topic) choice.new_name = request.target;
    const auto sender = node_.own_client();
    return node::restore(*store_, sender.get(), choice, print);
  }

 private:
  // The name of the cluster in the store.
  std::optional<Uuid> cluster() const {
    const auto image = node_.metadata().get();
    const auto topic = image->topic(kRemoteLogMetadataTopic);
    return topic == nullptr ? std::nullopt : std::optional(topic->id);
  }

  const Node& node_;
  const std::shared_ptr<storage::ObjectStore> store_;
};

}  // namespace

std::shared_ptr<services::Backup> own_backup(const Node& node) {
  return node.parts().environment.object_store ? std::make_shared<OwnBackup>(node) : nullptr;
}

}  // namespace barnabas::node
