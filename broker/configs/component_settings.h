// Builds the settings structs of the broker's components from the effective options.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/client_quotas.h"
#include "broker/configs/config_layers.h"
#include "broker/configs/live_configs.h"
#include "broker/fetch/fetch_session.h"
#include "broker/partition/transaction_verifier.h"
#include "broker/replication_quota.h"
#include "broker/telemetry/client_metrics.h"
#include "common/result.h"
#include "controller/controller.h"
#include "coordinators/groups/group_settings.h"
#include "coordinators/share/settings.h"
#include "coordinators/transactions/transaction_settings.h"
#include "records/types.h"
#include "storage/directories/log_cleaner.h"
#include "storage/directories/log_maintenance.h"
#include "storage/directories/log_manager.h"

namespace barnabas::broker {

storage::LogManagerConfig log_manager_config(const ConfigLayers& layers, std::size_t open_files_max = 8000);
// The log directories listed in cordoned.log.dirs ("*" means all), as the paths that log_manager_config
// returns.
std::vector<std::string> cordoned_directories(const ConfigLayers& layers);
// Nullopt if log.cleaner.enable is false.
std::optional<storage::LogCleanerConfig> log_cleaner_config(const ConfigLayers& layers);
// barnabas.flush=group
bool flushes_in_groups(const ConfigLayers& layers);
storage::MaintenanceIntervals maintenance_intervals(const ConfigLayers& layers);
groups::GroupSettings group_settings(const ConfigLayers& layers);
transactions::TransactionSettings transaction_settings(const ConfigLayers& layers);
share::ShareStateSettings share_state_settings(const ConfigLayers& layers);
records::Codec share_state_codec(const ConfigLayers& layers);
// Returns the number of bytes that a coordinator reads at a time from its topic. `key` is the coordinator's
// *.load.buffer.size option.
std::int32_t load_buffer_bytes(const ConfigLayers& layers, std::string_view key);
// The verifier applies dynamic changes of transaction.partition.verification.enable. `configs` must outlive
// it.
TransactionVerifier::Settings verifier_settings(const LiveConfigs& configs);
FetchSessionCache::Limits fetch_session_limits(const ConfigLayers& layers);
ClientMetrics::Limits client_metrics_limits(const ConfigLayers& layers);
// delegation.token.secret.key; empty if there are no delegation tokens.
std::string token_secret(const ConfigLayers& layers);
// Contains only what the options define. The caller sets the node's identity and directories.
controller::ControllerConfig controller_config(const ConfigLayers& layers);
// Parses controller.quorum.voters ("id@host:port" entries). Empty if the option is not set. The error names
// the invalid entry.
Result<std::vector<controller::Voter>, std::string> static_voters(const ConfigLayers& layers);
std::optional<std::string> rack(const ConfigLayers& layers);
// `prefix`: "replication" or "alter.log.dirs.replication".
ReplicationQuota::Samples quota_samples(const ConfigLayers& layers, std::string_view prefix);
void set_rates(const ConfigLayers& layers, ReplicationQuotas& quotas);
ClientQuotas::Windows client_quota_windows(const ConfigLayers& layers);

}  // namespace barnabas::broker
