// Validates JSON documents with valijson, which knows draft 7. It gets the schema without the keywords of
// extras.h.
#include "serde/json/extras.h"

#include <algorithm>
#include <cmath>
#include <valijson/schema_parser.hpp>

#include "common/joined.h"

namespace barnabas::serde::json_schema {
namespace {

constexpr const char* kExtrasKeyword = "x-extras";

// 1.0 is an integer for JSON Schema, but not for valijson.
void make_whole_numbers_integers(Plain& value) {
  if (value.is_structured()) {
    for (Plain& part : value) make_whole_numbers_integers(part);
  } else if (value.is_number_float()) {
    const double number = value.get<double>();
    if (std::floor(number) == number && std::abs(number) < 9e18) value = static_cast<std::int64_t>(number);
  }
}

// A schema in valijson's form.
class Compiled {
 public:
  explicit Compiled(const Documents& documents) : documents_(documents), tables_{documents} {
    want(documents.root());
    for (const auto& [place, target] : documents.dynamic_anchors) want(*target);
    struct Builder final : valijson::ConstraintBuilder {
      explicit Builder(const Compiled& compiled) : owner(compiled) {}
      valijson::constraints::Constraint* make(const valijson::adapters::Adapter& index) const override {
        return new_constraint(owner.tables_, owner.extras_.at(static_cast<std::size_t>(index.asInteger())));
      }
      const Compiled& owner;
    };
    valijson::SchemaParser parser(valijson::SchemaParser::kDraft7);
    parser.addConstraintBuilder(kExtrasKeyword, new Builder(*this));
    while (!waiting_.empty()) {
      const Value* node = waiting_.back();
      waiting_.pop_back();
      const Plain translated = translate(*node);
      parser.populateSchema(PlainAdapter(translated), tables_.schemas.at(node));
    }
  }

  Result<void, std::string> check(std::string_view text) const {
    Plain document = Plain::parse(text, nullptr, false);
    make_whole_numbers_integers(document);
    const std::size_t steps = kMostSteps / 10 + 20 * text.size();
    const std::optional<bool> fits = fits_root(tables_, document, steps, nullptr);
    if (!fits) return unexpected("The validation of the record is too deep or takes too long.");
    if (*fits) return {};
    valijson::ValidationResults results;
    fits_root(tables_, document, steps, &results);
    if (results.numErrors() == 0) return unexpected("The record does not fit the schema.");
    const auto& path = results.begin()->context;
    const std::string place = joined(std::span(path).subspan(1), "");
    return unexpected(concat("The record does not fit the schema", place.empty() ? "" : " at " + shown(place),
                             ": ", results.begin()->description.substr(0, 500)));
  }

 private:
  // Has the schema compiled on its own.
  const Value* want(const Value& node) {
    if (tables_.schemas.try_emplace(&node).second) waiting_.push_back(&node);
    return &node;
  }

  // A schema within another one. It becomes a link if extras.cc calls it, or must see its resource.
  Plain translate_inner(const Value& node, std::string_view keyword) {
    const bool is_branch = keyword == "anyOf" || keyword == "oneOf" || keyword == "if";
    if (!(is_branch && documents_.has_unevaluated) &&
        (documents_.bases.empty() || member(node, "$id") == nullptr))
      return translate(node);
    extras_.push_back({.node = &node, .link = &inner_links_.emplace_back(Link{want(node)})});
    return {{kExtrasKeyword, extras_.size() - 1}};
  }

  // To draft 7, without the keywords of Extras.
  Plain translate(const Value& node) {
    Plain out = {{kExtrasKeyword, extras_.size()}};
    Extras& extras = extras_.emplace_back();
    extras.node = &node;
    extras.allows_nothing = node.is_boolean() && !node.get<bool>();
    if (!node.is_object()) return out;
    if (const auto link = documents_.links.find(&node); link != documents_.links.end()) {
      extras.link = &link->second;
      want(*link->second.target);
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
    if (keyword == "pattern") {
      extras.pattern = value.get_ptr<const std::string*>();
    } else if (keyword == "multipleOf") {
      extras.factor = json::number_of(value);
    } else if (keyword == "uniqueItems") {
      extras.has_unique_items = value.get<bool>();
    } else if (keyword == "patternProperties") {
      extras.pattern_properties = &value;
      for (const Value& schema : value) want(schema);
    } else if (keyword == "additionalProperties" && patterns != nullptr) {
      extras.other_properties = want(value);
    } else if (keyword == "contains") {
      extras.contains = want(value);
    } else if (keyword.starts_with("unevaluated") && std::ranges::count(kSchemaKeywords, keyword) > 0) {
      (keyword == "unevaluatedItems" ? extras.unevaluated_items : extras.unevaluated_properties) =
          want(value);
    } else {
      if (keyword == "properties" && (patterns != nullptr || documents_.has_unevaluated)) {
        for (const auto& property : value.get_ref<const Value::object_t&>())
          tables_.listed[&node].insert(property.first);
      }
      return false;
    }
    return true;
  }

  void translate_keyword(Plain& out, const Value& node, const std::string& keyword, const Value& value) {
    constexpr std::string_view kCounts[] = {"minLength", "maxLength",     "minItems",
                                            "maxItems",  "minProperties", "maxProperties"};
    constexpr std::string_view kCopied[] = {
        "type", "enum", "const", "required", "minimum", "maximum", "exclusiveMinimum", "exclusiveMaximum"};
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
            item.is_array() ? copied(item) : translate_inner(item, keyword);
    } else if (is_in(kSchemaKeywords)) {
      const bool is_rest = keyword == "items" && member(node, "prefixItems") != nullptr;
      Plain& target = out[is_rest ? "additionalItems" : keyword == "prefixItems" ? "items" : keyword];
      target = value.is_array() ? Plain::array() : translate_inner(value, keyword);
      for (std::size_t at = 0; value.is_array() && at < value.size(); ++at)
        target.push_back(translate_inner(value[at], keyword));
    }
  }

  const Documents& documents_;
  std::deque<Extras> extras_;
  std::deque<Link> inner_links_;
  Tables tables_;
  std::vector<const Value*> waiting_;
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

}  // namespace barnabas::serde::json_schema
