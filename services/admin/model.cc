#include "services/admin/model.h"

#include <algorithm>
#include <cstring>

#include "common/letter_case.h"

namespace barnabas::admin {

bool RecordFilter::matches(const Record& record) const {
  if (text.empty()) return true;
  const std::string lowered = ignore_case ? lower_case(text) : "";
  // The time of memmem is linear for all inputs; that of std::string::find is not.
  const auto has = [](std::string_view content, std::string_view wanted) {
    return ::memmem(content.data(), content.size(), wanted.data(), wanted.size()) != nullptr;
  };
  const auto in_text = [&](std::string_view content) {
    if (content.size() < text.size()) return false;
    return ignore_case ? has(lower_case(content), lowered) : has(content, text);
  };
  const auto in_bytes = [&](const std::optional<Buffer>& content) {
    return content && in_text(as_text(*content));
  };
  const auto in_header = [&](const RecordHeader& header) {
    return in_text(header.first) || in_bytes(header.second);
  };
  return (in_key && in_bytes(record.key)) || (in_value && in_bytes(record.value)) ||
         (in_headers && std::ranges::any_of(record.headers, in_header));
}

}  // namespace barnabas::admin
