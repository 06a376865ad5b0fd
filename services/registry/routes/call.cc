#include "services/registry/routes/call.h"

#include <algorithm>

#include "client/registry/record_frame.h"
#include "common/encoding/text_encoding.h"
#include "common/resources/large_work.h"
#include "common/strings/letter_case.h"

namespace barnabas::registry {
namespace {

constexpr std::size_t kMaxSubjectBytes = 1000;
constexpr std::string_view kAllContexts = ":*:";
constexpr std::string_view kEverywhere = ":.__GLOBAL:";

// The scopes whose settings apply, the nearest first.
std::array<std::string, 3> chain_of(std::string_view scope) {
  return {std::string(scope), serde::in_context(serde::context_of(scope), ""), std::string(kEverywhere)};
}

unexpected<Failure> forbidden(std::string_view user, std::string_view scope) {
  return failure(Code::kForbidden, "The ACLs do not allow this for ", user,
                 serde::without_context(scope).empty() ? "." : concat(" and the subject '", scope, "'."));
}

}  // namespace

bool Call::flag(std::string_view name) const {
  return http::parse_flag(request.query_value(name).value_or("")).value_or(false);
}

Shown Call::shown() const {
  return flag("deletedOnly") ? Shown::kDeleted : flag("deleted") ? Shown::kAll : Shown::kLive;
}

std::string Call::qualified(std::string_view name) const {
  const auto given = request.parameters.find("context");
  std::string context = given != request.parameters.end() ? given->second : ".";
  std::erase(context, ':');
  return serde::in_context(context.starts_with('.') ? context : "." + context, name);
}

Outcome<std::string> Call::scope() const {
  const auto given = request.parameters.find("subject");
  std::string name = qualified(given != request.parameters.end() ? given->second : "");
  const std::string_view own = serde::without_context(name);
  if (name.size() > kMaxSubjectBytes || !is_utf8(name) || own == "__GLOBAL" || own == "__EMPTY" ||
      own.starts_with(":.") ||
      std::ranges::any_of(name, [](unsigned char one) { return one < 0x20 || one == 0x7f; }))
    return failure(Code::kInvalidSubject, "A subject has up to ", kMaxSubjectBytes,
                   " bytes of UTF-8 without control characters, and is neither __GLOBAL nor __EMPTY.");
  if (!may(right, name, security::Audit::kAll)) return forbidden(request.user, name);
  return name;
}

Outcome<std::string> Call::subject() const {
  auto name = scope();
  if (!name) return name;
  if (const std::string* alias = json::text_member(state.own(Scoped::kSettings, *name), "alias");
      alias != nullptr && !alias->empty()) {
    name = serde::in_context(serde::context_of(*name), *alias);
    if (!may(right, *name, security::Audit::kAll)) return forbidden(request.user, *name);
  }
  if (serde::without_context(*name).empty() || name->starts_with(kEverywhere))
    return failure(Code::kInvalidSubject, "'", *name, "' is no subject.");
  return name;
}

Outcome<std::string> Call::subject_to_read() const {
  auto name = subject();
  if (!name || !state.versions(*name).empty() || serde::context_of(*name) != ".") return name;
  for (const auto& [context, unused] : state.contexts()) {
    std::string other = serde::in_context(context, *name);
    if (newest(state.versions(other), shown()) != nullptr && sees(other)) return other;
  }
  return name;
}

bool Call::lists(std::string_view subject, bool of_all_contexts) const {
  const bool is_wide = of_all_contexts && !request.parameters.contains("context");
  const std::string prefix = request.query_value("subjectPrefix").value_or(is_wide ? ":*:" : "");
  if (prefix.starts_with(kAllContexts))
    return serde::without_context(subject).starts_with(prefix.substr(kAllContexts.size())) && sees(subject);
  const std::string full = qualified(prefix);
  return subject.starts_with(full) && serde::context_of(subject) == serde::context_of(full) && sees(subject);
}

Outcome<const Numbered*> Call::version(std::string_view subject, Shown wanted) const {
  const std::string text = lower_case(trim(request.parameter("version")));
  const auto number = text == "latest" ? serde::kLatestVersion : parse_number<std::int32_t>(text).value_or(0);
  if (number < 1 && number != serde::kLatestVersion)
    return failure(Code::kInvalidVersion, "A version is a number from 1 to ", INT32_MAX, ", or 'latest'.");
  const Versions& versions = state.versions(subject);
  if (newest(versions, wanted) == nullptr) return no_subject(subject);
  if (number == serde::kLatestVersion && newest(versions) != nullptr) return newest(versions);
  const auto found = versions.find(number);
  if (found == versions.end() || !is_shown(found->second, wanted))
    return failure(Code::kNoVersion, "Version ", number, " not found in the subject '", subject, "'.");
  return &*found;
}

Outcome<Value> Call::body() const {
  auto value = json::parse(request.body, {.what = "The body", .refuses_duplicates = false});
  if (!value) return failure(Code::kBadRequest, value.error());
  if (!value->is_object()) return failure(Code::kBadRequest, "The body must be a JSON object.");
  return std::move(*value);
}

bool Call::may(Operation operation, std::string_view subject, security::Audit audit) const {
  if (options.authorizer == nullptr || request.user.empty()) return true;
  const security::Subject user{request.user, request.address, "SchemaRegistry"};
  if (serde::without_context(subject).empty())  // serializers read the global settings
    return operation == Operation::kDescribe ||
           options.authorizer->allows(user, operation, security::ResourceType::kCluster, "kafka-cluster",
                                      audit);
  return options.authorizer->allows(user, operation, security::ResourceType::kTopic,
                                    client::topic_of(subject), audit);
}

Value Call::settings(std::string_view scope) const {
  Value all = Value::object();
  for (const std::string& one : chain_of(scope)) {
    if (state.own(Scoped::kSettings, one).is_null()) continue;
    all = state.own(Scoped::kSettings, one);
    if (one != scope) all.erase("alias");
    break;
  }
  if (json::text_member(all, "compatibilityLevel") == nullptr)
    all["compatibilityLevel"] = options.compatibility;
  return all;
}

std::string Call::mode(std::string_view scope) const {
  const std::string* nearest = nullptr;
  for (const std::string& one : chain_of(scope)) {
    const std::string* own = json::text_member(state.own(Scoped::kMode, one), "mode");
    if (own != nullptr && (nearest == nullptr || *own == "READONLY_OVERRIDE")) nearest = own;
  }
  return nearest != nullptr ? *nearest : "READWRITE";
}

Outcome<void> Call::check_writable(std::string_view scope) const {
  if (!mode(scope).starts_with("READONLY")) return {};
  return failure(Code::kNotPermitted, scope.empty() ? "The registry" : concat("'", scope, "'"),
                 " is in read-only mode.");
}

Outcome<void> Call::check_room(std::size_t more_bytes) const {
  if (std::cmp_less_equal(state.bytes() + more_bytes, options.most_state_bytes)) return {};
  return failure(Code::kNotPermitted, "The registry is full: its schemas and settings may take ",
                 options.most_state_bytes,
                 " bytes of memory. Delete schemas permanently, or give the container more memory.");
}

Outcome<serde::SchemaPtr> Call::parse(const serde::Source& source, std::string_view subject,
                                      serde::Origin origin) const {
  const auto find = [this](const serde::Reference& reference) -> Result<serde::Source, std::string> {
    const Versions& versions = state.versions(reference.subject);
    const Numbered* last = newest(versions);
    const auto found =
        versions.find(reference.version < 0 && last != nullptr ? last->first : reference.version);
    if (found != versions.end()) return found->second.entry->content.source;
    return unexpected(concat("The reference '", reference.name, "' names version ", reference.version,
                             " of the subject '", reference.subject, "', which does not exist."));
  };
  auto schema = serde::parse_source(source, serde::context_of(subject), find, origin);
  if (!schema) return failure(Code::kInvalidSchema, "Invalid schema. ", schema.error());
  return std::move(*schema);
}

void Call::describe(const Entry& entry, std::string_view subject, Value& object) const {
  // The response is copied. That of an interrupted request is dropped.
  if (!LargeWork::note(4 * bytes_in(entry.content))) return write_content({}, object);
  object["guid"] = entry.guid;
  write_content(entry.content, object);
  if (request.query_value("referenceFormat") == "qualified" && object.contains("references")) {
    for (Value& reference : object["references"])
      reference["subject"] =
          serde::in_context(serde::context_of(subject), reference["subject"].get<std::string>());
  }
  if (request.query_value("findTags")) {
    if (const auto schema = parse(entry.content.source, subject))
      object["schemaTags"] = found_tags(*this, **schema);
  }
  const std::string style =
      lower_case(request.query_value("format").value_or(wants_serialized ? "serialized" : ""));
  const serde::Format format = entry.content.source.format;
  const bool is_avro = format == serde::Format::kAvro;
  if (format == serde::Format::kJson || style != (is_avro ? "resolved" : "serialized")) return;
  if (const auto schema = parse(entry.content.source, subject))
    object["schema"] = (*schema)->text(is_avro ? serde::Style::kResolved : serde::Style::kSerialized);
}

Value Call::described(std::string_view subject, const Numbered& numbered) const {
  const auto& [number, version] = numbered;
  Value object = {{"subject", subject}, {"version", number}, {"id", version.id}};
  describe(*version.entry, subject, object);
  object["ts"] = version.timestamp_ms;
  object["deleted"] = version.is_deleted;
  return object;
}

Reply Call::page(Value list, std::size_t most) const {
  const auto given = [this](std::string_view name) {
    return parse_number<std::size_t>(request.query_value(name).value_or("")).value_or(0);
  };
  const std::size_t limit = given("limit") > 0 ? std::min(given("limit"), most) : most;
  Value part = Value::array();
  for (std::size_t at = given("offset"); at < list.size() && part.size() < limit; ++at)
    part.push_back(std::move(list[at]));
  return reply(part);
}

unexpected<Failure> no_subject(std::string_view subject) {
  return failure(Code::kNoSubject, "Subject '", subject, "' not found.");
}

const Numbered* newest(const Versions& versions, Shown shown) {
  const auto found = std::find_if(versions.rbegin(), versions.rend(),
                                  [shown](const Numbered& one) { return is_shown(one.second, shown); });
  return found != versions.rend() ? &*found : nullptr;
}

std::vector<Referrer> referrers_of(const State& state, std::string_view subject) {
  std::vector<Referrer> referrers;
  for (const auto& [name, versions] : state.subjects()) {
    for (const Numbered& version : versions) {
      for (const serde::Reference& reference : version.second.entry->content.source.references) {
        if (serde::in_context(serde::context_of(name), reference.subject) == subject)
          referrers.push_back({name, version, reference.version});
      }
    }
  }
  return referrers;
}

}  // namespace barnabas::registry
