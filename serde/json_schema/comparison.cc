// Whether one JSON Schema accepts the documents of another, keyword by keyword: the reader may be looser than
// the writer, but not stricter.
#include <algorithm>
#include <set>

#include "serde/json_schema/applied.h"
#include "serde/json_schema/numbers.h"
#include "serde/json_schema/parts.h"

namespace barnabas::serde::json_schema {
namespace {

using Members = std::map<std::string_view, const Value*>;
using Names = std::set<std::string_view>;

Members members_of(const Value& node, std::initializer_list<std::string_view> keywords) {
  Members members;
  for (const std::string_view keyword : keywords) {
    const Value* object = member(node, keyword);
    if (object == nullptr) continue;
    for (const auto& [name, value] : object->get_ref<const Value::object_t&>()) members.emplace(name, &value);
  }
  return members;
}

Names names_in(const Value* list) {
  Names names;
  for (std::size_t at = 0; list != nullptr && at < list->size(); ++at)
    names.insert((*list)[at].get_ref<const std::string&>());
  return names;
}

std::set<std::string> values_of(const Value& node) {
  if (const Value* only = member(node, "const")) return {canonical_text(*only)};
  std::set<std::string> values;
  for (const Value& value : *member(node, "enum")) values.insert(canonical_text(value));
  return values;
}

std::optional<Number> number_at(const Value& node, std::string_view keyword) {
  return Number::of(member(node, keyword));
}

Number least_contained(const Value& node) {
  const Value usual = 1;
  return number_at(node, "minContains").value_or(*Number::of(&usual));
}

// Long numbers, patterns and values take time for each pair of schemas that has them.
std::size_t steps_of_constants(const Value& node) {
  std::size_t bytes = 0;
  for (const auto& [keyword, value] : node.get_ref<const Value::object_t&>()) {
    if (value.is_binary() || keyword == "pattern" || keyword == "const" || keyword == "enum")
      bytes += canonical_text(value).size();
  }
  return bytes / 256 + node.size() / 32;
}

bool is_true_at(const Value& node, std::string_view keyword) {
  const Value* value = member(node, keyword);
  return value != nullptr && value->is_boolean() && value->get<bool>();
}

std::string text_at(const Value& node, std::string_view keyword) {
  const Value* value = member(node, keyword);
  return value != nullptr ? canonical_text(*value) : "";
}

// The keyword for the other properties of an object.
std::string_view keyword_of_rest(const Value& node) {
  return member(node, "additionalProperties") == nullptr && member(node, "unevaluatedProperties") != nullptr
             ? "unevaluatedProperties"
             : "additionalProperties";
}

// The properties that `node` exempts from its unevaluatedProperties through allOf, $ref and the like.
// Patterns count as names, and ".*" stands for all others.
Members inherited_properties(const Documents& documents, const Value& node, Budget& budget) {
  Members all;
  if (keyword_of_rest(node) != "unevaluatedProperties") return all;
  for (const Value* applied : all_applied_by(documents, node, budget)) {
    Members own = members_of(*applied, {"properties", "patternProperties"});
    budget.spend(own.size());
    if (const Value* rest = member(*applied, keyword_of_rest(*applied))) own.emplace(".*", rest);
    all.merge(own);
  }
  return all;
}

// The items of an array. With unevaluatedItems, also those that allOf, $ref and the like exempt from it.
struct AllItems : Items {
  AllItems(const Documents& documents, const Value& node, Budget& budget) : Items(node) {
    if (rest != nullptr || member(node, "unevaluatedItems") == nullptr) return;
    rest = member(node, "unevaluatedItems");
    others = {member(node, "contains")};
    for (const Value* applied : all_applied_by(documents, node, budget)) {
      const Items inherited(*applied);
      if (inherited.size() > size()) tuple = inherited.tuple;
      others.insert(others.end(),
                    {inherited.rest, member(*applied, "contains"), member(*applied, "unevaluatedItems")});
    }
    std::erase(others, nullptr);
  }

  std::vector<const Value*> others;  // schemas that an item may fit instead of `rest`
};

// Gives `left` a partner among `fits[left]`, and moves others if necessary (Kuhn's algorithm).
bool find_partner(std::size_t left, const std::vector<std::vector<std::size_t>>& fits,
                  std::map<std::size_t, std::size_t>& partners, std::set<std::size_t>& tried,
                  Budget& budget) {
  const Budget::Step step(budget);
  const auto free =
      std::ranges::find_if(fits[left], [&](std::size_t one) { return !partners.contains(one); });
  if (free != fits[left].end()) return partners.emplace(*free, left).second;
  for (const std::size_t right : fits[left]) {
    if (!step || !tried.insert(right).second || !find_partner(partners[right], fits, partners, tried, budget))
      continue;
    partners[right] = left;
    return true;
  }
  return false;
}

struct Shared {
  Policy policy;
  Budget budget = Budget();
  std::map<std::pair<Part, Part>, Problems> known = {};
  Budget memory = Budget(4 * most_converted_bytes());  // the bytes of `known`
};

class Comparison {
 public:
  Comparison(const Documents& reader, const Documents& writer, Shared& shared)
      : reader_(reader), writer_(writer), shared_(shared) {}

  Problems of_nodes(const Value* read, const Value* written, const std::string& path) {
    return of_parts(part_of(reader_, read), part_of(writer_, written), path);
  }

 private:
  using Kind = Part::Kind;

  template <class... Texts>
  static Problems problem(const std::string& path, const Texts&... texts) {
    return {concat("At ", shown(path), ": ", texts..., ".")};
  }

  Problems of_parts(const Part& read, const Part& written, const std::string& path) {
    const Budget::Step step(shared_.budget);
    if (!step || read.kind == Kind::kAnything || written.kind == Kind::kNothing) return {};
    // A pair that is being compared counts as compatible, which ends a recursion.
    const auto [known, is_new] = shared_.known.try_emplace({read, written});
    if (is_new) {
      shared_.budget.spend(4);
      known->second = of_new_parts(read, written, path);
      shared_.memory.spend(160);
      for (const std::string& one : known->second) shared_.memory.spend(48 + one.size());
      if (shared_.memory.is_spent()) shared_.budget.spend(SIZE_MAX);
    }
    return known->second;
  }

  Problems of_new_parts(const Part& read, const Part& written, const std::string& path) {
    if (read.needs_all() || read.needs_one() || written.needs_all() || written.needs_one())
      return of_combined(read, written, path);
    if (read.kind != written.kind ||
        (read.type != written.type && (read.type != "number" || written.type != "integer")))
      return mismatch(read, written, path);
    const Value &reads = *read.node, &writes = *written.node;
    shared_.budget.spend(steps_of_constants(reads) + steps_of_constants(writes));
    if (read.kind == Kind::kTyped) return of_typed(read.type, reads, writes, path);
    if (read.kind == Kind::kValues) {
      const auto allowed = values_of(reads), used = values_of(writes);
      shared_.budget.spend((allowed.size() + used.size()) / 4);
      const auto lost =
          std::ranges::find_if(used, [&](const auto& value) { return !allowed.contains(value); });
      return lost == used.end() ? Problems()
                                : problem(path, "the reader does not allow the value ", shown(*lost));
    }
    const char* const keyword = read.kind == Kind::kNot ? "not" : "if";
    const Value *read_test = member(reads, keyword), *written_test = member(writes, keyword);
    if (!Comparison(writer_, reader_, shared_).of_nodes(written_test, read_test, path).empty())
      return problem(path, "the reader's '", keyword, "' matches more than the writer's");
    if (read.kind == Kind::kNot) return {};
    Problems all = of_nodes(read_test, written_test, path + "/if");
    for (const char* branch : {"then", "else"})
      add_problems(all, of_nodes(member(reads, branch), member(writes, branch), concat(path, "/", branch)));
    return all;
  }

  static Problems mismatch(const Part& read, const Part& written, const std::string& path) {
    return problem(path, "the writer has ", described(written), ", the reader has ", described(read));
  }

  Problems of_combined(const Part& read, const Part& written, const std::string& path) {
    const auto branches = [](const Documents& documents, const Part& part) {
      return part.needs_all() || part.needs_one() ? branches_of(documents, part) : std::vector{part};
    };
    const std::vector<Part> reads = branches(reader_, read), writes = branches(writer_, written);
    shared_.budget.spend(reads.size() + writes.size());
    if (reads.size() == 1 && reads[0] != read) return of_parts(reads[0], written, path);
    if (writes.size() == 1 && writes[0] != written) return of_parts(read, writes[0], path);
    // The branches of a list of types exclude each other, as those of oneOf do.
    const bool are_unions = read.needs_one() && written.needs_one() &&
                            (read.kind != Kind::kOneOf || written.kind != Kind::kAnyOf);
    Problems closest = mismatch(read, written, path);
    if (are_unions || (read.needs_all() && written.needs_all())) {
      closest = of_pairs(reads, writes, are_unions, path);
      if (closest.empty()) return {};
    }
    const auto fits = [&](const Part& one, const Part& other) {
      Problems problems = of_parts(one, other, path);
      if (!problems.empty() && one.kind == other.kind && one.type == other.type) closest = problems;
      return problems.empty();
    };
    if (read.needs_one() && std::ranges::any_of(reads, [&](const Part& one) { return fits(one, written); }))
      return {};
    if (written.needs_all() && std::ranges::any_of(writes, [&](const Part& one) { return fits(read, one); }))
      return {};
    return closest;
  }

  // Each branch of the writer's union needs a partner of its own, and so does each of the reader's allOf.
  Problems of_pairs(const std::vector<Part>& reads, const std::vector<Part>& writes, bool are_unions,
                    const std::string& path) {
    const std::vector<Part>&needy = are_unions ? writes : reads, &others = are_unions ? reads : writes;
    std::vector<std::vector<std::size_t>> fits(needy.size());
    std::map<std::size_t, std::size_t> partners;
    for (std::size_t left = 0; left < needy.size() && !shared_.budget.is_spent(); ++left) {
      Problems closest =
          problem(path, are_unions ? "the reader has no branch for the writer's " : "the reader adds ",
                  described(needy[left]));
      for (std::size_t right = 0; right < others.size(); ++right) {
        const Part &read = reads[are_unions ? right : left], &written = writes[are_unions ? left : right];
        Problems problems = of_parts(read, written, path);
        if (problems.empty())
          fits[left].push_back(right);
        else if (read.kind == written.kind && read.type == written.type)
          closest = std::move(problems);
      }
      std::set<std::size_t> tried;
      if (!find_partner(left, fits, partners, tried, shared_.budget)) return closest;
    }
    return {};
  }

  Problems of_typed(std::string_view type, const Value& reads, const Value& writes, const std::string& path) {
    Problems all;
    const auto stricter = [&](std::string_view keyword) {
      add_problems(all, problem(path, "the reader's ", keyword, " is stricter than the writer's"));
    };
    const auto bounds = [&](std::string_view lower, std::string_view upper) {
      for (const std::string_view keyword : {lower, upper}) {
        const auto read = number_at(reads, keyword), written = number_at(writes, keyword);
        if (read ? !written || (keyword == lower ? read > written : read < written)
                 : is_true_at(reads, keyword) && !is_true_at(writes, keyword))  // as in draft 4
          stricter(keyword);
      }
    };
    if (type == "string") {
      bounds("minLength", "maxLength");
      const std::string pattern = text_at(reads, "pattern");
      if (!pattern.empty() && pattern != text_at(writes, "pattern"))
        add_problems(all, problem(path, "the reader has a pattern that the writer has not"));
    } else if (type == "number" || type == "integer") {
      bounds("minimum", "maximum");
      bounds("exclusiveMinimum", "exclusiveMaximum");
      const auto read = number_at(reads, "multipleOf"), written = number_at(writes, "multipleOf");
      if (read && !(written && written->is_multiple_of(*read, shared_.budget))) stricter("multipleOf");
    } else if (type == "array") {
      bounds("minItems", "maxItems");
      if (is_true_at(reads, "uniqueItems") && !is_true_at(writes, "uniqueItems")) stricter("uniqueItems");
      add_problems(all, of_items(reads, writes, path));
      add_problems(all, of_contains(reads, writes, path));
    } else if (type == "object") {
      bounds("minProperties", "maxProperties");
      add_problems(all, of_properties(reads, writes, path));
      add_problems(all, of_dependencies(reads, writes, path));
      static const Value kAnyName = {{"type", "string"}};
      const Value* names = member(writes, "propertyNames");
      add_problems(all, of_nodes(member(reads, "propertyNames"), names != nullptr ? names : &kAnyName,
                                 path + "/propertyNames"));
    }
    return all;
  }

  Problems of_items(const Value& reads, const Value& writes, const std::string& path) {
    const AllItems read(reader_, reads, shared_.budget), written(writer_, writes, shared_.budget);
    const std::size_t count = std::max(read.size(), written.size());
    Problems all;
    for (std::size_t at = 0; at <= count && !shared_.budget.is_spent(); ++at) {
      const std::string place = at < count ? concat(path, "/items/", at) : path + "/items";
      std::vector<const Value*> possible = {written.at(at)};
      if (at >= written.size()) possible.insert(possible.end(), written.others.begin(), written.others.end());
      for (const Value* item : possible) {
        const auto accepts = [&](const Value* other) { return of_nodes(other, item, place).empty(); };
        if (at < read.size() || std::ranges::none_of(read.others, accepts))
          add_problems(all, of_nodes(read.at(at), item, place));
      }
    }
    return all;
  }

  Problems of_contains(const Value& reads, const Value& writes, const std::string& path) {
    const Value *read = member(reads, "contains"), *written = member(writes, "contains");
    const Number least = least_contained(reads);
    const auto most = number_at(reads, "maxContains"), most_written = number_at(writes, "maxContains");
    if (read == nullptr || (!least.is_positive() && !most)) return {};
    if (written == nullptr) return problem(path, "the reader has 'contains', and the writer has not");
    if (least > least_contained(writes))
      return problem(path, "the reader's minContains is stricter than the writer's");
    // An upper bound also gets stricter if more items count.
    if (most && (!most_written || *most < *most_written ||
                 !Comparison(writer_, reader_, shared_).of_nodes(written, read, path).empty()))
      return problem(path, "the reader's maxContains is stricter than the writer's");
    return of_nodes(read, written, path + "/contains");
  }

  // The schema of a property that is not listed; null allows anything.
  const Value* covering(const Documents& documents, const Value& node, std::string_view name) {
    for (const auto& [pattern, schema] : members_of(node, {"patternProperties"})) {
      shared_.budget.spend_search(1);
      if (!shared_.budget.is_spent() && documents.matches(pattern, name)) return schema;
    }
    return member(node, keyword_of_rest(node));
  }

  Problems of_properties(const Value& reads, const Value& writes, const std::string& path) {
    const Members read = members_of(reads, {"properties"});
    const Members inherited = inherited_properties(reader_, reads, shared_.budget);
    Members written = members_of(writes, {"properties"});
    written.merge(inherited_properties(writer_, writes, shared_.budget));
    const bool is_strict = shared_.policy == Policy::kStrict;
    shared_.budget.spend(read.size() + written.size());
    const auto path_to = [&path](std::string_view name) {
      return concat(path, "/properties/", name.substr(0, 200));
    };
    Problems all;
    for (const auto& [name, schema] : read) {
      const bool is_known = written.contains(name);
      const Value* before = is_known ? written.at(name) : covering(writer_, writes, name);
      const bool was_open = !is_known && part_of(writer_, before).kind == Kind::kAnything;
      if (was_open && !is_strict) continue;
      Problems problems = of_nodes(schema, before, path_to(name));
      if (!problems.empty() && was_open)
        problems =
            problem(path_to(name), "only the reader has this property, and the writer's object is open ",
                    "(no \"additionalProperties\": false), so its data may have any value there");
      if (problems.empty() && !is_known && written.contains(".*"))
        problems = of_nodes(schema, written.at(".*"), path_to(name));
      add_problems(all, problems);
    }
    for (const auto& [name, schema] : written) {
      if (read.contains(name) || inherited.contains(name)) continue;
      const Value* after = covering(reader_, reads, name);
      const bool is_closed = part_of(reader_, after).kind == Kind::kNothing;
      if (is_closed && !is_strict) continue;
      Problems problems = of_nodes(after, schema, path_to(name));
      if (!problems.empty() && is_closed)
        problems =
            problem(path_to(name), "only the writer has this property, and the reader's object is closed");
      add_problems(all, problems);
    }
    const Names was_required = names_in(member(writes, "required"));
    for (const std::string_view name : names_in(member(reads, "required"))) {
      if (!was_required.contains(name) &&
          !(read.contains(name) && member(*read.at(name), "default") != nullptr))
        add_problems(all,
                     problem(path_to(name), "only the reader requires this property, and it has no default"));
    }
    const Value* rest = member(reads, keyword_of_rest(reads));
    const Members patterns = members_of(reads, {"patternProperties"});
    for (const auto& [pattern, schema] : members_of(writes, {"patternProperties"})) {
      if (patterns.contains(pattern))
        add_problems(all, of_nodes(patterns.at(pattern), schema, path + "/patternProperties"));
      else if (is_strict && patterns.empty() && !inherited.contains(pattern))
        add_problems(all, of_nodes(rest, schema, path + "/patternProperties"));
    }
    // A lenient policy lets an object be opened and closed, but not narrow the type of its other properties.
    if (is_strict ||
        (rest != nullptr && rest->is_object() && member(writes, keyword_of_rest(writes)) != nullptr))
      add_problems(all, of_nodes(rest, member(writes, keyword_of_rest(writes)),
                                 concat(path, "/", keyword_of_rest(reads))));
    return all;
  }

  Problems of_dependencies(const Value& reads, const Value& writes, const std::string& path) {
    const std::initializer_list<std::string_view> keywords = {"dependencies", "dependentRequired",
                                                              "dependentSchemas"};
    const Members written = members_of(writes, keywords);
    Problems all;
    for (const auto& [name, needed] : members_of(reads, keywords)) {
      const Value* before = written.contains(name) ? written.at(name) : nullptr;
      const bool is_comparable = before != nullptr && before->is_array() == needed->is_array();
      const std::string place = concat(path, "/dependencies/", name.substr(0, 200));
      if (!is_comparable ||
          (needed->is_array() && !std::ranges::includes(names_in(before), names_in(needed))))
        add_problems(all, problem(place, "the reader has a dependency that the writer has not"));
      else if (!needed->is_array())
        add_problems(all, of_nodes(needed, before, place));
    }
    return all;
  }

  const Documents& reader_;
  const Documents& writer_;
  Shared& shared_;
};

}  // namespace

Problems reading_problems(const Documents& reader, const Documents& writer, Policy policy) {
  Shared shared{policy};
  Comparison comparison(reader, writer, shared);
  Problems problems = comparison.of_nodes(&reader.root(), &writer.root(), "#");
  // Where the path decides on the target of a dynamic reference, each possible target is compared.
  for (const auto& [place, read] : reader.dynamic_anchors) {
    if (reader.bases.empty()) break;
    const auto written = writer.dynamic_anchors.find(place);
    add_problems(problems, comparison.of_nodes(
                               read, written != writer.dynamic_anchors.end() ? written->second : nullptr,
                               concat(place.first, "#", place.second)));
  }
  return shared.budget.is_spent() ? too_complex() : std::move(problems);
}

}  // namespace barnabas::serde::json_schema
