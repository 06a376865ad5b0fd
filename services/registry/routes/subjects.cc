// Reads subjects and their versions.
#include <algorithm>

#include "common/resources/large_work.h"
#include "common/resources/memory_shares.h"
#include "services/registry/routes/call.h"

namespace barnabas::registry {
namespace {

constexpr std::size_t kMaxListedSchemas = 1000;

Outcome<Value> version_in_path(const Call& call) {
  const auto subject = call.subject_to_read();
  if (!subject) return unexpected(subject.error());
  const auto version = call.version(*subject, call.shown());
  if (!version) return unexpected(version.error());
  return call.described(*subject, **version);
}

bool has_rule(const Value& rule_set, const std::string& type) {
  return std::ranges::any_of(rule_set, [&type](const Value& rules) {
    return std::ranges::any_of(rules,
                               [&type](const Value& rule) { return member_or_null(rule, "type") == type; });
  });
}

}  // namespace

Outcome<Reply> list_subjects(Call& call) {
  const Shown shown = call.shown();
  Value names;
  std::size_t bytes = 0;
  for (const auto& [subject, versions] : call.state.subjects()) {
    const bool is_live = newest(versions) != nullptr;
    if ((shown != Shown::kAll && is_live != (shown == Shown::kLive)) || !call.lists(subject, true)) continue;
    if (!LargeWork::note(bytes += 3 * subject.size() + 100)) break;
    names.push_back(subject);
  }
  return call.page(std::move(names));
}

Outcome<Reply> list_versions(Call& call) {
  const auto subject = call.subject();
  if (!subject) return unexpected(subject.error());
  const bool is_signed = call.flag("deletedAsNegative");
  const Shown shown = is_signed && call.shown() == Shown::kLive ? Shown::kAll : call.shown();
  Value numbers;
  for (const auto& [number, version] : call.state.versions(*subject)) {
    if (is_shown(version, shown)) numbers.push_back(is_signed && version.is_deleted ? -number : number);
  }
  if (newest(call.state.versions(*subject), shown == Shown::kLive ? shown : Shown::kAll) == nullptr)
    return no_subject(*subject);
  return call.page(std::move(numbers));
}

Outcome<Reply> get_version(Call& call) {
  const auto version = version_in_path(call);
  if (!version) return unexpected(version.error());
  return reply(*version);
}

Outcome<Reply> get_version_text(Call& call) {
  const auto version = version_in_path(call);
  if (!version) return unexpected(version.error());
  return Reply{version->at("schema").get<std::string>()};
}

Outcome<Reply> list_referrers(Call& call) {
  const auto subject = call.subject();
  if (!subject) return unexpected(subject.error());
  const auto version = call.version(*subject, Shown::kAll);
  if (!version) return unexpected(version.error());
  const Shown shown = call.shown();
  std::set<std::int32_t> ids;
  for (const Referrer& referrer : referrers_of(call.state, *subject)) {
    if (referrer.target == (*version)->first && is_shown(referrer.version.second, shown) &&
        call.sees(referrer.subject))
      ids.insert(referrer.version.second.id);
  }
  return call.page(ids);
}

Outcome<Reply> find_by_metadata(Call& call) {
  const auto subject = call.subject();
  if (!subject) return unexpected(subject.error());
  const std::vector<std::string> keys = call.request.query_values("key"),
                                 values = call.request.query_values("value");
  const Versions& versions = call.state.versions(*subject);
  const Shown shown = call.shown();
  if (newest(versions, shown) == nullptr) return no_subject(*subject);
  for (auto one = versions.rbegin(); one != versions.rend(); ++one) {
    const auto has = [&one](const std::string& key, const std::string& value) {
      const std::string* own = property_of(one->second.entry->content.metadata, key);
      return own != nullptr && *own == value;
    };
    if (is_shown(one->second, shown) && std::ranges::equal(keys, values, has))
      return reply(call.described(*subject, *one));
  }
  return failure(Code::kNoSchema, "Schema not found: no version of '", *subject, "' has these properties.");
}

Outcome<Reply> list_schemas(Call& call) {
  const Shown shown = call.shown();
  const bool only_latest = call.flag("latestOnly");
  const auto first = parse_number<std::uint32_t>(call.request.query_value("offset").value_or("")).value_or(0);
  const auto rule_type = call.request.query_value("ruleType");
  ByName<Value> aliases;
  for (const auto& [scope, settings] : call.state.all(Scoped::kSettings)) {
    const std::string* target = json::text_member(settings, "alias");
    if (target != nullptr && call.flag("aliases") && call.lists(scope, false))
      aliases[serde::in_context(serde::context_of(scope), *target)].push_back(scope);
  }
  const auto limit = parse_number<std::size_t>(call.request.query_value("limit").value_or("")).value_or(0);
  const std::size_t end = first + (limit > 0 ? std::min(limit, kMaxListedSchemas) : kMaxListedSchemas);
  const std::int64_t most_bytes = shares::kOneSchemaList.bytes();
  std::size_t bytes = 0;
  Value list;
  for (const auto& [subject, versions] : call.state.subjects()) {
    if (!call.lists(subject, false) && !(aliases.contains(subject) && call.sees(subject))) continue;
    for (const Numbered& version : versions) {
      if (list.size() == end) return call.page(std::move(list), kMaxListedSchemas);
      if (!is_shown(version.second, shown) || (only_latest && &version != newest(versions, shown))) continue;
      if (rule_type && !has_rule(version.second.entry->content.rule_set, *rule_type)) continue;
      list.push_back(list.size() < first ? Value() : call.described(subject, version));  // page() drops null
      if (list.back().is_null()) continue;
      if (aliases.contains(subject)) list.back()["aliases"] = aliases[subject];
      if (!LargeWork::note(bytes += json::print(list.back()).size()) || std::cmp_greater(bytes, most_bytes))
        return failure(Code::kTooLarge, "The list has more than ", most_bytes,
                       " bytes. Ask for its parts with 'offset' and 'limit'.");
    }
  }
  return call.page(std::move(list), kMaxListedSchemas);
}

}  // namespace barnabas::registry
