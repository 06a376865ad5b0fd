// A problem that the doctor has found.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace barnabas::admin::doctor {

struct Finding {
  std::string_view check;  // a literal, such as "stuck-consumer"
  bool is_error = false;   // clients fail or wait now; otherwise a warning
  // Sentences: what is wrong, how the doctor knows, and what to do.
  std::string summary, evidence, cure;
  std::optional<std::string> client = {};  // its id and host, or its transactional id
  std::optional<std::string> topic = {}, group = {}, transactional_id = {};
  std::optional<std::int32_t> broker_id = {};
};
using Findings = std::vector<Finding>;

}  // namespace barnabas::admin::doctor
