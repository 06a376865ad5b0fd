// A condition on the fields of a record: customer.id = 7 and (total > 10.5 or not status = "open").
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "services/admin/model.h"

namespace barnabas::services::scan {

// docs/http.md has the syntax and its limits. Any thread may call the result. The error is a sentence with
// the position. `met_bad_json` is set when the condition cannot look into a record; see RecordFields.
Result<std::function<bool(const Record&)>, std::string> parse_condition(
    std::string_view text, std::shared_ptr<std::atomic<bool>> met_bad_json = nullptr);

}  // namespace barnabas::services::scan
