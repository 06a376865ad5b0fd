#include "broker/partition/planned_moves.h"

#include <utility>

#include "common/logging.h"
#include "controller/node_notes.h"

namespace barnabas::broker {
namespace {

const Logger planned_moves_logger("kafka.server.ReplicaAlterLogDirsManager");

}  // namespace

void PlannedDirectoryMoves::follow(const controller::MetadataImage& image) {
  const auto before = std::exchange(planned_, {});
  for (const controller::PlannedDirectory& one : controller::planned_directories(image))
    if (const auto topic = image.topic(one.topic_id); topic && one.broker == broker_)
      planned_[{topic->name, one.partition}] = one.directory;
  for (const auto& [name, directory] : before) {
    const auto running = logs_.move_of(name);
    const auto topic = image.topic(name.topic);
    const controller::PartitionImage* partition = topic ? topic->partition(name.partition) : nullptr;
    // The note of a move ends when the controller has accepted the directory, and the logs are exchanged
    // later.
    if (running && running->to == directory && !planned_.contains(name) && partition != nullptr &&
        partition->directory_of(broker_) != directory)
      move(name, running->from);
  }
  for (const auto& [name, directory] : planned_) {
    const auto log = logs_.find(name);
    const auto running = logs_.move_of(name);
    if (log && !log->is_offline() && !log->damage() &&
        (running ? running->to : logs_.directory_of(name)) != directory)
      move(name, directory);
  }
}

void PlannedDirectoryMoves::move(const TopicPartition& name, const Uuid& directory) {
  for (const auto& target : logs_.log_dirs().all()) {
    if (target->id() != directory || !target->is_online()) continue;
    if (const auto begun = moves_.begin(name, target->path()); !begun)
      planned_moves_logger.warn("Cannot move ", name, " to ", target->path(), ": ", begun.error().message);
  }
}

}  // namespace barnabas::broker
