// JAAS login settings, in which Java programs keep the users and passwords of SASL.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/result.h"

namespace barnabas::security {

// org.apache.kafka.common.security.plain.PlainLoginModule required username="a" password="b";
struct JaasEntry {
  std::string module;  // the Java class
  std::map<std::string, std::string, std::less<>> options;

  // Empty if it is not set.
  std::string option(std::string_view name) const;
  // Whether this is the login module of a SASL mechanism.
  bool is_for(std::string_view mechanism) const;
};
using JaasEntries = std::vector<JaasEntry>;
using JaasContexts = std::map<std::string, JaasEntries, std::less<>>;

// Both read what Java reads, with the same meaning. They also take comments that begin with #, and unquoted
// words that Java would split. The error names the line, and never contains a value.
//
// The value of sasl.jaas.config.
Result<JaasEntries, std::string> parse_jaas(std::string_view text);
// A file with several contexts: KafkaServer { ... }; ${NAME} in a value is a system property.
Result<JaasContexts, std::string> parse_jaas_file(std::string_view text);

// The contexts of the file that -Djava.security.auth.login.config names, else of ~/.java.login.config; empty
// without either.
Result<JaasContexts, std::string> jaas_contexts_of_environment();

// The entries of the first of these contexts that has any. As in Kafka, the later ones do not count then.
JaasEntries find_context(const JaasContexts& contexts, const std::vector<std::string>& names);
// The entry of the mechanism's login module; null if there is none.
const JaasEntry* find_entry(const JaasEntries& entries, std::string_view mechanism);

}  // namespace barnabas::security
