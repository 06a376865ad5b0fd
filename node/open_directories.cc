#include "node/open_directories.h"

#include <algorithm>
#include <utility>

#include "broker/configs/component_settings.h"
#include "broker/configs/initial_users.h"
#include "common/strings/text.h"
#include "controller/format.h"
#include "storage/log/partition_metadata.h"

namespace barnabas::node {
namespace {

controller::Voter as_voter(const broker::SharedParts& shared) {
  controller::Voter voter;
  voter.key.id = shared.identity.node_id;
  voter.key.directory_id = shared.logs.metadata_directory_id();
  for (const auto& endpoint : shared.listeners.advertised_controller) {
    auto& added = voter.endpoints.emplace_back();
    added.listener = endpoint.name;
    added.host = shared.registered(endpoint).host;
    added.port = endpoint.port;
  }
  return voter;
}

}  // namespace

Result<void, std::string> open_directories(broker::SharedParts& shared, const QuorumPlace& place) {
  const broker::NodeEnvironment& environment = shared.environment;
  const auto layers = shared.configs.layers();
  storage::LogManager& logs = shared.logs;
  logs.environment().flush_times = environment.metrics.summary(
      "kafka_log_logflushstats_logflushrateandtimems", "Duration of log flushes in milliseconds.", {}, 0.001);
  std::vector<std::string> directories = broker::log_manager_config(*layers).directories;
  const std::string& metadata = logs.metadata_directory();
  if (std::ranges::count(directories, metadata) == 0) directories.push_back(metadata);
  for (const std::string& directory : directories)
    if (storage::exists(environment.files, storage::join_path(directory, storage::kPartitionMetadataName)) &&
        !storage::exists(environment.files, storage::join_path(directory, "meta.properties")))
      return unexpected(concat(directory, " holds a partition of another node. Choose another directory"));

  // Controllers that are started with the same new voters agree on the id.
  const auto agreed = seeded_random(controller::fingerprint_of(place.static_voters));
  auto cluster_id =
      controller::choose_cluster_id(environment.files, directories, shared.identity.cluster_id,
                                    place.static_voters.size() > 1 ? *agreed : environment.random);
  if (!cluster_id) return unexpected(std::move(cluster_id.error().message));
  shared.identity.cluster_id = std::move(*cluster_id);
  if (auto opened = logs.open_directories(shared.identity.cluster_id, shared.identity.node_id); !opened)
    return unexpected(std::move(opened.error().message));
  if (std::ranges::count(logs.log_dirs().offline_paths(), metadata) > 0)
    return unexpected(concat("The metadata directory ", metadata,
                             " cannot be used. Fix the error that the log shows earlier, and start again"));
  logs.log_dirs().set_cordoned(broker::cordoned_directories(*layers));
  if (!place.controls) return {};

  if (place.joins)
    if (auto noted = storage::replace_file(environment.files,
                                           storage::join_path(metadata, controller::kJoiningFile), {});
        !noted)
      return unexpected(noted.error().to_string());
  controller::FormatRequest format;
  format.directories = directories;
  format.metadata_directory = metadata;
  if (place.static_voters.empty() && !place.joins) format.voters = controller::VoterSet({as_voter(shared)});
  format.follows_others = place.joins && place.static_voters.empty();
  format.now_ms = environment.clock.wall_ms();
  auto users = broker::initial_users(*layers);
  if (!users) return unexpected(std::move(users.error()));
  format.initial_records = std::move(*users);
  if (auto done = controller::format_directories(environment.files, format); !done)
    return unexpected(std::move(done.error().message));
  return {};
}

}  // namespace barnabas::node
