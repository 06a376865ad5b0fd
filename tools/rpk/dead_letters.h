// The headers with which Spring Kafka and Kafka Connect describe a dead letter.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/result.h"
#include "services/admin/model.h"

namespace barnabas::tools::rpk {

struct LetterOrigin {
  std::string topic;
  std::optional<std::int32_t> partition = {};
};

// Each failure may append its headers, so the last origin counts. The error is a sentence.
Result<LetterOrigin, std::string> origin_of_letter(const std::vector<services::RecordHeader>& headers);

// Whether the header describes a failure or counts retries. A record that kept these would get no new
// retries.
bool is_failure_header(std::string_view name);

}  // namespace barnabas::tools::rpk
