#include "services/admin/scan/condition.h"

#include <algorithm>
#include <compare>
#include <cstring>

#include "common/strings/iso_time.h"
#include "serde/json_schema/numbers.h"
#include "services/admin/scan/fields.h"
#include "services/admin/time_text.h"

namespace barnabas::services::scan {
namespace {

using ExactNumber = serde::json_schema::Number;
using Predicate = std::function<bool(RecordFields&)>;

constexpr int kMaxComparisons = 32, kMaxNesting = 32;

// Protobuf's JSON has 64-bit numbers as strings, and headers are always strings.
std::optional<ExactNumber> exact_number(const Json& value) {
  constexpr std::size_t kMaxDigits = 1000;
  const auto* text = value.get_ptr<const std::string*>();
  if (text == nullptr) return ExactNumber::of(&value);
  if (text->size() > kMaxDigits || text->find_first_not_of("0123456789+-.eE") != std::string::npos) return {};
  const auto parsed = json::parse(*text);
  return parsed ? ExactNumber::of(&*parsed) : std::nullopt;
}

// Also takes a date alone, and a time without a zone. Both are in UTC.
std::optional<std::int64_t> compared_time(std::string_view text) {
  const auto time = parse_iso_time(text);
  return time && time->day ? time->epoch_ms() : parse_time(text);
}

// The right side of a comparison.
struct Literal {
  Json value;
  std::optional<ExactNumber> number = exact_number(value);

  std::partial_ordering order_of(const Json& field) const {
    if (field.is_string() && value.is_string())
      return field.get_ref<const std::string&>() <=> value.get_ref<const std::string&>();
    if (const auto own = number ? exact_number(field) : std::nullopt) return *own <=> *number;
    const bool is_same = ((value.is_null() || value.is_boolean()) && field == value) ||
                         (value.is_boolean() && field.is_string() && field == to_text(value));
    return is_same ? std::partial_ordering::equivalent : std::partial_ordering::unordered;
  }
  bool is_in(const Json& field) const {
    if (field.is_array())
      return std::any_of(field.begin(), field.end(),
                         [this](const Json& item) { return order_of(item) == 0; });
    const auto text_of = [](const Json& one) {
      return one.is_string() ? one.get<std::string>() : to_text(one);
    };
    const std::string text = text_of(field), wanted = text_of(value);
    return !field.is_null() && ::memmem(text.data(), text.size(), wanted.data(), wanted.size()) != nullptr;
  }
};

using Holds = bool (*)(std::partial_ordering);
// Longer signs come before their prefixes.
constexpr std::pair<std::string_view, Holds> kComparisons[] = {
    {"==", [](std::partial_ordering order) { return order == 0; }},
    {"=", [](std::partial_ordering order) { return order == 0; }},
    {"!=", [](std::partial_ordering order) { return order != 0; }},
    {"<=", [](std::partial_ordering order) { return order <= 0; }},
    {">=", [](std::partial_ordering order) { return order >= 0; }},
    {"<", [](std::partial_ordering order) { return order < 0; }},
    {">", [](std::partial_ordering order) { return order > 0; }}};

class ConditionParser {
 public:
  explicit ConditionParser(std::string_view text) : syntax_("where", text) {}

  Result<Predicate, std::string> parse() {
    Predicate all = joined(true, 0);
    if (auto ended = syntax_.end("\"and\" or \"or\""); !ended) return unexpected(std::move(ended.error()));
    return all;
  }

 private:
  // "and" binds more tightly than "or".
  Predicate joined(bool is_or, int depth) {
    std::vector<Predicate> parts;
    do parts.push_back(is_or ? joined(false, depth) : single(depth));
    while (syntax_.take_word(is_or ? "or" : "and"));
    if (parts.size() == 1) return std::move(parts.front());
    return [is_or, parts = std::move(parts)](RecordFields& fields) {
      for (const Predicate& part : parts)
        if (part(fields) == is_or) return is_or;
      return !is_or;
    };
  }

  Predicate single(int depth) {
    if (depth > kMaxNesting) syntax_.expect("at most 32 levels, but has more");
    if (syntax_.take_word("not"))
      return [inner = single(depth + 1)](RecordFields& fields) { return !inner(fields); };
    if (!syntax_.take("(")) return comparison();
    Predicate inner = joined(true, depth + 1);
    if (!syntax_.take(")")) syntax_.expect(")");
    return inner;
  }

  Predicate comparison() {
    if (++comparisons_ > kMaxComparisons) syntax_.expect("at most 32 comparisons, but has another");
    FieldPath path = syntax_.path();
    std::function<bool(const Json&)> test = test_of(path);
    return [path = std::move(path), test = std::move(test)](RecordFields& fields) {
      return std::ranges::any_of(fields.find(path), [&test](const Json* field) { return test(*field); });
    };
  }

  std::function<bool(const Json&)> test_of(const FieldPath& path) {
    if (syntax_.take_word("exists")) return [](const Json&) { return true; };
    if (syntax_.take_word("contains"))
      return [wanted = Literal{syntax_.literal()}](const Json& field) { return wanted.is_in(field); };
    for (const auto& [sign, holds] : kComparisons) {
      if (!syntax_.take(sign)) continue;
      Json value = syntax_.literal();
      if (path.root == FieldPath::Root::kTimestamp && value.is_string()) {
        value = integer_or_null(compared_time(value.get<std::string>()));
        if (value.is_null())
          syntax_.expect("a time such as \"2026-01-31T12:00:00Z\" for $timestamp, which ends");
      }
      return [accepts = holds, wanted = Literal{std::move(value)}](const Json& field) {
        return accepts(wanted.order_of(field));
      };
    }
    syntax_.expect("=, !=, <, <=, >, >=, contains or exists");
    return {};
  }

  FieldSyntax syntax_;
  int comparisons_ = 0;
};

}  // namespace

Result<std::function<bool(const Record&)>, std::string> parse_condition(std::string_view text,
                                                                        OnUndecoded on_undecoded) {
  auto holds = ConditionParser(text).parse();
  if (!holds) return unexpected(std::move(holds.error()));
  return [test = std::move(*holds), note = std::move(on_undecoded)](const Record& record) {
    RecordFields fields(record);
    const bool is_true = test(fields);
    if (note && !fields.decoding_error().empty()) note(record, fields.decoding_error());
    return is_true;
  };
}

}  // namespace barnabas::services::scan
