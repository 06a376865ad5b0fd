// Finds and changes the tags in the text of a schema.
#include <algorithm>

#include "common/strings/letter_case.h"
#include "serde/tags.h"
#include "services/registry/routes/call.h"

namespace barnabas::registry {
namespace {

Outcome<std::vector<serde::Tagged>> read_tagged(const Value& list) {
  const auto invalid = [] {
    return failure(Code::kInvalidSchema,
                   "Tags must be a list of {schemaEntity: {entityPath: PATH, entityType: ",
                   "sr_record or sr_field}, tags: [TAG]}.");
  };
  if (!list.is_null() && !list.is_array()) return invalid();
  std::vector<serde::Tagged> all;
  for (const Value& item : list) {
    const Value &entity = member_or_null(item, "schemaEntity"), &tags = member_or_null(item, "tags");
    const std::string *path = json::text_member(entity, "entityPath"),
                      *given = json::text_member(entity, "entityType");
    const std::string type = given != nullptr ? lower_case(*given) : "";
    if (path == nullptr || (type != "sr_record" && type != "sr_field") || !tags.is_array() ||
        !std::ranges::all_of(tags, &Value::is_string))
      return invalid();
    all.push_back({type == "sr_field", *path, tags.get<std::vector<std::string>>()});
  }
  return all;
}

// The rules of the latest version, changed by the members rulesToMerge and rulesToRemove; or else the member
// ruleSet.
Outcome<Value> changed_rules(const Content& latest, const Value& body) {
  const Value &to_merge = member_or_null(body, "rulesToMerge"),
              &names = member_or_null(body, "rulesToRemove");
  const Value& whole = member_or_null(body, "ruleSet");
  if (to_merge.is_null() && names.is_null()) return whole;
  if (!whole.is_null())
    return failure(Code::kInvalidRuleSet,
                   "A request with rulesToMerge or rulesToRemove cannot have a ruleSet.");
  const auto more = read_rule_set(to_merge);
  if (!more) return more;
  Value all = merged_rule_set(latest.rule_set, *more);
  for (Value& rules : all) {
    if (!rules.is_array()) continue;
    std::erase_if(rules.get_ref<Value::array_t&>(), [&names](const Value& rule) {
      return std::count(names.begin(), names.end(), rule.at("name")) > 0;
    });
  }
  return all;
}

}  // namespace

Outcome<std::optional<std::string>> retagged(const Call& call, const std::string& subject,
                                             const serde::Schema& schema, const Value& body) {
  auto added = read_tagged(member_or_null(body, "schemaTagsToAdd"));
  const auto removed = read_tagged(member_or_null(body, "schemaTagsToRemove"));
  if (!added || !removed) return unexpected(added ? removed.error() : added.error());
  const Numbered* last = newest(call.state.versions(subject));
  if (last != nullptr && member_or_null(body, "propagateSchemaTags") == true) {
    const auto before = call.parse(last->second.entry->content.source, subject);
    if (!before) return unexpected(before.error());
    const auto kept = serde::tags_in((*before)->format(), (*before)->text());
    if (!kept) return failure(Code::kInvalidSchema, kept.error());
    added->insert(added->end(), kept->begin(), kept->end());
  }
  if (added->empty() && removed->empty()) return std::nullopt;
  auto text = serde::with_tags(schema.format(), schema.text(), *added, *removed);
  if (!text) return failure(Code::kInvalidSchema, text.error());
  return std::move(*text);
}

Value found_tags(const Call& call, const serde::Schema& schema) {
  const std::vector<std::string> wanted = call.request.query_values("findTags");
  const auto all = serde::tags_in(schema.format(), schema.text());
  if (!all) return {};
  Value list = Value::array();
  for (const serde::Tagged& one : *all) {
    if (std::ranges::count(wanted, "*") == 0 &&
        std::ranges::find_first_of(one.tags, wanted) == one.tags.end())
      continue;
    const Value entity = {{"entityPath", one.path}, {"entityType", one.is_field ? "sr_field" : "sr_record"}};
    list.push_back({{"schemaEntity", entity}, {"tags", one.tags}});
  }
  return list;
}

Outcome<Reply> change_tags(Call& call) {
  const auto subject = call.subject();
  if (!subject) return unexpected(subject.error());
  const auto version = call.version(*subject, Shown::kLive);
  if (!version) return unexpected(version.error());
  const auto given = call.body();
  if (!given) return unexpected(given.error());
  auto rules = changed_rules(newest(call.state.versions(*subject))->second.entry->content, *given);
  if (!rules) return unexpected(std::move(rules.error()));
  const Content& content = (*version)->second.entry->content;
  const Value& metadata = member_or_null(*given, "metadata");
  Value body = Value::object();
  write_content(content, body);
  body["metadata"] = metadata.is_null() ? content.metadata : metadata;
  // With the number of the old version, a repeated request would not find its result.
  if (metadata.is_null() && property_of(content.metadata, kVersionProperty) != nullptr)
    body["metadata"]["properties"].erase(kVersionProperty);
  body["ruleSet"] = std::move(*rules);
  body["version"] = json::integer_in(member_or_null(*given, "newVersion"), 1).value_or(serde::kLatestVersion);
  body["schemaTagsToAdd"] = member_or_null(*given, "tagsToAdd");
  body["schemaTagsToRemove"] = member_or_null(*given, "tagsToRemove");
  return register_body(call, *subject, body);
}

}  // namespace barnabas::registry
