// Which subjects of the schema registry a caller of the HTTP endpoint may use.
#pragma once

#include <memory>

#include "proxy/filters/filter_settings.h"
#include "services/admin/service.h"

namespace barnabas::proxy {

// For ServiceParts::allows_subjects; empty if the caller may use all. `sender` passes the caller's filters.
// `filters` live as long as it does.
decltype(services::ServiceParts::allows_subjects) subject_rights(const FilterSettings& filters, Requester who,
                                                                 std::shared_ptr<client::Sender> sender);

}  // namespace barnabas::proxy
