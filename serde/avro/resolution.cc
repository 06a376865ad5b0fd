// Whether one Avro schema can read the data of another: "Schema Resolution" in Avro's specification.
#include <algorithm>
#include <map>

#include "serde/avro/types.h"

namespace barnabas::serde::avro {
namespace {

bool is_promoted(Kind from, Kind to) {
  if (from >= Kind::kInt && from < to && to <= Kind::kDouble) return true;
  return (from == Kind::kString && to == Kind::kBytes) || (from == Kind::kBytes && to == Kind::kString);
}

// Whether the types fit, apart from their contents. Neither is a union.
bool corresponds(const Type& reader, const Type& writer) {
  if (reader.kind != writer.kind) return is_promoted(writer.kind, reader.kind);
  return reader.name.simple == writer.name.simple || std::ranges::count(reader.aliases, writer.name) > 0;
}

std::string described(const Type& type) {
  return type.is_named() ? concat(type.kind_name(), " ", shown(type.label())) : type.label();
}

class Resolution {
 public:
  // `place` names the innermost field.
  Problems problems(const Type& reader, const Type& writer, const std::string& place) {
    const Budget::Step step(budget);
    if (!step) return {};
    if (writer.kind == Kind::kUnion) {
      Problems all;
      for (const Type* branch : writer.branches) add_problems(all, problems(reader, *branch, place));
      return all;
    }
    if (reader.kind == Kind::kUnion) return of_union(reader, writer, place);
    if (!corresponds(reader, writer))
      return {
          concat(place, ": the writer's ", described(writer), " cannot be read as ", described(reader), ".")};
    if (reader.kind == Kind::kRecord) return of_record(reader, writer);
    if (reader.kind == Kind::kEnum) return of_enum(reader, writer, place);
    if (reader.size != writer.size)
      return {concat(place, ": the writer's ", described(writer), " has ", writer.size,
                     " bytes, the reader's ", reader.size, ".")};
    return reader.branches.empty() ? Problems() : problems(*reader.branches[0], *writer.branches[0], place);
  }

  Budget budget;

 private:
  Problems of_union(const Type& reader, const Type& writer, const std::string& place) {
    Problems closest = {concat(place, ": the reader's union has no branch for ", described(writer), ".")};
    budget.spend(reader.branches.size() / 16);
    for (const Type* branch : reader.branches) {
      if (!corresponds(*branch, writer)) continue;
      closest = problems(*branch, writer, place);
      if (closest.empty()) break;
    }
    return closest;
  }

  Problems of_enum(const Type& reader, const Type& writer, const std::string& place) {
    if (reader.default_symbol != nullptr) return {};
    budget.spend(writer.symbols.size() / 16);
    for (const std::string& symbol : writer.symbols) {
      if (!reader.indexes.contains(symbol))
        return {concat(place, ": the reader's ", described(reader), " lacks the symbol ", shown(symbol),
                       " and has no default.")};
    }
    return {};
  }

  Problems of_record(const Type& reader, const Type& writer) {
    // A pair that is being compared counts as compatible, which ends a recursion.
    const auto [known, is_new] = records_.try_emplace({&reader, &writer});
    if (!is_new) return known->second;
    Problems all;
    for (const Field& field : reader.fields) add_problems(all, of_field(field, reader, writer));
    return known->second = std::move(all);
  }

  Problems of_field(const Field& field, const Type& reader, const Type& writer) {
    budget.spend(1);
    if (budget.is_spent()) return {};
    const std::string place = concat("Field ", shown(field.name), " of ", shown(reader.label()));
    auto found = writer.indexes.find(field.name);
    for (const std::string& alias : field.aliases) {
      const auto other = writer.indexes.find(alias);
      if (other == writer.indexes.end() || other == found) continue;
      if (found != writer.indexes.end())
        return {place + ": its name and aliases match several fields of the writer."};
      found = other;
    }
    if (found != writer.indexes.end())
      return problems(*field.type, *writer.fields[found->second].type, place);
    if (field.default_value != nullptr) return {};
    return {place + ": the writer lacks this field, and the reader has no default for it."};
  }

  std::map<std::pair<const Type*, const Type*>, Problems> records_;
};

}  // namespace

Problems resolution_problems(const Type& reader, const Type& writer) {
  Resolution resolution;
  Problems problems = resolution.problems(reader, writer, "The outermost type");
  return resolution.budget.is_spent() ? too_complex() : std::move(problems);
}

}  // namespace barnabas::serde::avro
