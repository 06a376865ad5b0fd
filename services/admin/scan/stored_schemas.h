// Reads the topic of a schema registry, for callers that cannot ask the registry itself.
#pragma once

#include <map>
#include <set>

#include "client/registry/registry_client.h"
#include "services/admin/model.h"

namespace barnabas::services::scan {

using SubjectVersion = std::pair<std::string, std::int64_t>;

// The schemas in the records of Confluent's format, including softly deleted ones.
class StoredSchemas {
 public:
  struct Entry {
    serde::Source source = {};
    std::set<SubjectVersion> versions = {};
  };

  // Ignores records of other kinds, and invalid ones.
  void apply(const Record& record);
  // Both return null for an unknown schema. The id is of the default context.
  const Entry* by_id(std::int32_t id) const;
  const Entry* by_version(const SubjectVersion& version) const;

 private:
  using Id = std::pair<std::string, std::int64_t>;  // with its context

  void remove(const SubjectVersion& version);

  std::map<Id, Entry> entries_;
  std::map<SubjectVersion, Id> ids_;
};

// Keeps the last result until the topic changes, so that the pages of a transfer share it. One for each
// service; any thread.
class SchemaTopicReader {
 public:
  using Schemas = Outcome<std::shared_ptr<const StoredSchemas>>;

  // Does not check the rights of an HTTP user. Blocks.
  Schemas read(Requester requester, const std::string& topic);

 private:
  // The topic's id, end offset and first timestamp. Old servers have no ids.
  using Stamp = std::tuple<Uuid, std::int64_t, std::int64_t>;

  Mutex mutex_;
  std::optional<Stamp> stamp_ GUARDED_BY(mutex_);
  Schemas last_ GUARDED_BY(mutex_);
};

}  // namespace barnabas::services::scan
