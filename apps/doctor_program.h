// `barnabas doctor`: prints the findings of an HTTP endpoint, or examines any Kafka cluster itself.
#pragma once

#include <string>
#include <vector>

namespace barnabas::apps {

// Returns 0 if every check has run without a finding.
int run_doctor(const std::vector<std::string>& arguments);

}  // namespace barnabas::apps
