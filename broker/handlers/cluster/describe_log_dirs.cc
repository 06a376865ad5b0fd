#include "broker/handlers/cluster/apis.h"

#include <filesystem>
#include <map>
#include <optional>
#include <set>
#include <string_view>
#include <system_error>

#include "protocol/error_code.h"
#include "storage/log/log_tiering.h"
#include "storage/log/remote_tier.h"

namespace barnabas::broker {
namespace {

using DescribedDirectory = protocol::DescribeLogDirsResponse::DescribeLogDirsResult;

// The requested partitions; nullopt means all.
using AskedPartitions = std::optional<std::map<std::string_view, std::set<std::int32_t>>>;

AskedPartitions asked_for(const protocol::DescribeLogDirsRequest& request) {
  if (!request.topics) return std::nullopt;
  AskedPartitions asked(std::in_place);
  for (const auto& topic : *request.topics)
    (*asked)[topic.topic].insert(topic.partitions.begin(), topic.partitions.end());
  return asked;
}

bool is_asked(const AskedPartitions& asked, const TopicPartition& partition) {
  if (!asked) return true;
  const auto topic = asked->find(partition.topic);
  return topic != asked->end() && topic->second.contains(partition.partition);
}

void describe(DescribedDirectory& result, const storage::DirectoryDescription& directory,
              const AskedPartitions& asked) {
  std::error_code error;
  result.log_dir = std::filesystem::absolute(directory.path, error);
  if (error) result.log_dir = directory.path;
  result.total_bytes = directory.total_bytes;
  result.usable_bytes = directory.usable_bytes;
  result.is_cordoned = directory.cordoned;
  if (!directory.online) {
    result.error_code = static_cast<std::int16_t>(protocol::ErrorCode::kKafkaStorageError);
    return;
  }
  std::map<std::string, std::size_t> place_of;
  for (const auto& held : directory.partitions) {
    if (!is_asked(asked, held.partition)) continue;
    const auto [place, is_new] = place_of.try_emplace(held.partition.topic, result.topics.size());
    if (is_new) result.topics.emplace_back().name = held.partition.topic;
    auto& partition = result.topics[place->second].partitions.emplace_back();
    partition.partition_index = held.partition.partition;
    partition.partition_size = held.size_bytes;
    partition.offset_lag = held.offset_lag;
    partition.is_future_key = held.is_future;
  }
}

void add_remote_sizes(DescribedDirectory& directory, const storage::LogManager& logs) {
  for (auto& topic : directory.topics)
    for (auto& partition : topic.partitions)
      if (const auto log = logs.find({topic.name, partition.partition_index});
          log && log->remote_tier() != nullptr && log->tiering().has_remote_part())
        partition.remote_size = log->remote_tier()->remote_bytes(*log);
}

}  // namespace

void handle_describe_log_dirs(const dispatch::RequestContext&, const storage::LogManager& logs,
                              protocol::DescribeLogDirsRequest&& request,
                              dispatch::Reply<protocol::DescribeLogDirsResponse> reply) {
  const auto asked = asked_for(request);
  protocol::DescribeLogDirsResponse response;
  for (const auto& directory : logs.log_dirs().describe())
    describe(response.results.emplace_back(), directory, asked);
  if (request.include_remote_sizes)
    for (auto& directory : response.results) add_remote_sizes(directory, logs);
  reply.send(response);
}

}  // namespace barnabas::broker
