#include "dispatch/request_trace.h"

#include <algorithm>
#include <cctype>
#include <nlohmann/json.hpp>

#include "common/encoding/json.h"
#include "common/strings/text.h"
#include "dispatch/request_log.h"
#include "protocol/error_code.h"

namespace barnabas::dispatch {
namespace {

using Json = json::Value;

// The maximum number of topics, and of partitions of each, in a line: a fetch may name ten thousand
// partitions.
constexpr std::size_t kMaxPartitions = 1000;

// Kafka's constant for an API: LIST_OFFSETS for ListOffsets.
std::string constant_name(std::string_view name) {
  std::string constant;
  for (const char letter : name) {
    const auto byte = static_cast<unsigned char>(letter);
    if (std::isupper(byte) != 0 && !constant.empty()) constant += '_';
    constant += static_cast<char>(std::toupper(byte));
  }
  return constant;
}

// Rounded down to microseconds.
double milliseconds(std::int64_t ns) {
  return static_cast<double>(std::max<std::int64_t>(ns, 0) / 1000) / 1000;
}

}  // namespace

RequestTrace::RequestTrace(const RequestLog& log, const protocol::ApiInfo& api, const RequestContext& context,
                           std::int32_t correlation_id, HandlerEnd handler_end)
    : log_(log),
      api_(api),
      version_(context.api_version),
      correlation_id_(correlation_id),
      client_id_(context.client_id_or_empty()),
      client_(context.client),
      received_ns_(context.received_ns),
      handler_end_(std::move(handler_end)) {}

RequestTrace::~RequestTrace() {
  if (!written_) log_.write(text());
}

void RequestTrace::sent(std::int64_t elapsed_ns) {
  send_ns_ = elapsed_ns;
  log_.write(text());
  written_ = true;
}

void RequestTrace::add_partition(std::string_view name, const Uuid& id, std::int32_t partition) {
  if (topics_.empty() || topics_.back().name != name || topics_.back().id != id) {
    if (topics_.size() == kMaxPartitions) {
      ++partitions_left_out_;
      return;
    }
    topics_.push_back({std::string(name), id, {}});
  }
  if (partition < 0) return;
  std::vector<std::int32_t>& partitions = topics_.back().partitions;
  if (partitions.size() < kMaxPartitions) {
    partitions.push_back(partition);
  } else {
    ++partitions_left_out_;
  }
}

void RequestTrace::replied(std::size_t bytes) {
  response_bytes_ = bytes;
  replied_ns_ = log_.clock().monotonic_ns();
}

std::string RequestTrace::text() const {
  Json topics = Json::array();
  for (const Topic& topic : topics_) {
    Json shown;
    const std::string name = topic.name.empty() ? log_.name_of(topic.id) : topic.name;
    if (name.empty()) {
      shown["topicId"] = topic.id.to_string();
    } else {
      shown["name"] = name;
    }
    if (!topic.partitions.empty()) shown["partitions"] = topic.partitions;
    topics.push_back(std::move(shown));
  }
  Json request = Json::object();
  if (!topics.empty()) request["topics"] = std::move(topics);
  if (partitions_left_out_ != 0) request["partitionsNotShown"] = partitions_left_out_;

  Json response = Json::object();
  for (const auto& [code, count] : errors_)
    response["errorCodes"][std::string(protocol::error_name(protocol::error_from_wire(code)))] = count;
  if (response_bytes_ != 0) response["bytes"] = response_bytes_;
  if (!close_reason_.empty()) response["closed"] = close_reason_;

  // If the handler returned before the response was given, the time in between was spent waiting.
  const std::int64_t answered_ns = replied_ns_ != 0 ? replied_ns_ : log_.clock().monotonic_ns();
  const std::int64_t returned_ns = handler_end_->load();
  const std::int64_t local_end_ns = returned_ns != 0 && returned_ns < answered_ns ? returned_ns : answered_ns;

  Json line;
  line["requestHeader"] = {{"requestApiKey", static_cast<std::int16_t>(api_.key)},
                           {"requestApiVersion", version_},
                           {"correlationId", correlation_id_},
                           {"clientId", client_id_},
                           {"requestApiKeyName", constant_name(api_.name)}};
  line["request"] = std::move(request);
  line["response"] = std::move(response);
  line["connection"] = client_->connection_id;
  line["totalTimeMs"] = milliseconds(answered_ns + send_ns_ - received_ns_);
  line["localTimeMs"] = milliseconds(local_end_ns - received_ns_);
  line["remoteTimeMs"] = milliseconds(answered_ns - local_end_ns);
  line["sendTimeMs"] = milliseconds(send_ns_);
  line["principal"] = client_->principal;
  line["listener"] = client_->listener;
  line["clientInformation"] = {{"softwareName", client_->software_name},
                               {"softwareVersion", client_->software_version}};
  return concat("Completed request:", json::print(line));
}

}  // namespace barnabas::dispatch
