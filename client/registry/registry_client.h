// A client of a schema registry's HTTP API, ours or another.
#pragma once

#include <chrono>
#include <functional>
#include <string>
#include <vector>

#include "common/mutex.h"
#include "common/strings/text_map.h"
#include "network/http/client.h"
#include "security/setting_lookup.h"
#include "serde/framing.h"
#include "serde/source.h"

namespace barnabas::client {

struct RegistryError {
  static constexpr int kUnreachable = 0;
  static constexpr int kNoSchema = 40403;
  static constexpr int kInvalidSchema = 42201;

  int code = kUnreachable;   // the registry's error_code
  std::string message = {};  // a sentence

  int status() const { return code >= 10000 ? code / 100 : code; }
  bool is_not_found() const { return status() == 404; }
  // Whether another attempt may succeed.
  bool may_pass() const {
    return code == kUnreachable || status() == 408 || status() == 429 || status() >= 500;
  }
  // Whether the registry itself has said that a schema is missing or invalid. Other errors, such as a refused
  // login or a gateway's 404, say nothing about the schema.
  bool is_about_schema() const { return code == kNoSchema || code == kInvalidSchema; }
};

template <class T>
using FromRegistry = Result<T, RegistryError>;

// Sends a request to the registry and blocks. `target` is the path with its query. Any thread.
using RegistryTransport = std::function<Result<http::Response, std::string>(
    const std::string& method, const std::string& target, const std::string& body)>;

// HTTP, with the settings of Confluent's serializers: schema.registry.url (a list, tried in order; an address
// may have a user and a password), basic.auth.user.info, bearer.auth.token and schema.registry.ssl.*.
Result<RegistryTransport, std::string> registry_transport(const security::SettingLookup& settings);
// With only schema.registry.url.
Result<RegistryTransport, std::string> registry_transport(const std::string& urls);

struct KnownSchema {
  std::int32_t id = 0;  // 0 if it was asked for by its GUID
  serde::SchemaPtr schema = {};
};

// Any thread. Calls block while they ask the registry. The schema of an id is cached until the cache is full;
// versions, lists and errors for kFreshTime.
class RegistryClient {
 public:
  static constexpr std::chrono::seconds kFreshTime{1};

  explicit RegistryClient(RegistryTransport transport) : transport_(std::move(transport)) {}

  // `subject` only chooses the context.
  FromRegistry<KnownSchema> by_id(std::int32_t id, std::string_view subject = {});
  FromRegistry<KnownSchema> by_frame(const serde::Frame& frame, std::string_view subject = {});
  FromRegistry<KnownSchema> by_version(std::string_view subject,
                                       std::int32_t version = serde::kLatestVersion);
  // Registers the schema, unless the subject has it.
  FromRegistry<KnownSchema> add(std::string_view subject, const serde::Source& source);
  // Fails with 40401 or 40403 unless the subject has the schema.
  FromRegistry<KnownSchema> find(std::string_view subject, const serde::Source& source);
  // Gets only the references from the registry.
  FromRegistry<serde::SchemaPtr> parse(const serde::Source& source, std::string_view context);
  // The subjects that have the schema of the frame, in the context of `subject`; none for an unknown schema.
  FromRegistry<std::vector<std::string>> subjects_of(const serde::Frame& frame, std::string_view subject,
                                                     bool with_deleted = false);
  // Whether the schema of the frame is a version of the subject.
  FromRegistry<bool> belongs_to(const serde::Frame& frame, std::string_view subject);

  // Later calls use no error, list or latest version that was requested before `time`.
  void forget_before(std::chrono::steady_clock::time_point time);

  // The body of a successful response, without the cache.
  FromRegistry<std::string> ask(const std::string& method, const std::string& target,
                                const std::string& body = {}) const;

 private:
  using Time = std::chrono::steady_clock::time_point;
  struct Entry {
    FromRegistry<std::string> body;
    Time asked;
    Time end;
    KnownSchema known = {};     // once the body is parsed
    bool is_uncertain = false;  // the same body may stand for another schema later
  };

  bool is_fresh(const Entry& entry) const REQUIRES(mutex_);
  void make_room(std::size_t bytes) REQUIRES(mutex_);
  Entry cached(const std::string& target, const std::string& body, bool is_constant);
  FromRegistry<KnownSchema> schema_at(const std::string& target, std::string_view context, bool is_constant,
                                      std::int32_t id = 0);
  FromRegistry<KnownSchema> post(const std::string& target, std::string_view subject,
                                 const serde::Source& source);

  const RegistryTransport transport_;
  Mutex mutex_;
  TextMap<Entry> cache_ GUARDED_BY(mutex_);  // by target and body
  std::size_t cached_bytes_ GUARDED_BY(mutex_) = 0;
  Time forgotten_before_ GUARDED_BY(mutex_) = {};
};

}  // namespace barnabas::client
