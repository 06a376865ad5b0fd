#include "broker/handlers/cluster/apis.h"

#include <filesystem>
#include <map>
#include <string>
#include <system_error>
#include <utility>

#include "broker/error_mapping.h"
#include "common/logging.h"

namespace barnabas::broker {
namespace {

using protocol::ErrorCode;

const Logger log_dirs_logger("kafka.server.ReplicaManager");

// A file name has at most 255 bytes, and "-7.<32 digits>-future" belongs to it.
constexpr std::size_t kMaxNameBytes = 255;
constexpr std::size_t kFutureBytes = 1 + 32 + 7;

// DescribeLogDirs shows a relative entry of log.dirs with the working directory before it.
std::string as_configured(const storage::LogManager& logs, const std::string& path) {
  std::error_code error;
  const std::string prefix = std::filesystem::current_path(error).string() + "/";
  return error || logs.log_dirs().state_of(path) || !path.starts_with(prefix) ? path
                                                                              : path.substr(prefix.size());
}

ErrorCode move(const ReplicaMoveService& service, const TopicPartition& partition, const std::string& path) {
  if (partition.to_string().size() + kFutureBytes > kMaxNameBytes) return ErrorCode::kInvalidTopicException;
  const auto directory = service.logs.log_dirs().state_of(path);
  if (!directory) return ErrorCode::kLogDirNotFound;
  if (!directory->online) return ErrorCode::kKafkaStorageError;
  if (directory->cordoned) return ErrorCode::kInvalidReplicaAssignment;
  if (const auto found = service.partitions.find(partition.topic, partition.partition); !found) {
    // As in Kafka, also for a topic that does not exist yet.
    service.logs.prefer_directory(partition, path);
    return found.error() == ErrorCode::kNotLeaderOrFollower ? ErrorCode::kReplicaNotAvailable : found.error();
  }
  const auto begun = service.moves.begin(partition, path);
  if (begun) return ErrorCode::kNone;
  log_dirs_logger.warn("Cannot move ", partition, " to ", path, ": ", begun.error().message);
  return error_code_of(begun.error().code);
}

protocol::AlterReplicaLogDirsResponse move_all(const ReplicaMoveService& service,
                                               const protocol::AlterReplicaLogDirsRequest& request) {
  protocol::AlterReplicaLogDirsResponse response;
  std::map<std::string, std::size_t> place_of;  // a topic can be in several directories
  for (const auto& directory : request.dirs) {
    const std::string path = as_configured(service.logs, directory.path);
    for (const auto& topic : directory.topics) {
      const auto [place, is_new] = place_of.try_emplace(topic.name, response.results.size());
      if (is_new) response.results.emplace_back().topic_name = topic.name;
      for (const std::int32_t partition : topic.partitions) {
        auto& result = response.results[place->second].partitions.emplace_back();
        result.partition_index = partition;
        result.error_code = protocol::wire(move(service, {topic.name, partition}, path));
      }
    }
  }
  return response;
}

}  // namespace

// Creates files, so not on the connection's thread.
void handle_alter_replica_log_dirs(const dispatch::RequestContext&, const ReplicaMoveService& service,
                                   protocol::AlterReplicaLogDirsRequest&& request,
                                   dispatch::Reply<protocol::AlterReplicaLogDirsResponse> reply) {
  service.scheduler.run_blocking(
      work::kMaintenance, [&service, request = std::move(request), reply = std::move(reply)]() mutable {
        reply.send(move_all(service, request));
      });
}

}  // namespace barnabas::broker
