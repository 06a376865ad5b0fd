#include "tools/framework/options.h"

#include <algorithm>
#include <cctype>
#include <cstdio>
#include <iterator>
#include <utility>

#include "common/assert.h"
#include "common/strings/name_hint.h"
#include "tools/framework/print.h"

namespace barnabas::tools {
namespace {

constexpr std::string_view kKafkaVersion = "4.4.0";
constexpr std::size_t kHelpWidth = 100;

// Whether an option can take the word although its value is optional: "-1" is a value.
bool is_optional_value(std::string_view word) {
  return !word.starts_with('-') ||
         (word.size() > 1 && std::isdigit(static_cast<unsigned char>(word[1])) != 0);
}

// Appends `text` in lines of at most kHelpWidth columns, indented.
void append_wrapped(std::string& out, std::string_view text, std::size_t indent) {
  std::size_t column = kHelpWidth;
  while (!text.empty()) {
    const std::string_view word = text.substr(0, text.find(' '));
    text.remove_prefix(std::min(word.size() + 1, text.size()));
    if (column + 1 + word.size() > kHelpWidth) {
      if (out.back() != '\n') out += '\n';
      out.append(indent, ' ');
      column = indent;
    } else {
      out += ' ';
      ++column;
    }
    out += word;
    column += word.size();
  }
  out += '\n';
}

bool is_number(std::string_view text) {
  return parse_number<std::int64_t>(text).has_value();
}

SyntaxError unknown_option(const std::string& word, const std::vector<Option>& options) {
  std::vector<std::string> names;
  for (const Option& option : options) names.push_back(concat("--", option.name));
  const std::vector<std::string_view> known(names.begin(), names.end());
  return {word, false, concat("unknown option '", word, "'. ", name_hint(word, known, "options"))};
}

}  // namespace

Failure option_failure(std::string_view type, std::string message) {
  return Failure(concat("joptsimple.", type), std::move(message));
}

std::string help_text(const Syntax& syntax) {
  std::string out = "Options:\n";
  for (const Option& option : syntax.options) {
    if (option.help.empty()) continue;
    out += concat("  --", option.name);
    if (syntax.is_own && !option.alias.empty())
      out += concat(option.alias.size() == 1 ? ", -" : ", --", option.alias);
    if (!option.value.empty())
      out += option.value_optional ? concat(" [", option.value, "]") : concat(" <", option.value, ">");
    append_wrapped(out, option.help, 10);
  }
  return out + "  --version\n          Print the version of Apache Kafka whose tool this one replaces.\n";
}

Options::Options(Syntax syntax, Arguments arguments) : syntax_(std::move(syntax)) {
  syntax_.options.insert(
      syntax_.options.begin(),
      {{.name = "help", .value = {}, .help = {}, .alias = syntax_.is_own ? "h" : ""}, {"version", {}, {}}});
  parse(arguments, false).value();
  if (syntax_.is_own && has("help")) {
    print(concat(syntax_.purpose, "\n", help_text(syntax_)));
    throw Exit{0};
  }
  if (arguments.empty() || has("help")) refuse(syntax_.purpose);
  if (has("version")) {
    print_line(kKafkaVersion);
    throw Exit{0};
  }
}

Result<Options, SyntaxError> Options::strict(std::vector<Option> options, Arguments arguments) {
  Options read({{}, std::move(options)});
  if (auto parsed = read.parse(arguments, true); !parsed) return unexpected(std::move(parsed.error()));
  return read;
}

const Option* Options::find(std::string_view name) const {
  for (const Option& option : syntax_.options)
    if (name == option.name || (name == option.alias && !name.empty())) return &option;
  return nullptr;
}

Result<void, SyntaxError> Options::parse(Arguments arguments, bool is_strict) {
  for (std::size_t next = 0; next < arguments.size();) {
    const std::string& word = arguments[next++];
    if (word == "--" && !is_strict) {
      if (syntax_.is_own) std::ranges::copy(arguments.subspan(next), std::back_inserter(operands_));
      break;
    }
    if (!word.starts_with('-') || (word == "-" && !is_strict)) {
      operands_.push_back(word);
      continue;
    }
    const bool is_long = word.starts_with("--");
    const auto equals = word.find('=');
    const std::string name = word.substr(0, equals).substr(is_long ? 2 : 1);
    const auto attached = equals == std::string::npos ? std::nullopt : std::optional(word.substr(equals + 1));
    const Option* option = find(name);
    if (is_strict && (option == nullptr || is_long == (name.size() == 1) ||
                      (attached && option->value.empty() && !option->value_optional)))
      return unexpected(unknown_option(word, syntax_.options));
    if (option == nullptr && syntax_.is_own) {
      print_error_line(unknown_option(word.substr(0, equals), syntax_.options).message);
      throw Exit{1};
    }
    if (syntax_.is_own && attached && option->value.empty())
      refuse(concat("--", option->name, " takes no value."));
    // After one dash, joptsimple takes an unknown name for a row of letters.
    if (option == nullptr)
      throw option_failure("UnrecognizedOptionException",
                           concat(is_long ? name : word.substr(1, 1), " is not a recognized option"));
    if (take(*option, attached, arguments, next)) continue;
    if (is_strict)
      return unexpected(SyntaxError{word, true, concat(word, " needs ", option->value, " after it")});
    throw option_failure("OptionMissingRequiredArgumentException",
                         concat("Option ", name, " requires an argument"));
  }
  return {};
}

bool Options::take(const Option& option, std::optional<std::string> attached, Arguments arguments,
                   std::size_t& next) {
  auto& values = given_[std::string(option.name)];
  order_.push_back(option.name);
  if (option.value.empty()) return true;
  if (attached) {
    values.push_back(std::move(*attached));
  } else if (next < arguments.size() &&
             (!option.value_optional ||
              (option.value_is_number ? is_number(arguments[next]) : is_optional_value(arguments[next])))) {
    values.push_back(arguments[next++]);
  } else {
    return option.value_optional;
  }
  return true;
}

bool Options::has(std::string_view name) const {
  ASSERT(find(name) != nullptr);
  return given_.contains(name);
}

bool Options::has_any(Names names) const {
  return std::ranges::any_of(names, [this](std::string_view name) { return has(name); });
}

const std::vector<std::string>& Options::values(std::string_view name) const {
  static const std::vector<std::string> kNone;
  return has(name) ? given_.find(name)->second : kNone;
}

std::string Options::value(std::string_view name) const {
  return optional(name).value_or("");
}

std::optional<std::string> Options::optional(std::string_view name) const {
  const auto& all = values(name);
  if (all.empty()) return std::nullopt;
  if (all.size() > 1) {
    throw option_failure("MultipleArgumentsForOptionException", concat("Found multiple arguments for option ",
                                                                       name, ", but you asked for only one"));
  }
  return all.front();
}

void Options::refuse(std::string_view message) const {
  print_error_line(message);
  print_error(help_text(syntax_));
  throw Exit{1};
}

void Options::require(Names names) const {
  for (const std::string_view name : names)
    if (!has(name)) refuse(concat("Missing required argument \"[", name, "]\""));
}

void Options::forbid(std::string_view used, Names others) const {
  if (!has(used)) return;
  for (const std::string_view other : others)
    if (has(other)) refuse(concat("Option \"[", used, "]\" can't be used with option \"[", other, "]\""));
}

void Options::require_exactly_one(Names names) const {
  if (std::ranges::count_if(names, [this](std::string_view name) { return has(name); }) == 1) return;
  std::string list;
  for (const std::string_view name : names) list += concat(list.empty() ? "" : ", ", "[", name, "]");
  refuse(concat("Exactly one of the following arguments is required: ", list));
}

void check_available(const Options& options, const std::vector<Companion>& companions) {
  std::string unavailable;
  for (const Companion& each : companions) {
    if (!options.has(each.option) ||
        std::ranges::any_of(each.others, [&](std::string_view other) { return options.has(other); }))
      continue;
    unavailable += concat(unavailable.empty() ? "" : ", ", each.option);
  }
  if (unavailable.empty()) return;
  throw option_failure(
      "UnavailableOptionException",
      concat("Option(s) [", unavailable, "] are unavailable given other options on the command line"));
}

Options options_or_help(const Syntax& syntax, Arguments arguments) {
  return tool_options({syntax.purpose, syntax.options, true}, arguments);
}

Options tool_options(const Syntax& syntax, Arguments arguments) {
  try {
    return Options(syntax, arguments);
  } catch (const Failure& failure) {
    print_error_line(failure.message());
    print_error(help_text(syntax));
    throw Exit{1};
  }
}

}  // namespace barnabas::tools
