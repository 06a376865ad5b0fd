// Finds out what the store has of one partition, without reading its records.
#pragma once

#include "node/restore/restore_plan.h"

namespace barnabas::node {

// `silent` has the brokers that stopped writing to the store before the others, with that time. Any thread.
PlannedLog plan_log(storage::ObjectStore& store, const ChosenBackup& backup,
                    const std::map<std::int32_t, std::int64_t>& silent, const PlannedTopic& topic,
                    std::int32_t number);

}  // namespace barnabas::node
