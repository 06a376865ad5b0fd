// Reports the mistakes of producers to the doctor.
#pragma once

#include "broker/produce/produce_plan.h"

namespace barnabas::broker {

// Reports the first refusal of a request that no retry can overcome.
void report_refusal(const ProduceSource& from, const PlannedWrite& write, const AppendRefusal& refused);

}  // namespace barnabas::broker
