// Reads schemas by their ids and GUIDs.
#include <algorithm>

#include "common/strings/letter_case.h"
#include "services/registry/routes/call.h"

namespace barnabas::registry {
namespace {

// The error for a schema that none of the user's subjects has; else the schema.
Outcome<const Entry*> if_visible(const Call& call, const Entry& entry) {
  if (std::ranges::any_of(entry.users, [&call](const auto& user) { return call.sees(user.first); }))
    return &entry;
  return failure(Code::kForbidden, "The ACLs let ", call.request.user, " see no subject of this schema.");
}

// The parameter subject chooses the context. Without a context in it, the other contexts are searched, too.
Outcome<const Entry*> entry_in_path(const Call& call) {
  const std::string hint = call.qualified(call.request.query_value("subject").value_or(""));
  const std::int32_t id = parse_number<std::int32_t>(call.request.parameter("id")).value_or(-1);
  const auto entry_in = [id](const Context& context) {
    const auto found = context.entries.find(id);
    return found != context.entries.end() ? &found->second : nullptr;
  };
  const Entry* found = entry_in(call.state.context(serde::context_of(hint)));
  const auto has_hint = [&hint](const Entry* entry) {
    return entry != nullptr && std::ranges::any_of(entry->users, [&hint](const auto& user) {
             return serde::without_context(user.first) == hint;
           });
  };
  if (serde::context_of(hint) == "." && !hint.empty()) {
    for (const auto& [name, context] : call.state.contexts()) {
      if (!has_hint(found) && has_hint(entry_in(context))) found = entry_in(context);
    }
  }
  if (found == nullptr)
    return failure(Code::kNoSchema, "Schema ", call.request.parameter("id"), " not found");
  return if_visible(call, *found);
}

// The version that the parameter subject names, or else a live one. The user sees at least one.
const std::pair<std::string, std::int32_t>& shown_user(const Call& call, const Entry& entry) {
  const std::string hint = call.request.query_value("subject").value_or("");
  const auto rank = [&](const std::pair<std::string, std::int32_t>& user) {
    return std::tuple(call.sees(user.first),
                      serde::without_context(user.first) == serde::without_context(hint),
                      !call.state.versions(user.first).at(user.second).is_deleted);
  };
  return *std::ranges::max_element(entry.users, {}, rank);
}

Value description_of(const Call& call, const Entry& entry) {
  const auto& [subject, number] = shown_user(call, entry);
  Value object = call.described(subject, *call.state.versions(subject).find(number));
  object.erase("id");
  if (call.flag("fetchMaxId")) object["maxId"] = call.state.context(serde::context_of(subject)).highest_id;
  return object;
}

// [{subject, version}]
Outcome<Value> users_in_path(const Call& call) {
  const auto entry = entry_in_path(call);
  if (!entry) return unexpected(entry.error());
  Value users;
  for (const auto& [subject, number] : (*entry)->users) {
    if (is_shown(call.state.versions(subject).at(number), call.shown()) && call.sees(subject))
      users.push_back({{"subject", subject}, {"version", number}});
  }
  return users;
}

// The contexts and ids that the user may see; at least one.
Outcome<std::vector<std::pair<std::string, std::int32_t>>> ids_in_path(const Call& call) {
  const std::string& guid = call.request.parameter("guid");
  Failure error{Code::kNoSchema, concat("Schema ", guid, " not found")};
  std::vector<std::pair<std::string, std::int32_t>> ids;
  for (const auto& [context, id] : call.state.ids_of(lower_case(guid))) {
    if (auto entry = if_visible(call, call.state.context(context).entries.at(id)))
      ids.emplace_back(context, id);
    else
      error = std::move(entry.error());
  }
  if (ids.empty()) return unexpected(std::move(error));
  return ids;
}

}  // namespace

Outcome<Reply> get_by_id(Call& call) {
  const auto entry = entry_in_path(call);
  if (!entry) return unexpected(entry.error());
  return reply(description_of(call, **entry));
}

Outcome<Reply> get_text_by_id(Call& call) {
  const auto entry = entry_in_path(call);
  if (!entry) return unexpected(entry.error());
  return Reply{description_of(call, **entry).at("schema").get<std::string>()};
}

Outcome<Reply> list_subjects_of_id(Call& call) {
  const auto users = users_in_path(call);
  if (!users) return unexpected(users.error());
  std::set<std::string> subjects;
  for (const Value& user : *users) subjects.insert(user.at("subject").get<std::string>());
  return call.page(subjects);
}

Outcome<Reply> list_versions_of_id(Call& call) {
  auto users = users_in_path(call);
  if (!users) return unexpected(users.error());
  return call.page(std::move(*users));
}

Outcome<Reply> get_by_guid(Call& call) {
  const auto ids = ids_in_path(call);
  if (!ids) return unexpected(ids.error());
  return reply(description_of(call, call.state.context(ids->front().first).entries.at(ids->front().second)));
}

Outcome<Reply> list_ids_of_guid(Call& call) {
  const auto ids = ids_in_path(call);
  if (!ids) return unexpected(ids.error());
  Value list;
  for (const auto& [context, id] : *ids) list.push_back({{"context", context}, {"id", id}});
  return call.page(std::move(list));
}

}  // namespace barnabas::registry
