// `barnabas doctor`: prints the findings of an HTTP endpoint, or examines any Kafka cluster itself.
#pragma once

#include "tools/framework/options.h"

namespace barnabas::apps {

// Returns 0 if every check has run without a finding.
int run_doctor(tools::Arguments arguments);

}  // namespace barnabas::apps
