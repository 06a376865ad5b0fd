// Prints an Avro schema.
#include <algorithm>
#include <set>

#include "serde/avro/types.h"
#include "serde/java_json.h"

namespace barnabas::serde::avro {
namespace {

// The name as it is written within the namespace `space`.
std::string name_within(const Name& name, std::string_view space) {
  return name.space == space && std::ranges::count(kKindNames, name.simple) == 0 ? name.simple : name.full();
}

// A default in which floats and doubles have a fraction: 0 becomes 0.0.
json::Value with_fractions(const Type& type, json::Value value) {
  if (type.kind == Kind::kUnion && !type.branches.empty())
    return with_fractions(*type.branches[0], std::move(value));
  if ((type.kind == Kind::kFloat || type.kind == Kind::kDouble) && value.is_number_integer())
    return value.get<double>();
  for (auto item = value.begin(); value.is_structured() && item != value.end(); ++item) {
    const Type* inner = type.branches.empty() ? nullptr : type.branches[0];
    if (type.kind == Kind::kRecord && value.is_object() && type.indexes.contains(item.key()))
      inner = type.fields[type.indexes.at(item.key())].type;
    if (inner != nullptr) *item = with_fractions(*inner, std::move(*item));
  }
  return value;
}

class Printer {
 public:
  explicit Printer(Style style) : style_(style) {}

  void print(const Type& type, const std::string& space) {
    const Budget::Step step(budget_);  // only chains of referenced types exceed the depth; they stay names
    const bool stays_name = type.is_referenced && (style_ != Style::kResolved || !step);
    if (type.is_named() && (stays_name || !printed_.insert(type.label()).second))
      return append_quoted(out, name_within(type.name, space));
    if (type.kind == Kind::kUnion)
      return list(type.branches, [&](const Type* branch) { print(*branch, space); });
    if (type.kind <= Kind::kString && type.properties.empty()) return append_quoted(out, type.kind_name());
    out += concat(R"({"type":")", type.is_error ? "error" : type.kind_name(), '"');
    if (type.is_named()) print_definition(type, space);
    if (!type.branches.empty()) {
      key(type.kind == Kind::kArray ? "items" : "values");
      print(*type.branches[0], space);
    }
    print_properties(type.properties);
    std::vector<std::string> aliases;
    for (const Name& alias : type.aliases) aliases.push_back(name_within(alias, type.name.space));
    print_aliases(std::move(aliases));
    out += '}';
  }

  std::string out;

 private:
  void key(std::string_view name) {
    out += ',';
    append_quoted(out, name);
    out += ':';
  }
  void text(std::string_view name, const std::string* value) {
    if (value == nullptr) return;
    key(name);
    append_quoted(out, *value);
  }
  void value(std::string_view name, const json::Value& content) {
    key(name);
    append_json(out, content, {.sorts_members = style_ == Style::kNormalized, .rewrites_fractions = true});
  }
  template <class Item, class Print>
  void list(const std::vector<Item>& items, Print print_item) {
    out += '[';
    for (const Item& item : items) {
      if (&item != items.data()) out += ',';
      print_item(item);
    }
    out += ']';
  }
  void texts(std::string_view name, const std::vector<std::string>& items) {
    key(name);
    list(items, [this](const std::string& item) { append_quoted(out, item); });
  }

  void print_definition(const Type& type, const std::string& space) {
    text("name", &type.name.simple);
    if (type.name.space != space) text("namespace", &type.name.space);
    if (style_ != Style::kNormalized || (type.doc != nullptr && !type.doc->empty())) text("doc", type.doc);
    if (type.kind == Kind::kRecord) {
      key("fields");
      list(type.fields, [&](const Field& field) { print_field(field, type.name.space); });
    } else if (type.kind == Kind::kEnum) {
      texts("symbols", type.symbols);
      text("default", type.default_symbol);
    } else {
      out += concat(R"(,"size":)", type.size);
    }
  }

  void print_field(const Field& field, const std::string& space) {
    out += R"({"name":)";
    append_quoted(out, field.name);
    key("type");
    print(*field.type, space);
    text("doc", field.doc);
    if (field.default_value != nullptr)
      value("default", style_ == Style::kNormalized ? with_fractions(*field.type, *field.default_value)
                                                    : *field.default_value);
    if (!field.order.empty()) text("order", &field.order);
    print_aliases(field.aliases);
    print_properties(field.properties);
    out += '}';
  }

  void print_aliases(std::vector<std::string> aliases) {
    if (style_ == Style::kNormalized) std::ranges::sort(aliases);
    if (!aliases.empty()) texts("aliases", aliases);
  }

  void print_properties(Properties properties) {
    if (style_ == Style::kNormalized) std::ranges::sort(properties);
    for (const auto& [name, content] : properties) value(name, *content);
  }

  const Style style_;
  Budget budget_{SIZE_MAX};
  std::set<std::string> printed_;
};

}  // namespace

std::string print_type(const Type& type, Style style) {
  Printer printer(style);
  printer.print(type, "");
  return std::move(printer.out);
}

}  // namespace barnabas::serde::avro
