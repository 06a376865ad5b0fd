#include "serde/json/extras.h"

#include <algorithm>
#include <cmath>

#include "serde/json/applied.h"

namespace barnabas::serde::json_schema {
namespace {

using valijson::adapters::Adapter;
using Path = std::vector<std::string>;

// The validation that this thread runs; valijson passes no state to a constraint.
struct Run {
  Budget budget;
  std::vector<std::string_view> scope = {};  // the resources on the path, for dynamic references
};
thread_local Run* current = nullptr;
struct BudgetSpent {};

// Keeps the resource of a schema in the dynamic scope.
class Entered {
 public:
  Entered(const Documents& documents, const Value& node) : size_(current->scope.size()) {
    if (const auto base = documents.bases.find(&node); base != documents.bases.end())
      current->scope.push_back(base->second);
  }
  ~Entered() { current->scope.resize(size_); }
  Entered(const Entered&) = delete;

 private:
  const std::size_t size_;
};

std::string fingerprint(const PlainAdapter& value) {
  std::string text;
  if (value.isObject()) {
    for (const auto& [name, item] : value.getObject())
      text += concat(name.size(), ":", name, fingerprint(item));
    return concat("{", text, "}");
  }
  if (value.isArray()) {
    for (const PlainAdapter& item : value.getArray()) text += fingerprint(item);
    return concat("[", text, "]");
  }
  if (value.isString()) return concat("s", value.getString().size(), ":", value.getString());
  if (value.isInteger()) return concat("n", canonical_text(value.getInteger()));
  if (value.isNumber()) return concat("n", canonical_text(value.getNumber()));
  return value.isNull() ? "z" : value.getBool() ? "t" : "f";
}

bool is_unique(const PlainAdapter& array) {
  std::unordered_set<std::string> seen;
  for (const PlainAdapter& item : array.getArray()) {
    std::string text = fingerprint(item);
    current->budget.spend(1 + text.size() / 16);
    if (!seen.insert(std::move(text)).second) return false;
  }
  return true;
}

// Allows for the rounding of decimal fractions: 19.99 is a multiple of 0.01.
bool is_multiple(const PlainAdapter& number, double factor) {
  if (number.isInteger() && std::floor(factor) == factor && factor < 1e18)
    return number.getInteger() % static_cast<std::int64_t>(factor) == 0;
  const double quotient = number.getNumber() / factor;
  return std::abs(quotient - std::round(quotient)) <= std::abs(quotient) * 1e-15;
}

// Checks one value against the Extras of one schema.
struct Check {
  const Tables& tables;
  const Extras& extras;
  const PlainAdapter& value;
  const Path& path;
  valijson::ValidationResults* results;

  bool passes() const {
    if (extras.allows_nothing) return fail("No value is allowed here.");
    if (extras.pattern != nullptr && value.isString() && !matches(*extras.pattern, value.getString()))
      return fail(concat("The text does not match the pattern ", shown(*extras.pattern), "."));
    if (extras.factor && value.isNumber() && !is_multiple(value, *extras.factor))
      return fail(concat("The number is no multiple of ", *extras.factor, "."));
    if (extras.has_unique_items && value.isArray() && !is_unique(value)) return fail("An item is repeated.");
    if (extras.link != nullptr && !require(target_of(*extras.link), value)) return false;
    if (value.isArray()) return has_enough_items() && unevaluated_pass(extras.unevaluated_items);
    return !value.isObject() || (patterns_pass() && unevaluated_pass(extras.unevaluated_properties));
  }

 private:
  bool fail(const std::string& why) const {
    if (results != nullptr) results->pushError(path, why);
    return false;
  }

  bool matches(std::string_view pattern, std::string_view text) const {
    const auto regex = tables.documents.patterns.find(pattern);
    if (regex == tables.documents.patterns.end()) return true;
    current->budget.spend(1 + text.size() / 64);
    const auto found = regex->second.occurs_in(text);
    if (!found || current->budget.is_spent()) throw BudgetSpent();
    return *found;
  }

  bool is_listed(const Value& node, std::string_view name) const {
    const auto listed = tables.listed.find(&node);
    return listed != tables.listed.end() && listed->second.contains(name);
  }

  const Value& target_of(const Link& link) const {
    if (!link.anchor) return *link.target;
    const auto& anchors = tables.documents.dynamic_anchors;
    current->budget.spend(current->scope.size() / 4);
    for (const std::string_view base : current->scope)
      if (const auto found = anchors.find({base, *link.anchor}); found != anchors.end())
        return *found->second;
    return *link.target;
  }

  bool fits(const Value& schema, const PlainAdapter& part,
            valijson::ValidationResults* errors = nullptr) const {
    const Entered entered(tables.documents, schema);
    return valijson::Validator().validate(tables.schemas.at(&schema), part, errors);
  }

  // As fits(), and reports the first error. `name` is that of a property or an item.
  bool require(const Value& schema, const PlainAdapter& part, const std::string* name = nullptr) const {
    valijson::ValidationResults inner;
    if (fits(schema, part, results != nullptr ? &inner : nullptr)) return true;
    if (inner.numErrors() == 0) return false;
    Path whole = path;
    if (name != nullptr) whole.push_back(concat("[", *name, "]"));
    whole.insert(whole.end(), inner.begin()->context.begin() + 1, inner.begin()->context.end());
    results->pushError(whole, inner.begin()->description);
    return false;
  }

  bool patterns_pass() const {
    if (extras.pattern_properties == nullptr) return true;
    for (const auto& [name, part] : value.getObject()) {
      bool is_covered = is_listed(*extras.node, name);
      for (const auto& [pattern, schema] : extras.pattern_properties->get_ref<const Value::object_t&>()) {
        if (!matches(pattern, name)) continue;
        is_covered = true;
        if (!require(schema, part, &name)) return false;
      }
      if (!is_covered && extras.other_properties != nullptr &&
          !require(*extras.other_properties, part, &name))
        return false;
    }
    return true;
  }

  bool has_enough_items() const {
    if (extras.contains == nullptr) return true;
    const auto bound = [this](std::string_view keyword, double otherwise) {
      const Value* given = member(*extras.node, keyword);
      return given != nullptr ? *json::number_of(*given) : otherwise;
    };
    double count = 0;
    for (const PlainAdapter& item : value.getArray()) count += fits(*extras.contains, item) ? 1 : 0;
    if (count < bound("minContains", 1)) return fail("Too few items match 'contains'.");
    return count <= bound("maxContains", HUGE_VAL) || fail("Too many items match 'contains'.");
  }

  // A property or an item of the value.
  struct Child {
    std::size_t index;
    std::string name;
    std::unique_ptr<const PlainAdapter> value;  // the adapter cannot be assigned
  };

  bool unevaluated_pass(const Value* schema) const {
    if (schema == nullptr) return true;
    std::vector<Child> left;
    const auto add = [&left](std::string name, const PlainAdapter& part) {
      left.push_back({left.size(), std::move(name), std::make_unique<const PlainAdapter>(part)});
    };
    if (value.isObject()) {
      for (const auto& [name, part] : value.getObject()) add(name, part);
    } else {
      for (const PlainAdapter& part : value.getArray()) add(concat(left.size()), part);
    }
    drop_evaluated(*extras.node, left);
    return std::ranges::all_of(left,
                               [&](const Child& one) { return require(*schema, *one.value, &one.name); });
  }

  bool evaluates(const Value& node, const Child& child) const {
    if (value.isArray()) {
      const Value* contains = member(node, "contains");
      return Items(node).at(child.index) != nullptr || (contains != nullptr && fits(*contains, *child.value));
    }
    if (is_listed(node, child.name) || member(node, "additionalProperties") != nullptr) return true;
    const Value* patterns = member(node, "patternProperties");
    return patterns != nullptr &&
           std::ranges::any_of(patterns->get_ref<const Value::object_t&>(),
                               [&](const auto& one) { return matches(one.first, child.name); });
  }

  // Removes the children for which `node`, or a schema that it applies, has a keyword.
  void drop_evaluated(const Value& node, std::vector<Child>& left) const {
    const Budget::Step step(current->budget);
    current->budget.spend((1 + left.size()) * (1 + node.size() / 16));
    if (!step) throw BudgetSpent();
    const Entered entered(tables.documents, node);
    const auto link = tables.documents.links.find(&node);
    if (link != tables.documents.links.end()) {
      drop_evaluated(target_of(link->second), left);
      if (!link->second.has_siblings) return;
    }
    if (&node != extras.node &&
        member(node, value.isArray() ? "unevaluatedItems" : "unevaluatedProperties") != nullptr)
      left.clear();
    std::erase_if(left, [&](const Child& one) { return evaluates(node, one); });
    if (left.empty()) return;
    const auto is_fit = [this](const Value& schema) { return std::optional(fits(schema, value)); };
    const auto has_property = [this](const std::string& name) {
      current->budget.spend(1);
      if (!value.isObject()) return false;
      const auto object = value.getObject();
      return object.find(name) != object.end();
    };
    for (const Value* applied : applied_by(node, {is_fit, has_property})) drop_evaluated(*applied, left);
  }
};

class ExtrasConstraint final : public valijson::constraints::PolyConstraint {
 public:
  ExtrasConstraint(const Tables& tables, const Extras& extras) : tables_(tables), extras_(extras) {}

  bool validate(const Adapter& target, const Path& path,
                valijson::ValidationResults* results) const override {
    const Budget::Step step(current->budget);
    current->budget.spend(extras_.cost + path.size() / 4 +
                          (results != nullptr ? results->numErrors() / 64 : 0));
    if (!step) throw BudgetSpent();
    // The names for propertyNames come in another adapter.
    const auto* given = dynamic_cast<const PlainAdapter*>(&target);
    const Plain name = given == nullptr ? Plain(target.asString()) : Plain();
    return Check{tables_, extras_, given != nullptr ? *given : PlainAdapter(name), path, results}.passes();
  }

 private:
  Constraint* cloneInto(void* memory) const override { return new (memory) ExtrasConstraint(*this); }
  std::size_t sizeOf() const override { return sizeof *this; }

  const Tables& tables_;
  const Extras& extras_;
};

}  // namespace

valijson::constraints::Constraint* new_constraint(const Tables& tables, const Extras& extras) {
  return new ExtrasConstraint(tables, extras);
}

std::optional<bool> fits_root(const Tables& tables, const Plain& document, std::size_t steps,
                              valijson::ValidationResults* errors) {
  Run run{Budget(steps)};
  current = &run;
  try {
    const Value& root = tables.documents.root();
    const Entered entered(tables.documents, root);
    return valijson::Validator().validate(tables.schemas.at(&root), PlainAdapter(document), errors);
  } catch (const BudgetSpent&) {
    return std::nullopt;
  }
}

}  // namespace barnabas::serde::json_schema
