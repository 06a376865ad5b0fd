// The routes that receive a schema: they register it, look it up or test it.
#include <algorithm>

#include "common/encoding/base64.h"
#include "common/hashing/crc32c.h"
#include "common/resources/large_work.h"
#include "common/strings/joined.h"
#include "serde/protobuf_options.h"
#include "services/registry/routes/call.h"

namespace barnabas::registry {
namespace {

using serde::Style;

constexpr const char* kReservedProperty = "confluent:reserved";
constexpr const char* kDefaults[] = {"defaultMetadata", "overrideMetadata", "defaultRuleSet",
                                     "overrideRuleSet"};

// The schema of a request.
struct Offer {
  std::string subject;
  Value settings;
  Content content = {};  // with the text as it would be stored
  serde::SchemaPtr schema = {};
  std::string meaning = {};     // see meaning_of()
  std::size_t fingerprint = 0;  // 0 until the meaning is needed
  Style style = Style::kStored;
  std::optional<std::int32_t> id = {};
  std::optional<std::int32_t> version = {};
  bool wants_latest = false;  // the request has the version -1
  bool is_numbered = false;   // as a new version, it gets kVersionProperty
};

Value without_number(Value metadata) {
  if (property_of(metadata, kVersionProperty) == nullptr) return metadata;
  metadata["properties"].erase(kVersionProperty);
  if (metadata["properties"].empty()) metadata.erase("properties");
  return metadata.empty() ? Value() : metadata;
}

// The normalized text; for Avro, with its references written out. For a request in base64, it has only what
// a compiler keeps of the text.
std::string meaning_of(const Call& call, const Offer& offer, const serde::Schema& schema,
                       const serde::Source& source) {
  if (call.wants_serialized)
    if (const auto compiled =
            call.parse({source.format, schema.text(Style::kSerialized), source.references}, offer.subject))
      return (*compiled)->text(Style::kNormalized);
  if (source.format == serde::Format::kAvro && !source.references.empty())
    if (const auto whole =
            serde::parse_schema(source.format, schema.text(Style::kResolved), {}, serde::Origin::kStored))
      return (*whole)->text(Style::kNormalized);
  return schema.text(Style::kNormalized);
}

std::size_t fingerprint_of(const Call& call, const std::string& meaning) {
  return std::hash<std::string>()(call.wants_serialized ? serde::with_options_of(meaning, "") : meaning) | 1;
}

// Replaces the version -1, and refuses references that a new schema may not have.
Outcome<void> settle_references(const Call& call, Offer& offer, bool is_new) {
  for (serde::Reference& reference : offer.content.source.references) {
    const std::string subject = serde::in_context(serde::context_of(offer.subject), reference.subject);
    if (!call.sees(subject))
      return failure(Code::kForbidden, "The ACLs do not let ", call.request.user, " see the subject '",
                     subject, "'.");
    const Versions& versions = call.state.versions(subject);
    if (reference.version == serde::kLatestVersion && newest(versions) != nullptr)
      reference.version = newest(versions)->first;
    if (is_new && versions.contains(reference.version) && versions.at(reference.version).is_deleted)
      return failure(Code::kInvalidSchema, "Invalid schema. The reference '", reference.name,
                     "' names a deleted version.");
  }
  if (offer.style == Style::kNormalized) std::ranges::sort(offer.content.source.references);
  return {};
}

// Parses the schema as leniently as a stored one, since it may be one.
Outcome<Offer> read_offer(Call& call, const std::string& subject, const Value& body) {
  auto content = read_content(body);
  if (!content) return unexpected(std::move(content.error()));
  call.wants_serialized = content->source.format == serde::Format::kProtobuf &&
                          base64_decode(content->source.text, Base64::kStandard);
  Offer offer{subject, call.settings(subject), std::move(*content)};
  offer.id = json::integer_in(member_or_null(body, "id"), 1, INT32_MAX);
  offer.version = json::integer_in(member_or_null(body, "version"), 1, INT32_MAX);
  offer.wants_latest = member_or_null(body, "version") == serde::kLatestVersion;
  for (const std::string_view name : {"schemaTagsToAdd", "schemaTagsToRemove"})
    offer.wants_latest |= !offer.version && !member_or_null(body, name).empty();
  offer.is_numbered = offer.version || offer.wants_latest;
  if (call.flag("normalize") || member_or_null(offer.settings, "normalize") == true)
    offer.style = Style::kNormalized;
  // A request may change only the metadata or the rules.
  const Numbered* last = newest(call.state.versions(offer.subject));
  if (last != nullptr && offer.content.source.text.empty() &&
      !(offer.content.metadata.is_null() && offer.content.rule_set.is_null()))
    offer.content.source = last->second.entry->content.source;
  if (auto settled = settle_references(call, offer, false); !settled) return unexpected(settled.error());
  auto schema = call.parse(offer.content.source, offer.subject);
  if (!schema) return unexpected(std::move(schema.error()));
  auto tagged = retagged(call, subject, **schema, body);
  if (!tagged) return unexpected(std::move(tagged.error()));
  if (*tagged) {
    offer.content.source.text = std::move(**tagged);
    schema->reset();  // two parsed schemas need twice the memory
    schema = call.parse(offer.content.source, subject);
    if (!schema) return unexpected(std::move(schema.error()));
  }
  offer.schema = std::move(*schema);
  offer.content.source.text = offer.schema->text(offer.style);
  return offer;
}

Outcome<Offer> read_offer(Call& call, const Outcome<std::string>& subject) {
  if (!subject) return unexpected(subject.error());
  const auto body = call.body();
  if (!body) return unexpected(body.error());
  return read_offer(call, *subject, *body);
}

bool validates_fields(const Call& call, const Offer& offer) {
  const Value& setting = member_or_null(offer.settings, "validateFields");
  return setting.is_null() ? call.options.validates_fields : setting == true;
}

Outcome<void> check_as_new(const Call& call, Offer& offer) {
  if (auto settled = settle_references(call, offer, true); !settled) return settled;
  const bool is_strict = member_or_null(offer.settings, "validateNewSchemas") != false;
  serde::Source source = offer.content.source;
  // With validateFields, a Protobuf schema must import the references whose types it uses.
  if (source.format == serde::Format::kProtobuf && validates_fields(call, offer))
    std::erase_if(source.references, [&source](const serde::Reference& one) {
      return !source.text.contains(concat(" \"", one.name, "\";\n"));
    });
  // Also shows that the text can be read as it will be stored.
  const auto schema =
      call.parse(source, offer.subject, is_strict ? serde::Origin::kNew : serde::Origin::kStored);
  if (!schema) return unexpected(schema.error());
  return {};
}

// Takes metadata and rules from the latest version and from the settings. Returns whether they changed.
bool inherit(const Call& call, Offer& offer) {
  const Numbered* last = newest(call.state.versions(offer.subject));
  const auto combined = [&](Value Content::* part, std::string_view name, auto read, auto merge) {
    const Value& own = offer.content.*part;
    const auto setting = [&](std::string_view kind) {
      return read(member_or_null(offer.settings, concat(kind, name))).value_or(Value());
    };
    Value middle = own;
    if (own.is_null() && last != nullptr) {
      const Value& before = last->second.entry->content.*part;
      offer.is_numbered |= property_of(before, kVersionProperty) != nullptr;
      middle = without_number(before);
    }
    Value all = merge(merge(setting("default"), middle), setting("override"));
    return std::exchange(offer.content.*part, all) != all;
  };
  const bool has_metadata = combined(&Content::metadata, "Metadata", read_metadata, merged_metadata);
  return combined(&Content::rule_set, "RuleSet", read_rule_set, merged_rule_set) || has_metadata;
}

// Another registry may have printed the stored text. Java's generated classes send Avro without references.
// The fingerprint saves parsing each version again for each request.
bool prints_alike(const Call& call, Offer& offer, const Entry& entry) {
  const serde::Source& stored = entry.content.source;
  const serde::Source& own = offer.content.source;
  const bool is_written_out =
      own.format == serde::Format::kAvro && own.references.empty() && !stored.references.empty();
  if (!is_written_out && !std::ranges::is_permutation(own.references, stored.references)) return false;
  if (offer.fingerprint == 0) {
    offer.meaning = meaning_of(call, offer, *offer.schema, own);
    offer.fingerprint = fingerprint_of(call, offer.meaning);
  }
  std::atomic<std::size_t>& fingerprint = entry.fingerprints[call.wants_serialized ? 1 : 0];
  if (const std::size_t known = fingerprint; known != 0 && known != offer.fingerprint) return false;
  const auto schema = call.parse(stored, offer.subject);
  if (!schema) return false;
  const std::string meaning = meaning_of(call, offer, **schema, stored);
  if (!LargeWork::note(0)) return false;  // the meaning may be incomplete
  fingerprint = fingerprint_of(call, meaning);
  // The text of a serialized schema is only our way to print it.
  if (call.wants_serialized)
    return meaning == offer.meaning || meaning == serde::with_options_of(offer.meaning, meaning);
  if (offer.style == Style::kNormalized) return meaning == offer.meaning;
  return is_written_out ? (*schema)->text(Style::kResolved) == offer.schema->text()
                        : (*schema)->text(offer.style) == own.text;
}

// Unless `is_exact`, kVersionProperty counts only if the offer has it, and then the version's number may
// stand for it.
bool has_same_extras(const Content& own, const Numbered& version, bool is_exact) {
  const Content& stored = version.second.entry->content;
  const auto is_alike = [](const Value& one, const Value& other) {
    return one == other || (one.empty() && other.empty());
  };
  if (!is_alike(own.rule_set, stored.rule_set)) return false;
  if (is_exact || own.metadata == stored.metadata) return own.metadata == stored.metadata;
  const std::string* number = property_of(own.metadata, kVersionProperty);
  if (property_of(stored.metadata, kVersionProperty) != nullptr)
    return is_alike(own.metadata, without_number(stored.metadata));
  return number != nullptr && *number == concat(version.first) &&
         is_alike(without_number(own.metadata), stored.metadata);
}

// The newest version that is the offered schema; null if there is none.
const Numbered* find_same(const Call& call, Offer& offer, Shown shown) {
  const Versions& versions = call.state.versions(offer.subject);
  const Numbered* last = newest(versions);
  const auto find = [&](bool is_exact, auto is_same) -> const Numbered* {
    for (auto one = versions.rbegin(); one != versions.rend(); ++one) {
      const Entry& entry = *one->second.entry;
      if (is_shown(one->second, shown) && offer.version.value_or(one->first) == one->first &&
          entry.content.source.format == offer.content.source.format &&
          (!offer.wants_latest || &*one == last) && has_same_extras(offer.content, *one, is_exact) &&
          is_same(entry))
        return &*one;
    }
    return nullptr;
  };
  serde::Source sought = offer.content.source;
  const auto is_sought = [&sought](const Entry& entry) { return entry.content.source == sought; };
  if (const Numbered* same = find(true, is_sought)) return same;
  if (call.wants_serialized && !versions.empty()) {
    // This version comes before one that has the options, since another registry gave the client its id.
    sought.text = serde::with_options_of(sought.text, "");
    if (const Numbered* same = find(true, is_sought)) return same;
  }
  return find(false, [&](const Entry& entry) { return prints_alike(call, offer, entry); });
}

// Also tries the offer with what it inherits.
const Numbered* find_known(const Call& call, Offer& offer, Shown shown) {
  const Numbered* same = find_same(call, offer, shown);
  // A request without a rule set means the latest one rather than an empty one.
  if (same != nullptr &&
      (same->second.entry->content.rule_set.is_null() || !offer.content.rule_set.is_null()))
    return same;
  const Numbered* inheriting = inherit(call, offer) ? find_same(call, offer, shown) : nullptr;
  return inheriting != nullptr ? inheriting : same;
}

bool is_in_same_group(const Offer& offer, const Numbered& version) {
  const std::string* group = json::text_member(offer.settings, "compatibilityGroup");
  const auto group_of = [group](const Content& content) {
    const std::string* value = group != nullptr ? property_of(content.metadata, *group) : nullptr;
    return value != nullptr ? std::optional(*value) : std::nullopt;
  };
  return group_of(version.second.entry->content) == group_of(offer.content);
}

// The live versions that the level and the compatibility group select, the newest first.
std::vector<const Numbered*> versions_to_compare(const Call& call, const Offer& offer) {
  const bool is_transitive =
      json::text_member(offer.settings, "compatibilityLevel")->ends_with("_TRANSITIVE");
  const Versions& versions = call.state.versions(offer.subject);
  std::vector<const Numbered*> chosen;
  for (auto one = versions.rbegin(); one != versions.rend() && (is_transitive || chosen.empty()); ++one) {
    if (!one->second.is_deleted && is_in_same_group(offer, *one)) chosen.push_back(&*one);
  }
  return chosen;
}

std::set<std::string> reserved_fields(const Content& content) {
  const std::string* list = property_of(content.metadata, kReservedProperty);
  std::set<std::string> names;
  for (const std::string& name : split(list != nullptr ? *list : "", ',')) names.emplace(trim(name));
  names.erase("");
  return names;
}

// With validateFields, the schema must not use a reserved name, nor release one of the latest version.
std::vector<std::string> reservation_problems(const Call& call, const Offer& offer) {
  if (!validates_fields(call, offer)) return {};
  const std::set<std::string> reserved = reserved_fields(offer.content);
  std::vector<std::string> problems;
  for (const std::string& name : offer.schema->field_names())
    if (reserved.contains(name))
      problems.push_back(concat("The field '", name, "' is in ", kReservedProperty, "."));
  if (const Numbered* last = newest(call.state.versions(offer.subject))) {
    for (const std::string& name : reserved_fields(last->second.entry->content))
      if (!reserved.contains(name))
        problems.push_back(concat("'", name, "' must stay in ", kReservedProperty, "."));
  }
  problems.resize(std::min(problems.size(), serde::kMaxProblems));
  return problems;
}

// The problems with reserved fields, or with the first of the versions that has any.
std::vector<std::string> problems_with(const Call& call, const Offer& offer,
                                       const std::vector<const Numbered*>& versions) {
  const std::string& level = *json::text_member(offer.settings, "compatibilityLevel");
  const auto policy = member_or_null(offer.settings, "compatibilityPolicy") == "LENIENT"
                          ? serde::Policy::kLenient
                          : serde::Policy::kStrict;
  std::vector<std::string> problems = reservation_problems(call, offer);
  for (std::size_t at = 0; level != "NONE" && at < versions.size() && problems.empty(); ++at) {
    const auto& [number, version] = *versions[at];
    const auto old = call.parse(version.entry->content.source, offer.subject);
    if (!old) return {concat("Version ", number, " cannot be compared. ", old.error().message)};
    const auto add = [&](const serde::Schema& reader, const serde::Schema& writer, const std::string& roles) {
      for (const std::string& problem : reader.problems_reading(writer, policy))
        problems.push_back(concat(problem, " (", roles, ")"));
    };
    if (!level.starts_with("FORWARD"))
      add(*offer.schema, **old, concat("writer: version ", number, ", reader: the new schema"));
    if (!level.starts_with("BACKWARD"))
      add(**old, *offer.schema, concat("writer: the new schema, reader: version ", number));
  }
  return problems;
}

// After an import of the highest id. A deleted id must not return with another schema, so the choice follows
// from the schema, and lies far above the ids that were counted up.
std::int32_t id_below_highest(const Context& context, const std::string& guid) {
  constexpr std::uint32_t kHalf = 1U << 30;
  for (std::uint32_t place = crc32c(as_bytes(guid));; ++place)
    if (const auto id = static_cast<std::int32_t>(kHalf + place % kHalf); !context.entries.contains(id))
      return id;
}

Outcome<std::int32_t> choose_id(const Call& call, const Offer& offer) {
  const std::string_view name = serde::context_of(offer.subject);
  const Context& context = call.state.context(name);
  if (offer.id) {
    if (!call.may(Operation::kAlterConfigs, "", security::Audit::kAll))
      return failure(Code::kForbidden, "All subjects share the ids, so ", call.request.user,
                     " needs AlterConfigs on the cluster to choose one.");
    const auto used = context.entries.find(*offer.id);
    if (used == context.entries.end() || used->second.content == offer.content) return *offer.id;
    return failure(Code::kNotPermitted, "The id ", *offer.id, " belongs to another schema.");
  }
  const std::string guid = guid_of(offer.content);
  for (const auto& [other, id] : call.state.ids_of(guid)) {
    if (other == name && context.entries.at(id).content == offer.content) return id;
  }
  return context.highest_id < INT32_MAX ? context.highest_id + 1 : id_below_highest(context, guid);
}

Outcome<std::int32_t> choose_version(const Call& call, const Offer& offer, bool imports) {
  const Versions& versions = call.state.versions(offer.subject);
  if (imports && offer.version) {
    if (!versions.contains(*offer.version) || versions.at(*offer.version).is_deleted) return *offer.version;
    return failure(Code::kNotPermitted, "Version ", *offer.version, " of '", offer.subject,
                   "' has another schema.");
  }
  const std::int32_t last = versions.empty() ? 0 : versions.rbegin()->first;
  if (last == INT32_MAX) return failure(Code::kNotPermitted, "The highest version is in use.");
  if (offer.version.value_or(last + 1) != last + 1)
    return failure(Code::kInvalidSchema, "The next version of '", offer.subject, "' is ", last + 1, ", not ",
                   *offer.version, ".");
  return last + 1;
}

Reply registered(const Call& call, const Offer& offer, std::int32_t number, std::int32_t id,
                 const Entry& entry, Records records = {}) {
  Value object = {{"id", id}, {"version", number}};
  call.describe(entry, offer.subject, object);
  return reply(object, std::move(records));
}

Outcome<Reply> add_version(const Call& call, Offer& offer, bool imports) {
  const auto number = choose_version(call, offer, imports);
  if (!number) return unexpected(number.error());
  if (!imports && (offer.is_numbered || property_of(offer.content.metadata, kVersionProperty) != nullptr))
    offer.content.metadata =
        merged_metadata(offer.content.metadata, {{"properties", {{kVersionProperty, concat(*number)}}}});
  const auto id = choose_id(call, offer);
  if (!id) return unexpected(id.error());
  const std::string_view context = serde::context_of(offer.subject);
  const bool is_stored = call.state.context(context).entries.contains(*id);
  if (auto room = call.check_room(is_stored ? 0 : bytes_in(offer.content)); !room)
    return unexpected(room.error());
  Records records;
  if (context != "." && !call.state.context(context).is_listed)
    records.push_back(State::context_record(context));
  records.push_back(State::version_record(offer.subject, *number, *id, offer.content, false));
  // The new version replaces the deleted ones with its id, unless schemas refer to them.
  std::set<std::int32_t> replaced;
  for (const auto& [other, version] : call.state.versions(offer.subject)) {
    if (version.is_deleted && version.id == *id && other < *number) replaced.insert(other);
  }
  if (!replaced.empty()) {
    for (const Referrer& referrer : referrers_of(call.state, offer.subject)) replaced.erase(referrer.target);
  }
  for (const std::int32_t other : replaced)
    call.state.add_removal(State::version_record(offer.subject, other, *id, {}, true), records);
  return registered(call, offer, *number, *id, {offer.content, guid_of(offer.content)}, std::move(records));
}

Outcome<Reply> register_offer(const Call& call, Outcome<Offer> offer) {
  if (!offer) return unexpected(std::move(offer.error()));
  const bool imports = call.mode(offer->subject) == "IMPORT";
  // New defaults for metadata or rules make a new version of a known schema.
  const bool has_defaults = !imports && std::ranges::any_of(kDefaults, [&](const char* name) {
    return offer->settings.contains(name);
  });
  if (has_defaults) inherit(call, *offer);
  const Numbered* same = (imports || has_defaults ? find_same : find_known)(call, *offer, Shown::kLive);
  if (same != nullptr && offer->id.value_or(same->second.id) == same->second.id)
    return registered(call, *offer, same->first, same->second.id, *same->second.entry);
  if (auto writable = call.check_writable(offer->subject); !writable) return unexpected(writable.error());
  if (imports != offer->id.has_value())
    return failure(Code::kNotPermitted, "'", offer->subject,
                   imports ? "' is in import mode, so the request needs an id."
                           : "' is not in import mode, so the request cannot choose an id.");
  if (imports) return add_version(call, *offer, true);
  if (auto valid = check_as_new(call, *offer); !valid) return unexpected(std::move(valid.error()));
  if (const auto problems = problems_with(call, *offer, versions_to_compare(call, *offer)); !problems.empty())
    return failure(Code::kIncompatible, "The schema is incompatible with an earlier schema of the subject '",
                   offer->subject, "', whose level is ",
                   *json::text_member(offer->settings, "compatibilityLevel"), ". ", joined(problems, " "));
  return add_version(call, *offer, false);
}

}  // namespace

Outcome<Reply> register_schema(Call& call) {
  return register_offer(call, read_offer(call, call.subject()));
}

Outcome<Reply> register_body(Call& call, const std::string& subject, const Value& body) {
  return register_offer(call, read_offer(call, subject, body));
}

Outcome<Reply> look_up_schema(Call& call) {
  const auto subject = call.subject_to_read();
  if (subject && newest(call.state.versions(*subject), call.shown()) == nullptr) return no_subject(*subject);
  auto offer = read_offer(call, subject);
  if (!offer) return unexpected(std::move(offer.error()));
  offer->version.reset();
  offer->wants_latest = false;
  const Numbered* same = find_known(call, *offer, call.shown());
  if (same == nullptr) return failure(Code::kNoSchema, "Schema not found in the subject '", *subject, "'.");
  return reply(call.described(*subject, *same));
}

Outcome<Reply> test_compatibility(Call& call) {
  auto offer = read_offer(call, call.subject());
  if (const auto valid = offer ? check_as_new(call, *offer) : unexpected(offer.error()); !valid) {
    if (valid.error().code != Code::kInvalidSchema || !call.flag("verbose")) return unexpected(valid.error());
    return reply({{"is_compatible", false}, {"messages", Value::array({valid.error().message})}});
  }
  inherit(call, *offer);
  std::vector<const Numbered*> versions;
  if (!call.request.parameters.contains("version")) {
    versions = versions_to_compare(call, *offer);
  } else if (const auto named = call.version(offer->subject, Shown::kLive)) {
    if (is_in_same_group(*offer, **named)) versions = {*named};
  } else if (named.error().code != Code::kNoSubject) {
    return unexpected(named.error());
  } else if (parse_number<std::uint32_t>(call.request.parameter("version"))) {
    return failure(Code::kNoVersion, "The subject '", offer->subject, "' has no versions.");
  }
  const std::vector<std::string> problems = problems_with(call, *offer, versions);
  Value verdict = {{"is_compatible", problems.empty()}};
  if (call.flag("verbose")) verdict["messages"] = problems;
  return reply(verdict);
}

}  // namespace barnabas::registry
