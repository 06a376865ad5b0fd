#include "proxy/compare/differences.h"

#include <algorithm>
#include <array>
#include <map>

#include "common/strings/text.h"
#include "proxy/compare/left_out.h"
#include "proxy/compare/record_batches.h"

namespace barnabas::proxy::compare {
namespace {

// Fields that tell the items of an array apart.
constexpr std::array<std::string_view, 16> kKeyFields{
    "name",  "topic",     "topic_name",       "topic_id",   "partition_index", "partition",
    "index", "group_id",  "transactional_id", "key",        "api_key",         "resource_type",
    "user",  "member_id", "resource_name",    "producer_id"};
constexpr std::size_t kMaxListText = 200;

class Comparer {
 public:
  Comparer(protocol::ApiKey api, Identifiers& identifiers) : api_(api), identifiers_(identifiers) {}

  void compare(const Field& first, const Field& second, const std::string& path) {
    if (first.is_null() != second.is_null()) {
      if (!may_be_partial(api_)) add(path, describe(first), describe(second));
      return;
    }
    if (first.is_null()) return;
    if (first.is(Shape::Kind::kStruct)) return compare_fields(first, second, path);
    if (first.is(Shape::Kind::kList)) return compare_items(first, second, path);
    if (first.records() != nullptr) return compare_records(first, second, path);
    if (value_of(first) != value_of(second)) add(path, value_of(first), value_of(second));
  }

  std::vector<Difference> found;

 private:
  void add(const std::string& path, Value first, Value second) {
    if (found.size() < kMaxDifferences) found.push_back({path, std::move(first), std::move(second)});
  }

  static Value describe(const Field& field) {
    if (field.is_null() || has_value(field)) return value_of(field);
    return field.is(Shape::Kind::kList) ? concat(field.size(), " items") : "present";
  }

  void compare_fields(const Field& first, const Field& second, const std::string& path) {
    identifiers_.learn(first, second);
    const std::vector<FoundId> ids = ids_of(first);
    for (std::size_t i = 0; i < first.member_count(); ++i) {
      const Field field = first.member(i);
      if (is_left_out(api_, field)) continue;
      const bool is_made_up = std::ranges::any_of(
          ids, [&field](const FoundId& one) { return one.id == field || one.epoch == field; });
      // An identifier on one side only is a difference.
      if (is_made_up && identifies(second, field.name())) continue;
      compare(field, second.member(i), join(path, field.name()));
    }
  }

  // Whether the field `name` has an identifier or its epoch.
  static bool identifies(const Field& fields, std::string_view name) {
    return std::ranges::any_of(ids_of(fields), [name](const FoundId& one) {
      return one.id.name() == name || (one.epoch && one.epoch.name() == name);
    });
  }

  static std::string join(const std::string& path, std::string_view field) {
    return path.empty() ? std::string(field) : concat(path, ".", field);
  }

  struct ItemKey {
    std::string text;   // equal in both clusters
    std::string label;  // for the path
  };
  // Empty if the item has no key field. `is_first`: the item is from the first cluster.
  ItemKey key_of(const Field& item, bool is_first) const {
    ItemKey key;
    const std::vector<FoundId> ids = ids_of(item);
    for (const std::string_view name : kKeyFields) {
      const Field field = item[name];
      if (!has_value(field)) continue;
      // Versions have either the topic's name or its id.
      if (name == "topic_id" && !key.text.empty()) continue;
      Value value = value_of(field);
      std::string label = to_text(value);
      const auto id = std::ranges::find(ids, field, &FoundId::id);
      if (id != ids.end() && is_first) {
        if (const std::string topic = identifiers_.topic_name(value); !topic.empty()) label = topic;
        value = identifiers_.translated(id->kind, value);
      }
      if (label.empty()) continue;
      key.text += concat(key.text.empty() ? "" : ",", to_text(value));
      key.label += concat(key.label.empty() ? "" : ",", label);
    }
    return key;
  }

  void compare_items(const Field& first, const Field& second, const std::string& path) {
    if (first.shape().item->kind != Shape::Kind::kStruct) {
      const std::string left = list_text(first), right = list_text(second);
      if (left != right) add(path, left.substr(0, kMaxListText), right.substr(0, kMaxListText));
      return;
    }
    const bool partial = may_be_partial(api_);
    if (!partial && first.size() != second.size()) add(path, describe(first), describe(second));
    std::multimap<std::string, Field> by_key;
    second.for_each([&](const Field& item) { by_key.emplace(key_of(item, false).text, item); });
    const bool same_size = first.size() == second.size();
    for (std::size_t i = 0; i < first.size(); ++i) {
      const Field item = first.item(i);
      const ItemKey key = key_of(item, true);
      const std::string at = concat(path, "[", key.text.empty() ? std::to_string(i) : key.label, "]");
      if (key.text.empty()) {
        if (i < second.size()) compare(item, second.item(i), at);
      } else if (const auto match = by_key.find(key.text); match != by_key.end()) {
        compare(item, match->second, at);
        by_key.erase(match);
      } else if (!partial && same_size) {
        add(at, "present", "missing");
      }
    }
  }

  // Sets such as those of partitions have no order.
  static std::string list_text(const Field& array) {
    std::vector<Value> values;
    array.for_each([&](const Field& item) { values.push_back(value_of(item)); });
    std::ranges::sort(values);
    std::string text;
    for (const Value& value : values) text += concat(text.empty() ? "" : ",", to_text(value));
    return text;
  }

  // Only offsets that both responses have: the other records may be in the next ones.
  void compare_records(const Field& first, const Field& second, const std::string& path) {
    const auto ours = describe_batches(first.records()->contiguous());
    const auto others = describe_batches(second.records()->contiguous());
    for (const auto& [offset, text] : ours) {
      const auto other = others.find(offset);
      if (other != others.end() && other->second != text)
        add(concat(path, "[", offset, "]"), text, other->second);
    }
  }

  const protocol::ApiKey api_;
  Identifiers& identifiers_;
};

}  // namespace

std::vector<Difference> find_differences(protocol::ApiKey api, const Field& first, const Field& second,
                                         Identifiers& identifiers) {
  Comparer comparer(api, identifiers);
  comparer.compare(first, second, "");
  return std::move(comparer.found);
}

}  // namespace barnabas::proxy::compare
