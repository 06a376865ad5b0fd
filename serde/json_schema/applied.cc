#include "serde/json_schema/applied.h"

#include <unordered_set>

namespace barnabas::serde::json_schema {
namespace {

// Without the target of a reference.
std::vector<const Value*> applied_by(const Value& node) {
  std::vector<const Value*> applied;
  const auto add_members = [&](std::string_view keyword) {
    if (const Value* members = member(node, keyword))
      for (const Value& one : *members) applied.push_back(&one);
  };
  for (const std::string_view keyword : {"allOf", "anyOf", "oneOf"}) add_members(keyword);
  if (const Value* test = member(node, "if"))
    applied.insert(applied.end(), {test, member(node, "then"), member(node, "else")});
  add_members("dependentSchemas");
  std::erase(applied, nullptr);
  return applied;
}

}  // namespace

std::vector<const Value*> all_applied_by(const Documents& documents, const Value& node, Budget& budget) {
  std::vector<const Value*> all = {&node};
  std::unordered_set<const Value*> seen = {&node};
  for (std::size_t at = 0; at < all.size() && !budget.is_spent(); ++at) {
    std::vector<const Value*> next = applied_by(*all[at]);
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
