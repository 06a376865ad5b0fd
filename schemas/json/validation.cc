// Validates JSON documents with valijson, which knows draft 7.
//
// valijson follows $ref without a limit, uses std::regex, which overflows the stack on long texts, and needs
// quadratic time for uniqueItems. So it gets the schema without these keywords, and calls Extras for them.
#define VALIJSON_USE_EXCEPTIONS 1

#include <algorithm>
#include <unordered_set>
#include <valijson/adapters/nlohmann_json_adapter.hpp>
#include <valijson/schema_parser.hpp>
#include <valijson/validator.hpp>

#include "common/joined.h"
#include "schemas/json/documents.h"

namespace barnabas::schemas::json_schema {
namespace {

using Plain = nlohmann::json;
using PlainAdapter = valijson::adapters::NlohmannJsonAdapter;
using valijson::adapters::Adapter;
using Path = std::vector<std::string>;

constexpr const char* kExtrasKeyword = "x-extras";

// The keywords of one schema that valijson does not get.
struct Extras {
  const valijson::Schema* link = nullptr;
  const std::string* pattern = nullptr;
  bool has_unique_items = false;
  bool allows_nothing = false;
  std::vector<std::pair<std::string_view, const valijson::Schema*>> pattern_properties = {};
  std::unordered_set<std::string_view> listed = {};  // the properties, if there are patterns
  const valijson::Schema* other_properties = nullptr;
  std::size_t cost = 1;
};

// Of the validation that this thread runs; valijson passes no state to a constraint.
thread_local Budget* current_budget = nullptr;
struct BudgetSpent {};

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

class ExtrasConstraint final : public valijson::constraints::PolyConstraint {
 public:
  ExtrasConstraint(const Documents& documents, const Extras& extras)
      : documents_(documents), extras_(extras) {}

  bool validate(const Adapter& target, const Path& path,
                valijson::ValidationResults* results) const override {
    const Budget::Step step(*current_budget);
    current_budget->spend(extras_.cost + path.size() / 4 +
                          (results != nullptr ? results->numErrors() / 64 : 0));
    if (!step) throw BudgetSpent();
    const auto fail = [&](const std::string& why) {
      if (results != nullptr) results->pushError(path, why);
      return false;
    };
    // The names for propertyNames come in another adapter.
    const auto* given = dynamic_cast<const PlainAdapter*>(&target);
    const Plain name = given == nullptr ? Plain(target.asString()) : Plain();
    const PlainAdapter value = given != nullptr ? *given : PlainAdapter(name);
    if (extras_.allows_nothing) return fail("No value is allowed here.");
    if (extras_.pattern != nullptr && value.isString() && !matches(*extras_.pattern, value.getString()))
      return fail(concat("The text does not match the pattern ", shown(*extras_.pattern), "."));
    if (extras_.has_unique_items && value.isArray() && !is_unique(value)) return fail("An item is repeated.");
    if (extras_.link != nullptr && !check(*extras_.link, value, path, results)) return false;
    return extras_.pattern_properties.empty() || !value.isObject() || check_properties(value, path, results);
  }

 private:
  Constraint* cloneInto(void* memory) const override { return new (memory) ExtrasConstraint(*this); }
  std::size_t sizeOf() const override { return sizeof *this; }

  bool matches(std::string_view pattern, std::string_view text) const {
    const auto regex = documents_.patterns.find(pattern);
    if (regex == documents_.patterns.end()) return true;
    current_budget->spend(1 + text.size() / 64);
    const auto found = regex->second.occurs_in(text);
    if (!found || current_budget->is_spent()) throw BudgetSpent();
    return *found;
  }

  static bool is_unique(const PlainAdapter& array) {
    std::unordered_set<std::string> seen;
    for (const PlainAdapter& item : array.getArray()) {
      std::string text = fingerprint(item);
      current_budget->spend(1 + text.size() / 16);
      if (!seen.insert(std::move(text)).second) return false;
    }
    return true;
  }

  static bool check(const valijson::Schema& schema, const PlainAdapter& value, Path path,
                    valijson::ValidationResults* results) {
    valijson::ValidationResults inner;
    if (valijson::Validator().validate(schema, value, results != nullptr ? &inner : nullptr)) return true;
    if (inner.numErrors() == 0) return false;
    path.insert(path.end(), inner.begin()->context.begin() + 1, inner.begin()->context.end());
    results->pushError(path, inner.begin()->description);
    return false;
  }

  bool check_properties(const PlainAdapter& object, Path path, valijson::ValidationResults* results) const {
    path.emplace_back();
    for (const auto& [name, value] : object.getObject()) {
      path.back() = concat("[", name, "]");
      bool is_covered = extras_.listed.contains(name);
      for (const auto& [pattern, schema] : extras_.pattern_properties) {
        if (!matches(pattern, name)) continue;
        is_covered = true;
        if (!check(*schema, value, path, results)) return false;
      }
      if (!is_covered && extras_.other_properties != nullptr &&
          !check(*extras_.other_properties, value, path, results))
        return false;
    }
    return true;
  }

  const Documents& documents_;
  const Extras& extras_;
};

// A schema in valijson's form.
class Compiled {
 public:
  explicit Compiled(const Documents& documents) : documents_(documents), root_(schema_for(documents.root())) {
    struct Builder final : valijson::ConstraintBuilder {
      explicit Builder(const Compiled& compiled) : owner(compiled) {}
      valijson::constraints::Constraint* make(const Adapter& index) const override {
        return new ExtrasConstraint(owner.documents_,
                                    owner.extras_.at(static_cast<std::size_t>(index.asInteger())));
      }
      const Compiled& owner;
    };
    valijson::SchemaParser parser(valijson::SchemaParser::kDraft7);
    parser.addConstraintBuilder(kExtrasKeyword, new Builder(*this));
    while (!waiting_.empty()) {
      const Value* node = waiting_.back();
      waiting_.pop_back();
      const Plain translated = translate(*node);
      parser.populateSchema(PlainAdapter(translated), schemas_.at(node));
    }
  }

  Result<void, std::string> check(std::string_view text) const {
    const Plain document = Plain::parse(text, nullptr, false);
    const std::size_t steps = kMostSteps / 10 + 20 * text.size();
    valijson::ValidationResults results;
    // The first pass ends at the first error, and does not describe it.
    for (valijson::ValidationResults* errors :
         {static_cast<valijson::ValidationResults*>(nullptr), &results}) {
      Budget budget(steps);
      current_budget = &budget;
      try {
        if (valijson::Validator().validate(*root_, PlainAdapter(document), errors)) return {};
      } catch (const BudgetSpent&) {
        if (errors == nullptr)
          return unexpected("The validation of the record is too deep or takes too long.");
      }
    }
    if (results.numErrors() == 0) return unexpected("The record does not fit the schema.");
    const Path& path = results.begin()->context;
    const std::string place = joined(std::span(path).subspan(1), "");
    return unexpected(concat("The record does not fit the schema", place.empty() ? "" : " at " + shown(place),
                             ": ", results.begin()->description.substr(0, 500)));
  }

 private:
  const valijson::Schema* schema_for(const Value& node) {
    const auto [schema, is_new] = schemas_.try_emplace(&node);
    if (is_new) waiting_.push_back(&node);
    return &schema->second;
  }

  // To draft 7, without the keywords of Extras.
  Plain translate(const Value& node) {
    Plain out = {{kExtrasKeyword, extras_.size()}};
    Extras& extras = extras_.emplace_back();
    extras.allows_nothing = node.is_boolean() && !node.get<bool>();
    if (!node.is_object()) return out;
    if (const auto link = documents_.links.find(&node); link != documents_.links.end()) {
      extras.link = schema_for(*link->second.target);
      if (!link->second.has_siblings) return out;
    }
    for (const auto& [keyword, value] : node.get_ref<const Value::object_t&>()) {
      if (keyword == "enum" || keyword == "required" || keyword == "properties")
        extras.cost += value.size() / 8;
      if (!take_extra(extras, node, keyword, value)) translate_keyword(out, node, keyword, value);
    }
    // In draft 4, these are flags for the bounds.
    for (const auto& [flag, bound] :
         {std::pair("exclusiveMinimum", "minimum"), {"exclusiveMaximum", "maximum"}}) {
      if (!out.contains(flag) || !out[flag].is_boolean()) continue;
      if (out[flag] == true && out.contains(bound))
        out[flag] = out[bound];
      else
        out.erase(flag);
    }
    return out;
  }

  bool take_extra(Extras& extras, const Value& node, const std::string& keyword, const Value& value) {
    const Value* patterns = member(node, "patternProperties");
    const bool has_patterns = patterns != nullptr && !patterns->empty();
    if (keyword == "pattern") {
      extras.pattern = value.get_ptr<const std::string*>();
    } else if (keyword == "uniqueItems") {
      extras.has_unique_items = value.get<bool>();
    } else if (keyword == "patternProperties") {
      for (const auto& [pattern, schema] : value.get_ref<const Value::object_t&>())
        extras.pattern_properties.emplace_back(pattern, schema_for(schema));
    } else if (keyword == "additionalProperties" && has_patterns) {
      extras.other_properties = schema_for(value);
    } else {
      if (keyword == "properties" && has_patterns) {
        for (const auto& property : value.get_ref<const Value::object_t&>())
          extras.listed.insert(property.first);
      }
      return false;
    }
    return true;
  }

  void translate_keyword(Plain& out, const Value& node, const std::string& keyword, const Value& value) {
    constexpr std::string_view kCounts[] = {"minLength", "maxLength",     "minItems",
                                            "maxItems",  "minProperties", "maxProperties"};
    constexpr std::string_view kCopied[] = {"type",
                                            "enum",
                                            "const",
                                            "required",
                                            "minimum",
                                            "maximum",
                                            "multipleOf",
                                            "exclusiveMinimum",
                                            "exclusiveMaximum"};
    const auto is_in = [&keyword](const auto& list) { return std::ranges::count(list, keyword) > 0; };
    const auto copied = [](const Value& one) { return Plain::parse(json::print(one)); };
    if (is_in(kCopied)) {
      out[keyword] = copied(value);
    } else if (is_in(kCounts)) {
      out[keyword] = static_cast<std::int64_t>(std::min(*json::number_of(value), 1e18));
    } else if (keyword == "properties" || keyword == "dependencies" || keyword == "dependentRequired" ||
               keyword == "dependentSchemas") {
      for (const auto& [name, item] : value.get_ref<const Value::object_t&>())
        out[keyword == "properties" ? keyword : "dependencies"][name] =
            item.is_array() ? copied(item) : translate(item);
    } else if (is_in(kSchemaKeywords)) {
      const bool is_rest = keyword == "items" && member(node, "prefixItems") != nullptr;
      Plain& target = out[is_rest ? "additionalItems" : keyword == "prefixItems" ? "items" : keyword];
      target = value.is_array() ? Plain::array() : translate(value);
      for (std::size_t at = 0; value.is_array() && at < value.size(); ++at)
        target.push_back(translate(value[at]));
    }
  }

  const Documents& documents_;
  std::deque<Extras> extras_;
  std::map<const Value*, valijson::Schema> schemas_;
  std::vector<const Value*> waiting_;
  const valijson::Schema* const root_;
};

}  // namespace

Validator validator_of(const Documents& documents) {
  const auto refusal = [](const std::exception& failure) {
    return unexpected(concat("The schema cannot be used for validation: ", failure.what()));
  };
  try {
    return [refusal, compiled = std::make_shared<const Compiled>(documents)](
               std::string_view text) -> Result<void, std::string> {
      try {
        return compiled->check(text);
      } catch (const std::exception& failure) {
        return refusal(failure);
      }
    };
  } catch (const std::exception& failure) {
    return [error = refusal(failure)](std::string_view) -> Result<void, std::string> { return error; };
  }
}

}  // namespace barnabas::schemas::json_schema
