#include "client/registry/registry_client.h"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "common/resources/memory_shares.h"
#include "network/http/urls.h"

namespace barnabas::client {
namespace {

using json::Value;

constexpr std::size_t kEntryBytes = 1024;  // counted for each entry, beside its texts

std::string subject_path(std::string_view subject) {
  return "/subjects/" + http::percent_encode(subject);
}

std::string version_path(std::string_view subject, std::int32_t version) {
  // A schema may refer to a version that is deleted softly.
  return concat(subject_path(subject), "/versions/",
                version == serde::kLatestVersion ? "latest" : concat(version, "?deleted=true"));
}

std::string context_query(std::string_view subject) {
  return serde::context_of(subject) == "." ? "" : "?subject=" + http::percent_encode(subject);
}

FromRegistry<Value> parsed(const FromRegistry<std::string>& body) {
  if (!body) return unexpected(body.error());
  auto value = json::parse(*body, {.what = "The registry's answer"});
  if (!value) return unexpected(RegistryError{.message = std::move(value.error())});
  return std::move(*value);
}

// A list about a schema; empty if the registry has no such schema.
FromRegistry<Value> list_in(const FromRegistry<std::string>& body) {
  if (!body && body.error().code == RegistryError::kNoSchema) return Value::array();
  auto list = parsed(body);
  if (list && !list->is_array())
    return unexpected(RegistryError{.message = "The registry's answer is no list."});
  return list;
}

// A gateway's page with status 200 has no schema. That error may pass, unlike that of an invalid schema.
FromRegistry<serde::Source> source_in(const FromRegistry<Value>& answer) {
  if (!answer) return unexpected(answer.error());
  if (json::text_member(*answer, "schema") == nullptr)
    return unexpected(RegistryError{.message = "The registry's answer has no schema."});
  auto source = serde::read_source(*answer);
  if (!source) return unexpected(RegistryError{RegistryError::kInvalidSchema, std::move(source.error())});
  return std::move(*source);
}

std::int32_t number_in(const Value& object, std::string_view name) {
  const Value* value = json::member(object, name);
  return value != nullptr ? static_cast<std::int32_t>(json::integer_in(*value, 0, INT32_MAX).value_or(0)) : 0;
}

}  // namespace

FromRegistry<std::string> RegistryClient::ask(const std::string& method, const std::string& target,
                                              const std::string& body) const {
  auto response = transport_(method, target, body);
  if (!response)
    return unexpected(
        RegistryError{.message = concat("The schema registry does not answer: ", response.error(), ".")});
  if (response->status / 100 == 2) return std::move(response->body);
  const Value error = json::parse(response->body).value_or(Value());
  const std::string* message = json::text_member(error, "message");
  const int code = number_in(error, "error_code");
  return unexpected(RegistryError{
      code / 100 == response->status ? code : response->status,
      message != nullptr ? *message
                         : concat("The schema registry answers with status ", response->status, ".")});
}

void RegistryClient::forget_before(Time time) {
  const MutexLock lock(mutex_);
  forgotten_before_ = std::max(forgotten_before_, time);
}

bool RegistryClient::is_fresh(const Entry& entry) const {
  return entry.end == Time::max() ||
         (entry.asked >= forgotten_before_ && std::chrono::steady_clock::now() < entry.end);
}

void RegistryClient::make_room(std::size_t bytes) {
  if ((cached_bytes_ += bytes) <= shares::kSchemaCache.size()) return;
  cache_.clear();
  cached_bytes_ = 0;
}

RegistryClient::Entry RegistryClient::cached(const std::string& target, const std::string& body,
                                             bool is_constant) {
  const std::string key = target + body;
  {
    const MutexLock lock(mutex_);
    const auto found = cache_.find(key);
    if (found != cache_.end() && is_fresh(found->second)) return found->second;
  }
  const Time asked = std::chrono::steady_clock::now();
  Entry entry{ask(body.empty() ? "GET" : "POST", target, body), asked, Time::max()};
  // Only schemas are constant. A gateway's page must not take the place of one.
  if (!is_constant || !entry.body || json::text_member(json::parse_or_null(*entry.body), "schema") == nullptr)
    entry.end = std::chrono::steady_clock::now() + kFreshTime;
  const MutexLock lock(mutex_);
  const auto before = cache_.find(key);
  if (before != cache_.end() && entry.body && before->second.body.value_or("") == *entry.body)
    entry.known = before->second.is_uncertain ? KnownSchema() : before->second.known;
  else
    make_room(kEntryBytes + key.size() + (entry.body ? entry.body->size() : 0));
  return cache_.insert_or_assign(key, std::move(entry)).first->second;
}

FromRegistry<serde::SchemaPtr> RegistryClient::parse(const serde::Source& source, std::string_view context) {
  int code = RegistryError::kInvalidSchema;
  const auto find = [&](const serde::Reference& reference) -> Result<serde::Source, std::string> {
    const std::string path = version_path(reference.subject, reference.version);
    auto found = source_in(parsed(cached(path, {}, false).body));
    if (found) return std::move(*found);
    const bool is_missing = found.error().code / 100 == 404;  // a gateway's 404 has no such code
    if (!is_missing) code = found.error().code;
    return unexpected(std::move(found.error().message));
  };
  auto schema = serde::parse_source(source, context, find, serde::Origin::kStored);
  if (!schema) return unexpected(RegistryError{code, std::move(schema.error())});
  return std::move(*schema);
}

FromRegistry<KnownSchema> RegistryClient::schema_at(const std::string& target, std::string_view context,
                                                    bool is_constant, std::int32_t id) {
  {
    const MutexLock lock(mutex_);
    const auto found = cache_.find(target);
    if (found != cache_.end() && found->second.known.schema && is_fresh(found->second))
      return found->second.known;
  }
  Entry entry = cached(target, {}, is_constant);
  if (entry.known.schema) return entry.known;
  const auto answer = parsed(entry.body);
  const auto source = source_in(answer);
  if (!source) return unexpected(source.error());
  // A version that is deleted for good may return with another schema, before this one was registered.
  const bool has_references = !source->references.empty();
  if (has_references) forget_before(entry.asked);
  auto schema = parse(*source, context);
  if (!schema) return unexpected(std::move(schema.error()));
  const KnownSchema known{id != 0 ? id : number_in(*answer, "id"), std::move(*schema)};
  const MutexLock lock(mutex_);
  if (const auto found = cache_.find(target); found != cache_.end() && found->second.asked == entry.asked) {
    entry.known = known;
    // A GUID covers only the names of the references.
    entry.is_uncertain = has_references && known.id == 0;
    if (entry.is_uncertain) entry.end = std::chrono::steady_clock::now() + kFreshTime;
    make_room(known.schema->memory_bytes());
    cache_.insert_or_assign(target, std::move(entry));
  }
  return known;
}

FromRegistry<KnownSchema> RegistryClient::by_id(std::int32_t id, std::string_view subject) {
  return schema_at(concat("/schemas/ids/", id, context_query(subject)), serde::context_of(subject), true, id);
}

FromRegistry<KnownSchema> RegistryClient::by_frame(const serde::Frame& frame, std::string_view subject) {
  if (frame.guid.empty()) return by_id(frame.id, subject);
  return schema_at("/schemas/guids/" + frame.guid, serde::context_of(subject), true);
}

FromRegistry<KnownSchema> RegistryClient::by_version(std::string_view subject, std::int32_t version) {
  return schema_at(version_path(subject, version), serde::context_of(subject), false);
}

FromRegistry<KnownSchema> RegistryClient::post(const std::string& target, std::string_view subject,
                                               const serde::Source& source) {
  Value request = {{"schema", source.text}};
  if (source.format != serde::Format::kAvro) request["schemaType"] = name_of(source.format);
  if (!source.references.empty()) request["references"] = json_of(source.references);
  const auto answer = parsed(cached(target, json::print(request), false).body);
  if (!answer) return unexpected(answer.error());
  const std::int32_t id = number_in(*answer, "id");
  {
    // They may date from before the registration.
    const MutexLock lock(mutex_);
    std::erase_if(cache_,
                  [&](const auto& one) { return !one.second.body && one.first.starts_with("/schemas/"); });
    cache_.erase(version_path(subject, serde::kLatestVersion));
  }
  return by_id(id, subject);
}

FromRegistry<KnownSchema> RegistryClient::add(std::string_view subject, const serde::Source& source) {
  return post(subject_path(subject) + "/versions", subject, source);
}

FromRegistry<KnownSchema> RegistryClient::find(std::string_view subject, const serde::Source& source) {
  return post(subject_path(subject), subject, source);
}

FromRegistry<std::vector<std::string>> RegistryClient::subjects_of(const serde::Frame& frame,
                                                                   std::string_view subject,
                                                                   bool with_deleted) {
  FromRegistry<std::vector<std::string>> names;
  std::int32_t id = frame.id;
  if (!frame.guid.empty()) {
    const auto ids = list_in(cached(concat("/schemas/guids/", frame.guid, "/ids"), {}, false).body);
    if (!ids) return unexpected(ids.error());
    for (const Value& one : *ids) {
      const std::string* context = json::text_member(one, "context");
      if (context != nullptr && *context == serde::context_of(subject)) id = number_in(one, "id");
    }
  }
  if (id < 0) return names;
  std::string query = context_query(subject);
  if (with_deleted) query += query.empty() ? "?deleted=true" : "&deleted=true";
  const auto versions = list_in(cached(concat("/schemas/ids/", id, "/versions", query), {}, false).body);
  if (!versions) return unexpected(versions.error());
  for (const Value& one : *versions) {
    if (const std::string* name = json::text_member(one, "subject")) names->push_back(*name);
  }
  return names;
}

FromRegistry<bool> RegistryClient::belongs_to(const serde::Frame& frame, std::string_view subject) {
  const auto names = subjects_of(frame, subject);
  if (!names) return unexpected(names.error());
  return std::ranges::count(*names, subject) > 0;
}

}  // namespace barnabas::client
