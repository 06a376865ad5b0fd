#include "serde/json/applied.h"

#include <unordered_set>

namespace barnabas::serde::json_schema {

std::vector<const Value*> applied_by(const Value& node, const Facts& facts) {
  std::vector<const Value*> applied;
  for (const std::string_view keyword : {"allOf", "anyOf", "oneOf"}) {
    const Value* branches = member(node, keyword);
    for (std::size_t at = 0; branches != nullptr && at < branches->size(); ++at) {
      const Value& branch = (*branches)[at];
      if (keyword == "allOf" || facts.fits(branch).value_or(true)) applied.push_back(&branch);
    }
  }
  if (const Value* test = member(node, "if")) {
    const std::optional<bool> passes = facts.fits(*test);
    if (passes != false) applied.insert(applied.end(), {test, member(node, "then")});
    if (passes != true) applied.push_back(member(node, "else"));
  }
  if (const Value* dependent = member(node, "dependentSchemas")) {
    for (auto one = dependent->begin(); one != dependent->end(); ++one)
      if (facts.may_have_property(one.key())) applied.push_back(&*one);
  }
  std::erase(applied, nullptr);
  return applied;
}

std::vector<const Value*> all_applied_by(const Documents& documents, const Value& node, Budget& budget) {
  const auto unknown = [](const Value&) { return std::optional<bool>(); };
  const auto any_name = [](const std::string&) { return true; };
  std::vector<const Value*> all = {&node};
  std::unordered_set<const Value*> seen = {&node};
  for (std::size_t at = 0; at < all.size() && !budget.is_spent(); ++at) {
    std::vector<const Value*> next = applied_by(*all[at], {unknown, any_name});
    if (const auto link = documents.links.find(all[at]); link != documents.links.end())
      next.push_back(link->second.target);
    budget.spend(1 + next.size() + all[at]->size());
    for (const Value* one : next)
      if (seen.insert(one).second) all.push_back(one);
  }
  all.erase(all.begin());
  return all;
}

}  // namespace barnabas::serde::json_schema
