// The changes that `topic resend` makes to a value.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "client/registry/registry_client.h"
#include "common/result.h"
#include "services/admin/model.h"
#include "tools/rpk/call.h"
#include "tools/rpk/topic_schemas.h"

namespace barnabas::tools::rpk {

// Applies --set and --schema. For one thread; the call outlives it.
class Correction {
 public:
  // Ends the call for an invalid option.
  explicit Correction(const Call& call);
  ~Correction();

  // Changes the value of a record that has its target topic. A value with a schema id keeps that schema.
  // Returns the new value as text, or an empty text if nothing has changed. The error is a sentence. Blocks.
  Result<std::string, std::string> apply(services::NewRecord& record);

 private:
  struct Change;

  bool replaces_all() const;
  Result<std::string, std::string> changed(std::string_view text, bool is_protobuf) const;
  Result<std::string, std::string> apply_with_schema(services::NewRecord& record, const serde::Frame& frame);

  const Call& call_;
  std::vector<Change> changes_;
  client::RegistryClient registry_;
  std::map<std::string, TopicSchemas> schemas_;  // by topic
};

}  // namespace barnabas::tools::rpk
