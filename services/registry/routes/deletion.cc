// Deletes versions, subjects and contexts.

#include "services/registry/routes/call.h"

namespace barnabas::registry {
namespace {

// A deleted referrer only prevents a permanent deletion. Those that go in the same step do not count.
Outcome<void> check_deletion(const Call& call, const std::string& subject,
                             const std::set<std::int32_t>& numbers, bool is_permanent) {
  for (const Referrer& referrer : referrers_of(call.state, subject)) {
    const auto& [number, version] = referrer.version;
    if (!numbers.contains(referrer.target) || (version.is_deleted && !is_permanent) ||
        (referrer.subject == subject && numbers.contains(number)))
      continue;
    return failure(Code::kStillReferenced, "The schema with the id ", version.id, " refers to version ",
                   referrer.target, " of '", subject, "'.");
  }
  return call.check_writable(subject);
}

void add_scope_removal(const State& state, std::string_view scope, Records& records) {
  for (const Scoped kind : {Scoped::kSettings, Scoped::kMode}) {
    if (!state.own(kind, scope).is_null()) state.add_removal(State::scope_record(kind, scope, {}), records);
  }
}

Reply permanent_deletion(const Call& call, const std::string& subject, const std::set<std::int32_t>& numbers,
                         const Value& answer) {
  Records records = removal_of(call.state, {{subject, numbers}});
  if (numbers.size() == call.state.versions(subject).size()) add_scope_removal(call.state, subject, records);
  return reply(answer, std::move(records));
}

}  // namespace

Records removal_of(const State& state, const ByName<std::set<std::int32_t>>& versions) {
  Records records;
  for (const auto& [subject, numbers] : versions) {
    const std::string_view context = serde::context_of(subject);
    for (const std::int32_t number : numbers) {
      const std::int32_t id = state.versions(subject).at(number).id;
      if (id == state.context(context).highest_id) records.push_back(State::id_mark(context, id));
      state.add_removal(State::version_record(subject, number, id, {}, true), records);
    }
  }
  return records;
}

Outcome<Reply> delete_subject(Call& call) {
  const auto subject = call.subject();
  if (!subject) return unexpected(subject.error());
  const Versions& versions = call.state.versions(*subject);
  if (versions.empty()) return no_subject(*subject);
  const bool is_permanent = call.flag("permanent"), is_live = newest(versions) != nullptr;
  if (is_permanent && is_live)
    return failure(Code::kSubjectIsNotDeleted, "Delete the subject '", *subject,
                   "' without permanent=true first.");
  if (!is_permanent && !is_live)
    return failure(Code::kSubjectIsDeleted, "The subject '", *subject,
                   "' is deleted; permanent=true removes it.");
  std::set<std::int32_t> numbers;
  for (const auto& [number, version] : versions) {
    if (version.is_deleted == is_permanent) numbers.insert(number);
  }
  if (auto free = check_deletion(call, *subject, numbers, is_permanent); !free)
    return unexpected(free.error());
  if (is_permanent) return permanent_deletion(call, *subject, numbers, numbers);
  return reply(numbers, {State::subject_deletion(*subject, versions.rbegin()->first)});
}

Outcome<Reply> delete_version(Call& call) {
  const auto subject = call.subject();
  if (!subject) return unexpected(subject.error());
  const auto found = call.version(*subject, Shown::kAll);
  if (!found) return unexpected(found.error());
  const auto& [number, version] = **found;
  const bool is_permanent = call.flag("permanent");
  if (is_permanent && !version.is_deleted)
    return failure(Code::kVersionIsNotDeleted, "Delete version ", number, " of '", *subject,
                   "' without permanent=true first.");
  if (!is_permanent && version.is_deleted)
    return failure(Code::kVersionIsDeleted, "Version ", number, " of '", *subject,
                   "' is deleted; permanent=true removes it.");
  if (auto free = check_deletion(call, *subject, {number}, is_permanent); !free)
    return unexpected(free.error());
  if (is_permanent) return permanent_deletion(call, *subject, {number}, number);
  return reply(number, {State::version_record(*subject, number, version.id, version.entry->content, true)});
}

Outcome<Reply> delete_context(Call& call) {
  std::string name = call.request.parameter("name");
  std::erase(name, ':');
  if (!name.starts_with('.')) name.insert(0, ".");
  if (const auto allowed = call.scope(); !allowed) return unexpected(allowed.error());
  if (!call.state.context(name).entries.empty())
    return failure(Code::kContextInUse, "The context '", name,
                   "' has subjects. Delete them permanently first.");
  Records records;
  if (call.state.context(name).is_listed) call.state.add_removal(State::context_record(name), records);
  return Reply{{}, std::move(records)};
}

}  // namespace barnabas::registry
