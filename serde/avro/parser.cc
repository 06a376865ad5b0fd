// Reads the text of an Avro schema.
#include <algorithm>

#include "common/strings/letter_case.h"
#include "serde/avro/types.h"

namespace barnabas::serde::avro {
namespace {

using json::member;
using json::text_member;
using json::Value;

// Each type holds a copy of its namespace.
constexpr std::size_t kMaxNameBytes = 1000;
constexpr std::size_t kIndexBytes = 128;  // about what a name takes in a list and a map, beside its letters

bool is_name(std::string_view name) {
  const auto is_digit = [](char letter) { return letter >= '0' && letter <= '9'; };
  return !name.empty() && !is_digit(name[0]) && std::ranges::all_of(name, [&](char letter) {
    return is_digit(letter) || letter == '_' || (letter & 0x80) != 0 ||
           ((letter | 0x20) >= 'a' && (letter | 0x20) <= 'z');
  });
}

Name qualified(std::string_view name, std::string_view space) {
  const std::size_t dot = name.rfind('.');
  if (dot == std::string_view::npos) return {std::string(space), std::string(name)};
  return {std::string(name.substr(0, dot)), std::string(name.substr(dot + 1))};
}

std::optional<Kind> kind_named(std::string_view name) {
  const auto found = std::ranges::find(kKindNames, name == "error" ? "record" : name);
  if (found == std::end(kKindNames) || name == "union") return std::nullopt;
  return static_cast<Kind>(found - kKindNames);
}

Properties properties_of(const Value& object, std::initializer_list<std::string_view> defined) {
  Properties properties;
  for (const auto& [name, value] : object.get_ref<const Value::object_t&>()) {
    if (std::ranges::count(defined, name) == 0) properties.emplace_back(name, &value);
  }
  return properties;
}

// Its functions return null or false after an error.
class Parser {
 public:
  Parser(Types& types, Origin origin, bool is_reference)
      : types_(types), origin_(origin), is_reference_(is_reference) {}

  const Type* type_of(const Value& value, const std::string& space) {
    if (value.is_string()) return find(value.get_ref<const std::string&>(), space);
    if (value.is_array()) return union_of(value, space);
    const std::string* name = text_member(value, "type");
    if (name == nullptr) {
      fail("A type must be a name, a list, or an object whose member 'type' is a name");
      return nullptr;
    }
    const auto kind = kind_named(*name);
    if (!kind) return find(*name, space);
    if (!use(sizeof(Type))) return nullptr;
    Type& type = types_.all.emplace_back();
    type.kind = *kind;
    type.is_error = *name == "error";
    type.properties = properties_of(value, {"doc", "fields", "items", "name", "namespace", "size", "symbols",
                                            "values", "type", "aliases"});
    if (!fill(type, value, space)) return nullptr;
    type.meaning = meaning_of(type);
    return type.is_named() ? first_definition(type) : &type;
  }

  const std::string& error() const { return error_; }

 private:
  template <class... Parts>
  bool fail(const Parts&... parts) {
    error_ = concat(parts..., field_ != nullptr ? " in the field " + shown(*field_) : "", ".");
    return false;
  }

  bool use(std::size_t bytes) {
    auto fits = check_memory(types_.bytes += bytes);
    if (!fits) error_ = std::move(fits.error());
    return fits.has_value();
  }

  bool check_name(std::string_view name) {
    if (!use(kIndexBytes + 2 * name.size())) return false;
    if (name.size() > kMaxNameBytes) return fail("A name has more than ", kMaxNameBytes, " bytes");
    return origin_ == Origin::kStored || is_name(name) ||
           fail("The name ", shown(name), " must have only letters, digits and '_', and no digit first");
  }

  const Type* find(const std::string& name, const std::string& space) {
    if (const auto kind = kind_named(name); kind && *kind <= Kind::kString) {
      const Type*& primitive = primitives_[static_cast<std::size_t>(*kind)];
      if (primitive == nullptr) primitive = &types_.all.emplace_back(Type{.kind = *kind});
      return primitive;
    }
    for (const std::string& candidate : {qualified(name, space).full(), name}) {
      if (const auto found = types_.named.find(candidate); found != types_.named.end()) return found->second;
    }
    fail("The type ", shown(name), " is not defined");
    return nullptr;
  }

  // A definition may be repeated, but not changed. Two references may each have their own.
  const Type* first_definition(const Type& type) {
    constexpr int kMaxRepetitions = 100;
    const Type* first = types_.named.at(type.label());
    if (first == &type || is_reference_) return first;
    if (++repetitions_ <= kMaxRepetitions &&
        print_type(*first, Style::kResolved) == print_type(type, Style::kResolved))
      return first;
    fail("The type ", shown(type.label()), " is defined twice");
    return nullptr;
  }

  const Type* union_of(const Value& list, const std::string& space) {
    if (!use(sizeof(Type))) return nullptr;
    Type& type = types_.all.emplace_back(Type{.kind = Kind::kUnion});
    for (const Value& item : list) {
      const Type* branch = type_of(item, space);
      if (branch == nullptr || !add_branch(type, *branch)) return nullptr;
    }
    return &type;
  }

  bool add_branch(Type& type, const Type& branch) {
    if (branch.kind == Kind::kUnion) return fail("A union contains a union");
    if (!use(kIndexBytes + branch.name.space.size() + branch.name.simple.size())) return false;
    if (!type.indexes.emplace(branch.label(), type.branches.size()).second)
      return fail("A union has the branch ", shown(branch.label()), " twice");
    type.branches.push_back(&branch);
    return true;
  }

  bool fill(Type& type, const Value& object, const std::string& space) {
    if (type.is_named() && !define(type, object, space)) return false;
    if (type.kind == Kind::kRecord) return read_fields(type, member(object, "fields"));
    if (type.kind == Kind::kEnum) return read_symbols(type, object);
    if (type.kind == Kind::kFixed) {
      const Value* given = member(object, "size");
      const auto size = given != nullptr ? json::integer_in(*given, 0, INT32_MAX) : std::nullopt;
      type.size = static_cast<std::size_t>(size.value_or(0));
      return size || fail("The fixed type ", shown(type.label()), " needs a size of 0 or more");
    }
    if (type.kind != Kind::kArray && type.kind != Kind::kMap) return true;
    const char* const key = type.kind == Kind::kArray ? "items" : "values";
    const Value* items = member(object, key);
    if (items == nullptr) return fail("The ", type.kind_name(), " lacks the member '", key, "'");
    type.branches = {type_of(*items, space)};
    return type.branches[0] != nullptr;
  }

  bool define(Type& type, const Value& object, const std::string& space) {
    const std::string* name = text_member(object, "name");
    if (name == nullptr) return fail("The ", type.kind_name(), " has no name");
    const std::string* own_space = text_member(object, "namespace");
    type.name = qualified(*name, own_space != nullptr ? *own_space : space);
    type.doc = text_member(object, "doc");
    if (!check_name(type.name.simple)) return false;
    if (type.name.space.size() > kMaxNameBytes) return check_name(type.name.space);
    if (const auto kind = kind_named(type.label()); kind && *kind <= Kind::kString)
      return fail("The name ", shown(type.label()), " is that of a primitive type");
    types_.named.emplace(type.label(), &type);
    std::vector<std::string> aliases;
    if (!read_aliases(object, aliases) || !use((3 + aliases.size()) * (32 + type.name.space.size())))
      return false;
    for (const std::string& alias : aliases) {
      Name full = qualified(alias, type.name.space);
      if (std::ranges::count(type.aliases, full) == 0) type.aliases.push_back(std::move(full));
    }
    return true;
  }

  bool read_aliases(const Value& object, std::vector<std::string>& aliases) {
    constexpr std::size_t kMaxAliases = 100;
    const Value* list = member(object, "aliases");
    if (list == nullptr) return true;
    if (!list->is_array() || list->size() > kMaxAliases || !std::ranges::all_of(*list, &Value::is_string))
      return fail("The aliases must be a list of up to ", kMaxAliases, " names");
    for (const Value& item : *list) {
      const auto& alias = item.get_ref<const std::string&>();
      if (std::ranges::count(aliases, alias) == 0) aliases.push_back(alias);
    }
    return true;
  }

  bool read_symbols(Type& type, const Value& object) {
    const Value* symbols = member(object, "symbols");
    if (symbols == nullptr || !symbols->is_array() || !std::ranges::all_of(*symbols, &Value::is_string))
      return fail("The enum ", shown(type.label()), " needs a list of symbols");
    for (const Value& item : *symbols) {
      const auto& symbol = item.get_ref<const std::string&>();
      if (!check_name(symbol)) return false;
      if (!type.indexes.emplace(symbol, type.symbols.size()).second)
        return fail("The enum ", shown(type.label()), " has the symbol ", shown(symbol), " twice");
      type.symbols.push_back(symbol);
    }
    std::erase_if(type.properties, [](const auto& property) { return property.first == "default"; });
    type.default_symbol = text_member(object, "default");
    return type.default_symbol == nullptr || type.indexes.contains(*type.default_symbol) ||
           fail("The default of the enum ", shown(type.label()), " is none of its symbols");
  }

  bool read_fields(Type& record, const Value* fields) {
    if (fields == nullptr || !fields->is_array())
      return fail("The record ", shown(record.label()), " needs a list of fields");
    for (const Value& object : *fields) {
      const std::string* name = text_member(object, "name");
      if (name == nullptr) return fail("A field of the record ", shown(record.label()), " has no name");
      if (!check_name(*name)) return false;
      if (!record.indexes.emplace(*name, record.fields.size()).second)
        return fail("The record ", shown(record.label()), " has the field ", shown(*name), " twice");
      const std::string* outer = std::exchange(field_, name);
      Field field{.name = *name};
      if (!use(sizeof field) || !read_field(field, object, record.name.space)) return false;
      record.fields.push_back(std::move(field));
      field_ = outer;
    }
    return true;
  }

  bool read_field(Field& field, const Value& object, const std::string& space) {
    const Value* type = member(object, "type");
    if (type == nullptr) return fail("The type is missing");
    field.type = type_of(*type, space);
    if (field.type == nullptr) return false;
    field.doc = text_member(object, "doc");
    field.default_value = member(object, "default");
    if (field.default_value != nullptr && field.default_value->is_string() &&
        (field.type->kind == Kind::kFloat || field.type->kind == Kind::kDouble)) {
      // Java reads "1.5" as a number here.
      const auto number = parse_number<double>(field.default_value->get_ref<const std::string&>());
      if (number && std::isfinite(*number)) field.default_value = &types_.documents.emplace_back(*number);
    }
    if (member(object, "order") != nullptr) {
      const std::string* given = text_member(object, "order");
      const std::string order = given != nullptr ? lower_case(*given) : "";
      if (order != "ascending" && order != "descending" && order != "ignore")
        return fail("The order must be ascending, descending or ignore");
      if (order != "ascending") field.order = order;
    }
    field.properties = properties_of(object, {"default", "doc", "name", "order", "type", "aliases"});
    return read_aliases(object, field.aliases);
  }

  Types& types_;
  const Origin origin_;
  const bool is_reference_;
  int repetitions_ = 0;
  const Type* primitives_[static_cast<std::size_t>(Kind::kString) + 1] = {};
  const std::string* field_ = nullptr;  // the name of the innermost field
  std::string error_;
};

}  // namespace

Result<void, std::string> add_types(Types& types, std::string_view text, Origin origin, bool is_reference) {
  auto document = json::parse(
      text,
      {.what = "The schema", .depth_max = kMaxDepth, .refuses_duplicates = false, .allows_comments = true});
  if (!document) return unexpected(std::move(document.error()));
  if (auto fits = check_memory(types.bytes += bytes_in(*document)); !fits) return fits;
  Parser parser(types, origin, is_reference);
  types.root = parser.type_of(types.documents.emplace_back(std::move(*document)), "");
  if (types.root == nullptr) return unexpected(parser.error());
  if (origin == Origin::kStored) return {};
  Budget budget;
  for (const Type& type : types.all) {
    for (const Field& field : type.fields) {
      if (type.is_referenced || field.default_value == nullptr || default_fits(field, budget)) continue;
      return unexpected(concat("The default of the field ", shown(field.name), " of ", shown(type.label()),
                               budget.is_spent() ? " is too deep or too large." : " does not fit its type."));
    }
  }
  return {};
}

}  // namespace barnabas::serde::avro
