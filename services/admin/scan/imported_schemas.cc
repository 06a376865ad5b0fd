#include "services/admin/scan/imported_schemas.h"

#include "client/registry/record_frame.h"

namespace barnabas::services::scan {
namespace {

constexpr const char* kUncheckedIds =
    "Some records seem to have schema ids, which stay unchanged and unchecked. With another registry than "
    "their original one, they may mean other schemas. ";
constexpr const char* kGuessedSchemas =
    "The export took schemas from a topic that may belong to another registry than that of the producers. "
    "To be sure, export with --schema-registry while that registry answers.";
constexpr std::size_t kMaxUnmarkedIds = 5;

bool is_bundle_digest(std::string_view text) {
  return text.size() == 16 && text.find_first_not_of("0123456789abcdef") == std::string_view::npos;
}

}  // namespace

ImportedSchemas::ImportedSchemas(Job& job, std::string_view earlier, std::set<std::string>& warnings)
    : job_(job), schemas_(job.service, job.rights), finder_(job, schemas_), warnings_(warnings) {
  if (earlier.empty()) return;
  for (const std::string& pair : split(earlier, '.')) {
    const bool is_key = pair.starts_with('k');
    const std::vector<std::string> parts = split(pair.substr(is_key ? 1 : 0), '-');
    const auto id = parts.size() == 2 ? parse_number<std::int32_t>(parts[1]) : std::nullopt;
    if (id && is_bundle_digest(parts[0]))
      ids_[{parts[0], is_key}] = *id;
    else
      job.bad_request("'schema_ids' must be that of the previous response.");
  }
}

void ImportedSchemas::add(const Json& line, NewRecord& record) {
  for (const bool is_key : {true, false}) {
    const auto& bytes = is_key ? record.key : record.value;
    const auto frame = bytes ? named_schema(*bytes, record.headers, is_key) : std::nullopt;
    if (!frame) continue;
    const char* const name = is_key ? "key_schema" : "value_schema";
    const Json* mark = JsonFields(line).any(name);
    if (mark == nullptr || !mark->contains("digest")) {
      if (is_likely_frame(*frame, bytes->size(), is_key) || schema_header_in(record.headers, is_key))
        has_unmarked_frame_ = true;
      else if (frame->guid.empty())
        unmarked_ids_.insert(frame->id);
      if (unmarked_ids_.size() > kMaxUnmarkedIds) unmarked_ids_.erase(std::prev(unmarked_ids_.end()));
      continue;
    }
    JsonFields fields(*mark);
    const std::string digest = fields.required_text("digest");
    if (!is_bundle_digest(digest)) fields.fail("'digest' must have 16 hexadecimal digits.");
    named_[{frame->id, frame->guid, digest, is_key, fields.boolean("is_guessed").value_or(false)}].push_back(
        &record);
    if (const Json* bundle = fields.array("bundle")) bundles_[digest] = bundle;
    if (!fields.error().empty()) job_.bad_request(concat(name, ": ", fields.error()));
  }
}

void ImportedSchemas::apply(bool is_dry_run) {
  for (const auto& [named, records] : named_) {
    if (schemas_.conversions.is_spent() || job_.requester.time_left() < std::chrono::seconds(1))
      job_.refuse("The schemas of these records take too long to read. Send fewer records at a time.");
    if (job_.failed()) return;
    const std::int32_t id = id_for(named, records.front()->topic, is_dry_run);
    if (!named.guid.empty() || id == named.id) continue;
    const bool is_key = named.is_key;
    for (NewRecord* record : records) {
      const auto header = schema_header_in(record->headers, is_key);
      Buffer& prefix = header ? *record->headers[*header].second : is_key ? *record->key : *record->value;
      store_be(&prefix[1], id);
      if (is_key && !header && record->partition)
        warnings_.insert(
            "A new schema id changes the hash of a key. Let the keys choose the partitions if producers will "
            "write the same keys.");
    }
  }
  if (!job_.failed()) warn_of_unmarked_ids();
}

// Bytes that may be a number can get another meaning only if the target knows their id.
void ImportedSchemas::warn_of_unmarked_ids() {
  for (const std::int32_t id : unmarked_ids_) {
    if (has_unmarked_frame_) break;
    const auto here = finder_.find({id});
    if (!here && !here.error().is_about_schema()) break;
    has_unmarked_frame_ = here.has_value();
  }
  if (has_unmarked_frame_) warnings_.insert(concat(kUncheckedIds, "Their lines have no schemas."));
}

std::int32_t ImportedSchemas::id_for(const Named& named, const std::string& topic, bool is_dry_run) {
  const auto known = ids_.find({named.digest, named.is_key});
  if (known != ids_.end() && (known->second != 0 || is_dry_run)) return known->second;
  const auto here = finder_.find({named.id, named.guid});
  // A schema that this import has registered for keys also needs the subject of values, and the reverse.
  const bool needs_subject = ids_.contains({named.digest, !named.is_key}) && bundles_.contains(named.digest);
  const bool is_same = here && here->digest == named.digest;
  if (is_same && here->is_from_topic && job_.service.has_registry())
    warnings_.insert(
        "The registry did not confirm the schema ids. They match the cluster's topic of schemas, which may "
        "belong to another registry.");
  if (is_same && !needs_subject) return named.id;
  // The clusters may share this registry, and a new id would then give the records another meaning.
  const bool is_contested = named.is_guessed && here && !is_same && here->has_subject_of(topic, named.is_key);
  const bool is_down = !here && here.error().may_pass();
  auto id = is_down        ? unexpected(error_of_registry(here.error()))
            : is_contested ? unexpected(ClusterError(ClusterError::Kind::kBadRequest, kGuessedSchemas))
                           : map_schema(named, topic, is_dry_run);
  if (id) return *id;
  const bool is_denied = !here && (here.error().status() == 401 || here.error().status() == 403);
  if (is_denied && id.error().kind != ClusterError::Kind::kRetriable) {
    warnings_.insert(concat(kUncheckedIds, here.error().message, " ", id.error().message));
    return named.id;
  }
  const char* const finding = here ? (is_same ? "lacks a subject" : "means another schema")
                              : here.error().code == client::RegistryError::kNoSchema ? "is unknown"
                                                                                      : "cannot be checked";
  id.error().message = concat(
      "The schema id ", named.guid.empty() ? concat(named.id) : named.guid, " ", finding, " in the target. ",
      id.error().message, " To write the bytes unchanged, use --keep-schema-ids or keep_schema_ids=true.");
  job_.fail(std::move(id.error()));
  return named.id;
}

Outcome<std::int32_t> ImportedSchemas::map_schema(const Named& named, const std::string& topic,
                                                  bool is_dry_run) {
  Job attempt(job_, job_.requester);
  if (!job_.service.has_registry())
    attempt.refuse(
        "To map the ids, pass --schema-registry with the target's registry, or set admin.schema.registry.url "
        "in the broker.");
  if (!bundles_.contains(named.digest))
    attempt.refuse(concat("The line with the digest ", named.digest, " and its bundle is missing."));
  if (ids_.size() >= kMaxSchemas)
    attempt.refuse(concat("An import can map at most ", kMaxSchemas, " schemas."));
  std::int32_t id = 0;
  if (!attempt.failed() && !is_dry_run)
    id = register_bundle(attempt, schemas_, *bundles_.at(named.digest),
                         client::subject_of(topic, named.is_key));
  // A GUID is computed from the schema, its metadata and its references, so it never means another schema.
  if (!named.guid.empty() && id != 0 && !schemas_.by_frame({0, named.guid}, {}))
    attempt.refuse("The schema gets another GUID in this registry.");
  if (attempt.failed()) return unexpected(attempt.error());
  warnings_.insert(
      "The records get the ids that their schemas have in this registry. A missing schema becomes the latest "
      "version of its subject.");
  if (named.is_guessed) warnings_.insert(kGuessedSchemas);
  return ids_[{named.digest, named.is_key}] = id;
}

std::string ImportedSchemas::mapping() const {
  std::string text;
  for (const auto& [use, id] : ids_)
    text += concat(text.empty() ? "" : ".", use.second ? "k" : "", use.first, '-', id);
  return text;
}

}  // namespace barnabas::services::scan
