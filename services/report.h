// What an endpoint says about its clusters, as text for a terminal.
#pragma once

#include <functional>
#include <string>

#include <string_view>
#include "common/encoding/json.h"
#include "common/result.h"

namespace barnabas::services::report {

struct Reply {
  int status = 0;
  std::string body;
};
// Sends a GET for a path with its query, and waits. The error is a sentence.
using Get = std::function<Result<Reply, std::string>(const std::string& target)>;

struct Report {
  std::string text;        // without control characters of clients
  std::string json;        // the responses, one on each line
  bool is_healthy = true;  // every check has run, and none has more than a note
};

// These add the response for one cluster. They throw if it has another shape.
using Add = void (*)(Report& report, const json::Value& response);
void add_findings(Report& report, const json::Value& found);
void add_timeline(Report& report, const json::Value& timeline);

// Asks each cluster of an endpoint for `route`, such as "/findings?patience_seconds=1".
Result<Report, std::string> make_report(const Get& get, const std::string& route, Add add);

// The response, if it is JSON and has the status 200. Throws if another status comes without a message.
Result<json::Value, std::string> document_at(const Get& get, const std::string& target);
// Adds the list of what the endpoint could not find out.
void add_unchecked(Report& report, const json::Value& response);
// The text of a field, with "?" for its control characters.
std::string text_in(const json::Value& json, const char* name);
// The label, and the text in lines of up to 100 columns beside it.
std::string paragraph(std::string_view label, const std::string& text, std::size_t indent = 10);

}  // namespace barnabas::services::report
