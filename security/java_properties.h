// System properties of the Java program that Barnabas replaces. They name files of logins, and fill
// placeholders in them.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/result.h"

namespace barnabas::security {

// The words in the variables that reach the JVM of Kafka's start scripts, such as KAFKA_OPTS and
// JAVA_TOOL_OPTIONS.
std::vector<std::string> java_options();

// The value of the last -DNAME=VALUE among them, or one that Java sets itself, such as user.home.
std::optional<std::string> java_property(std::string_view name);

// Replaces each ${NAME} by that property. The error is the name of one that is not set.
Result<std::string, std::string> expand_java_properties(std::string_view text);

}  // namespace barnabas::security
