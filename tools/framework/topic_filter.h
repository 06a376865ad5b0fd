// Regular expressions for names of topics, as Kafka's tools take them.
#pragma once

#include <string>
#include <string_view>

#include "common/strings/java_regex.h"

namespace barnabas::tools {

// Matches whole names. In the expression, a comma stands for "|", and spaces and quotes around it are
// removed.
class TopicFilter {
 public:
  // Throws Failure if the expression is invalid.
  explicit TopicFilter(std::string_view expression);
  // Throws Failure if the match takes too long.
  bool allows(const std::string& topic) const;

 private:
  JavaRegex regex_;
};

}  // namespace barnabas::tools
