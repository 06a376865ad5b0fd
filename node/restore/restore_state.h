// Restores what a cluster has besides its topics. Commits and passwords of the new cluster stay.
#pragma once

#include "node/restore/restore_plan.h"

namespace barnabas::node {

// Restores commits and the offsets of share groups in the topics that are served, and adds to the plan's
// problems.
void restore_commits(RestoreClient& client, RestorePlan& plan, const PrintLine& print);
// These throw RestoreFailure.
void print_holds(RestoreClient& client, const RestorePlan& plan, const PrintLine& print);
void restore_group_configs(RestoreClient& client, const broker::BackupDefinitions& definitions);
void restore_access(RestoreClient& client, const broker::BackupDefinitions& definitions,
                    const PrintLine& print);
// Records and clients may know the ids of schemas that were too new for the backup. Lets the registry skip
// them.
void skip_schema_ids(RestoreClient& client, storage::ObjectStore& store, const BackupState& state,
                     const storage::StoredTopic& schemas);

}  // namespace barnabas::node
