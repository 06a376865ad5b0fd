// Settings, modes and contexts.
#include <algorithm>

#include "common/strings/letter_case.h"
#include "serde/formats.h"
#include "services/registry/routes/call.h"

namespace barnabas::registry {
namespace {

// One of the names in a list with commas, in any case.
Outcome<Value> one_of(const Value& given, std::string_view names, Code code, std::string_view what) {
  const std::string name = given.is_string() ? upper_case(given.get<std::string>()) : "";
  if (std::ranges::count(split(names, ','), name) > 0) return name;
  return failure(code, "The ", what, " must be one of ", names, ".");
}

// Null for a member that is no setting.
Outcome<Value> read_setting(const std::string& name, const Value& value) {
  const auto is = [&name](std::initializer_list<std::string_view> names) {
    return std::ranges::count(names, name) > 0;
  };
  if (value.is_null()) return Value();
  if (name == "compatibility") return one_of(value, kLevels, Code::kInvalidLevel, "compatibility level");
  if (name == "compatibilityPolicy") return one_of(value, "STRICT, LENIENT", Code::kInvalidLevel, "policy");
  if (is({"defaultMetadata", "overrideMetadata"})) return read_metadata(value);
  if (is({"defaultRuleSet", "overrideRuleSet"})) return read_rule_set(value);
  if (is({"alias", "compatibilityGroup"})) {
    if (value.is_string()) return value;
    return failure(Code::kBadRequest, "The member '", name, "' must be a string.");
  }
  if (!is({"normalize", "validateFields", "validateNewSchemas", "validateRules"})) return Value();
  if (const auto flag = http::parse_flag(value.is_string() ? value.get<std::string>() : json::print(value)))
    return *flag;
  return failure(Code::kBadRequest, "The member '", name, "' must be true or false.");
}

// Removes the scope's own settings or mode, and answers with what applied before.
Outcome<Reply> delete_scoped(const Call& call, Scoped kind, const std::string& scope, const Value& before) {
  Records records;
  if (!call.state.own(kind, scope).is_null())
    call.state.add_removal(State::scope_record(kind, scope, {}), records);
  else if (!scope.empty())
    return no_subject(scope);
  return reply(before, std::move(records));
}

Outcome<std::string> scope_for_new_mode(const Call& call) {
  if (!call.options.modes_change)
    return failure(Code::kNotPermitted, "Modes are fixed by mode.mutability=false.");
  return call.scope();
}

// An import starts with an empty scope, so that its ids are free.
Outcome<Records> clear_for_import(const Call& call, const std::string& scope) {
  ByName<std::set<std::int32_t>> deleted;
  for (const auto& [subject, versions] : call.state.subjects()) {
    if (!is_in_scope(subject, scope)) continue;
    if (newest(versions) != nullptr)
      return failure(Code::kNotPermitted, "Import mode needs a scope without subjects, or force=true.");
    for (const auto& [number, version] : versions) deleted[subject].insert(number);
  }
  return removal_of(call.state, deleted);
}

}  // namespace

Outcome<Reply> get_settings(Call& call) {
  const auto scope = call.scope();
  if (!scope) return unexpected(scope.error());
  if (call.request.parameters.contains("subject") && !scope->empty() && !call.flag("defaultToGlobal") &&
      call.state.own(Scoped::kSettings, *scope).is_null())
    return failure(Code::kNoSettings, "'", *scope, "' has no settings of its own.");
  return reply(call.settings(*scope));
}

Outcome<Reply> put_settings(Call& call) {
  const auto scope = call.scope();
  if (!scope) return unexpected(scope.error());
  const auto body = call.body();
  if (!body) return unexpected(body.error());
  const Value& before = call.state.own(Scoped::kSettings, *scope);
  Value all = before.is_null() ? Value::object() : before;
  for (const auto& item : body->items()) {
    const auto value = read_setting(item.key(), item.value());
    if (!value) return unexpected(value.error());
    const std::string name = item.key() == "compatibility" ? "compatibilityLevel" : item.key();
    if (!value->is_null()) all[name] = *value;
    if (item.value().is_null()) all.erase(name);
  }
  // Other services write through an alias with their own rights, and a moment after they have checked it.
  if (const std::string* alias = json::text_member(*body, "alias");
      alias != nullptr && !alias->empty() && !call.may(Operation::kWrite, *alias, security::Audit::kAll))
    return failure(Code::kForbidden, "An alias needs Write on the subject '", *alias, "', which ",
                   call.request.user, " lacks.");
  if (auto writable = call.check_writable(*scope); !writable) return unexpected(writable.error());
  const std::size_t bytes = serde::bytes_in(all), bytes_before = serde::bytes_in(before);
  if (auto room = call.check_room(bytes); !room && !all.empty() && bytes > bytes_before)
    return unexpected(room.error());
  Records records;
  if (!all.empty() && all != before) records.push_back(State::scope_record(Scoped::kSettings, *scope, all));
  if (all.empty() && !before.empty())
    call.state.add_removal(State::scope_record(Scoped::kSettings, *scope, {}), records);
  Value answer = Value::object();
  for (const auto& item : all.items())
    answer[item.key() == "compatibilityLevel" ? "compatibility" : item.key()] = item.value();
  return reply(answer, std::move(records));
}

Outcome<Reply> delete_settings(Call& call) {
  const auto scope = call.scope();
  if (!scope) return unexpected(scope.error());
  if (auto writable = call.check_writable(*scope); !writable) return unexpected(writable.error());
  return delete_scoped(call, Scoped::kSettings, *scope, call.settings(*scope));
}

Outcome<Reply> get_mode(Call& call) {
  const auto scope = call.scope();
  if (!scope) return unexpected(scope.error());
  if (!call.request.parameters.contains("subject") || scope->empty() || call.flag("defaultToGlobal"))
    return reply({{"mode", call.mode(*scope)}});
  const Value& own = call.state.own(Scoped::kMode, *scope);
  if (own.is_null()) return failure(Code::kNoMode, "'", *scope, "' has no mode of its own.");
  return reply(own);
}

Outcome<Reply> put_mode(Call& call) {
  const auto scope = scope_for_new_mode(call);
  if (!scope) return unexpected(scope.error());
  const auto body = call.body();
  if (!body) return unexpected(body.error());
  if (const Value* given = json::member(*body, "mode"); given != nullptr && given->is_null()) {
    Records removal;
    call.state.add_removal(State::scope_record(Scoped::kMode, *scope, {}), removal);
    return reply({{"mode", nullptr}}, std::move(removal));
  }
  const auto mode = one_of(member_or_null(*body, "mode"), "READWRITE, READONLY, READONLY_OVERRIDE, IMPORT",
                           Code::kInvalidMode, "mode");
  if (!mode) return unexpected(mode.error());
  if (auto room = call.check_room(0); !room && call.state.own(Scoped::kMode, *scope).is_null())
    return unexpected(room.error());
  Outcome<Records> records;
  if (*mode == "IMPORT" && call.mode(*scope) != "IMPORT" && !call.flag("force"))
    records = clear_for_import(call, *scope);
  if (!records) return unexpected(std::move(records.error()));
  const Value members = {{"mode", *mode}};
  records->push_back(State::scope_record(Scoped::kMode, *scope, members));
  return reply(members, std::move(*records));
}

Outcome<Reply> delete_mode(Call& call) {
  const auto scope = scope_for_new_mode(call);
  if (!scope) return unexpected(scope.error());
  const Value before = {{"mode", call.mode(*scope)}};
  if (!call.flag("recursive")) return delete_scoped(call, Scoped::kMode, *scope, before);
  const bool has_own = scope->empty() || !call.state.own(Scoped::kMode, *scope).is_null();
  Records records;
  for (const auto& [name, mode] : call.state.all(Scoped::kMode))
    if (is_in_scope(name, *scope))
      call.state.add_removal(State::scope_record(Scoped::kMode, name, {}), records);
  return reply(has_own ? before : Value{{"mode", nullptr}}, std::move(records));
}

Outcome<Reply> list_contexts(Call& call) {
  const std::string prefix = call.request.query_value("contextPrefix").value_or("");
  std::set<std::string> names = {"."};
  for (const auto& [name, context] : call.state.contexts()) {
    if (context.is_listed || !context.entries.empty()) names.insert(name);
  }
  std::erase_if(names, [&prefix](const std::string& name) { return !name.starts_with(prefix); });
  return call.page(names);
}

}  // namespace barnabas::registry
