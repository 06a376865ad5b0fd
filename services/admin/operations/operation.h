// A route as one row: what it is called, the right that it needs, and the function that answers it.
#pragma once

#include <optional>
#include <string_view>
#include <vector>

#include "services/admin/operations/job.h"
#include "services/admin/router.h"

namespace barnabas::admin::operations {

// The resource is the cluster, or the one that the path names.
struct Right {
  Operation operation;
  ResourceType type = ResourceType::kCluster;
};

struct Row {
  std::string_view method;
  std::string_view path;
  std::string_view id;
  std::string_view summary;
  std::optional<Right> right;  // rights to the resources in a body or in a list are checked by `run`
  // Returns the fields of the response, or an array for its field `data`. Ignored if the job has failed.
  Json (*run)(Job&);
  std::string_view response_schema;  // empty: status 204
  std::string_view request_schema = {};
  std::vector<QueryParameter> query = {};
};
using Rows = std::vector<Row>;

Rows cluster_rows();
Rows doctor_rows();  // in services/doctor
Rows offset_rows();
Rows partition_rows();
Rows setting_rows();
Rows subject_rows();
Rows summary_rows();
Rows transaction_rows();

}  // namespace barnabas::admin::operations
