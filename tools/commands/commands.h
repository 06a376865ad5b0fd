// The tools, one file each. Each returns its exit code, or throws Exit or Failure.
#pragma once

#include "tools/framework/options.h"

namespace barnabas::tools {

int run_topics(Arguments arguments);
int run_broker_api_versions(Arguments arguments);
int run_cluster(Arguments arguments);
int run_get_offsets(Arguments arguments);
int run_configs(Arguments arguments);
int run_consumer_groups(Arguments arguments);
int run_groups(Arguments arguments);
int run_delete_records(Arguments arguments);
int run_log_dirs(Arguments arguments);
int run_leader_election(Arguments arguments);
int run_acls(Arguments arguments);
int run_metadata_quorum(Arguments arguments);
int run_features(Arguments arguments);
int run_transactions(Arguments arguments);
int run_console_producer(Arguments arguments);
int run_console_consumer(Arguments arguments);
int run_producer_perf_test(Arguments arguments);
int run_consumer_perf_test(Arguments arguments);
int run_share_groups(Arguments arguments);
int run_streams_groups(Arguments arguments);
int run_streams_application_reset(Arguments arguments);
int run_console_share_consumer(Arguments arguments);
int run_client_metrics(Arguments arguments);
int run_delegation_tokens(Arguments arguments);
int run_verifiable_producer(Arguments arguments);
int run_verifiable_consumer(Arguments arguments);
int run_e2e_latency(Arguments arguments);
int run_dump_log(Arguments arguments);
int run_reassign_partitions(Arguments arguments);

}  // namespace barnabas::tools
