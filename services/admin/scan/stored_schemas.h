// Reads the topic of a schema registry, for callers that cannot ask the registry itself.
#pragma once

#include <map>
#include <set>

#include "client/registry/registry_client.h"
#include "client/sender.h"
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

// Keeps the last result for some seconds, so that the pages of a transfer share it. Each service has its own,
// since the callers of a proxy see different topics. All share one limit of memory. Any thread.
class SchemaTopicReader {
 public:
  using Schemas = Outcome<std::shared_ptr<const StoredSchemas>>;
  // The topic's id, end offset and first timestamp. Old servers have no ids.
  using Stamp = std::tuple<Uuid, std::int64_t, std::int64_t>;

  // The sender outlives the object.
  explicit SchemaTopicReader(client::Sender& timers) : timers_(timers) {}

  // Does not check the rights of an HTTP user. Blocks.
  Schemas read(Requester requester, const std::string& topic);
  // Does nothing if the limit has no room for so many bytes.
  void keep(const Stamp& stamp, Schemas schemas, std::size_t bytes);

 private:
  struct Kept;

  client::Sender& timers_;
  Mutex mutex_;
  std::weak_ptr<const Kept> last_ GUARDED_BY(mutex_);  // a timer owns it
};

}  // namespace barnabas::services::scan
