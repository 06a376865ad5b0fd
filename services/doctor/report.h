// The doctor's findings as text for a terminal.
#pragma once

#include <functional>
#include <string>

#include "common/result.h"

namespace barnabas::services::doctor {

struct Reply {
  int status = 0;
  std::string body;
};
// Sends a GET for a path with its query, and waits. The error is a sentence.
using Get = std::function<Result<Reply, std::string>(const std::string& target)>;

struct Report {
  std::string text;        // without control characters of clients
  std::string json;        // the responses, one on each line
  bool is_healthy = true;  // every check has run, and none has a finding
};

// Asks for the findings in each cluster of an endpoint. `query` is empty or begins with "?".
Result<Report, std::string> make_report(const Get& get, const std::string& query);

}  // namespace barnabas::services::doctor
