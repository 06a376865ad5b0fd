// All that the topic of a registry says, in Confluent's format.
#pragma once

#include <atomic>
#include <map>
#include <optional>
#include <set>

#include "services/registry/content.h"

namespace barnabas::registry {

struct Record {
  std::string key;
  std::optional<std::string> value;  // none: a tombstone
};
using Records = std::vector<Record>;

// What an id of a context stands for.
struct Entry {
  Content content;
  std::string guid;
  std::set<std::pair<std::string, std::int32_t>> users = {};  // subjects and versions, also deleted ones
  // Equal for schemas that may be the same; 0 until a route has parsed the schema. Routes share the state.
  // The second one is for Protobuf requests in base64.
  mutable std::atomic<std::size_t> fingerprints[2] = {};
};

struct Version {
  std::int32_t id = 0;
  const Entry* entry = nullptr;
  bool is_deleted = false;  // softly
  std::int64_t timestamp_ms = 0;
};
using Versions = std::map<std::int32_t, Version>;

struct Context {
  std::map<std::int32_t, Entry> entries;  // by id
  std::int32_t highest_id = 0;            // that was ever seen
  bool is_listed = false;                 // it has a CONTEXT record
};

template <class T>
using ByName = std::map<std::string, T, std::less<>>;

// The scope of settings and modes is a subject, a context such as ":.name:", or "" for the default context.
enum class Scoped : std::uint8_t { kSettings, kMode };

// A core without I/O: only apply() changes it. Subjects have their full names.
class State {
 public:
  State() = default;
  State(const State&) = delete;

  // Returns why the record is skipped, or an empty text.
  std::string apply(std::string_view key, std::optional<std::string_view> value, std::int64_t offset,
                    std::int64_t timestamp_ms);
  // After the topic was lost, records with the old ids may still exist.
  void keep_highest_ids(const State& earlier);

  const ByName<Versions>& subjects() const { return subjects_; }  // none is empty
  const Versions& versions(std::string_view subject) const;
  const ByName<Context>& contexts() const { return contexts_; }
  const Context& context(std::string_view name) const;
  // The contexts and ids of a GUID.
  const std::set<std::pair<std::string, std::int32_t>>& ids_of(std::string_view guid) const;
  // The scope's own settings, or its {"mode": ...}; null if it has none.
  const Value& own(Scoped kind, std::string_view scope) const;
  const ByName<Value>& all(Scoped kind) const { return scoped_[static_cast<std::size_t>(kind)]; }

  // About its memory.
  std::size_t bytes() const;

  // The records for changes.
  static Record version_record(std::string_view subject, std::int32_t number, std::int32_t id,
                               const Content& content, bool is_deleted);
  static Record scope_record(Scoped kind, std::string_view scope, const Value& members);
  static Record subject_deletion(std::string_view subject, std::int32_t last_version);
  static Record context_record(std::string_view name);
  // Keeps an id from being given out again after compaction has removed its last version.
  static Record id_mark(std::string_view context, std::int32_t id);
  // Tombstones for the key of `record`, one for each way in which the topic has spelled it.
  void add_removal(const Record& record, Records& records) const;

 private:
  std::string apply_version(const std::string& subject, const Value& key, const Value& value,
                            bool is_doubtful, std::int64_t timestamp_ms);
  void apply_deletion(const std::string& subject, const Value& value);
  void clear(std::string_view scope);
  void remove(const std::string& subject, std::int32_t number);

  ByName<Versions> subjects_;
  ByName<Context> contexts_;
  ByName<std::set<std::pair<std::string, std::int32_t>>> ids_;
  ByName<Value> scoped_[2];
  ByName<std::set<std::string>> spellings_;  // by our key: the other ones
  std::size_t bytes_ = 0;                    // of the entries, the versions and the scopes
};

// Whether the subject is the scope, or is in the context that the scope names.
bool is_in_scope(std::string_view subject, std::string_view scope);

}  // namespace barnabas::registry
