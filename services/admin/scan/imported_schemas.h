// Gives imported records the ids that their schemas have in this registry. Include only in .cc files.
#pragma once

#include "services/admin/scan/schema_bundle.h"

namespace barnabas::services::scan {

// For one request, on the job's thread. Errors fail the job.
class ImportedSchemas {
 public:
  static constexpr std::size_t kMaxSchemas = 400;  // mapping() must fit into the head of a request

  // `earlier` is the mapping() of the previous part of the import. The job and the warnings outlive the
  // object.
  ImportedSchemas(Job& job, std::string_view earlier, std::set<std::string>& warnings);

  // Reads the marks of ExportedSchemas. The line and its record outlive the object.
  void add(const Json& line, NewRecord& record);
  // Registers the missing schemas, unless it is a dry run, and changes the ids in the records. Blocks.
  void apply(bool is_dry_run);
  // "DIGEST-ID.kDIGEST-ID", with k for keys. The id is 0 if a dry run has left out the registration.
  std::string mapping() const;

 private:
  struct Named {
    std::int32_t id;  // first, so that older schemas are registered first
    std::string guid, digest;
    bool is_key, is_guessed;

    auto operator<=>(const Named&) const = default;
  };

  void warn_of_unmarked_ids();
  std::int32_t id_for(const Named& named, const std::string& topic, bool is_dry_run);
  Outcome<std::int32_t> map_schema(const Named& named, const std::string& topic, bool is_dry_run);

  Job& job_;
  CallerSchemas schemas_;
  BundleFinder finder_;
  std::set<std::string>& warnings_;
  std::map<Named, std::vector<NewRecord*>> named_;
  std::set<std::int32_t> unmarked_ids_;  // a sample of those that may be other data
  bool has_unmarked_frame_ = false;
  std::map<std::string, const Json*> bundles_;                // by digest
  std::map<std::pair<std::string, bool>, std::int32_t> ids_;  // by digest and is_key
};

}  // namespace barnabas::services::scan
