// A problem that the doctor has found.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace barnabas::services::doctor {

// Stands for the findings of this check that have the given fields.
struct Cause {
  std::string_view check;
  std::optional<std::string> topic = {}, group = {};
  std::optional<std::int32_t> broker_id = {};
};

struct Finding {
  std::string_view check;  // a literal, such as "stuck-consumer"
  bool is_error = false;   // clients fail or wait now; otherwise a warning
  // Sentences: what is wrong, how the doctor knows, and what to do.
  std::string summary = {}, evidence = {}, cure = {};
  std::optional<std::string> client = {};  // its id and host, or its transactional id
  std::optional<std::string> topic = {}, group = {}, transactional_id = {};
  std::optional<std::int32_t> broker_id = {};
  std::vector<Cause> causes = {};  // that would explain it, the most likely first
  bool needs_cause = false;        // without one of them, it is no problem
  bool is_note = false;            // healthy applications or clusters can cause it, too
};
using Findings = std::vector<Finding>;

inline void add(Findings& findings, std::optional<Finding> finding) {
  if (finding) findings.push_back(std::move(*finding));
}
inline void add(Findings& findings, Findings more) {
  for (Finding& finding : more) findings.push_back(std::move(finding));
}

struct Diagnosis {
  Finding finding;             // an error if one of its consequences is
  Findings consequences = {};  // also the indirect ones; errors first
};

// Moves each finding below the first of its causes that was found. Errors come first and notes last, and
// otherwise the order stays.
std::vector<Diagnosis> diagnose(Findings findings);

}  // namespace barnabas::services::doctor
