#include "security/sasl/jaas.h"

#include <algorithm>

#include "common/encoding/text_encoding.h"
#include "common/settings/file_reader.h"
#include "common/strings/letter_case.h"
#include "common/strings/text.h"
#include "network/http/urls.h"
#include "security/java_properties.h"

namespace barnabas::security {
namespace {

constexpr std::string_view kLineEnds = "\r\n";
constexpr std::string_view kSigns = "=;{}";

bool is_blank(char letter) {
  return static_cast<unsigned char>(letter) <= ' ';
}

// Splits into texts, with or without quotes, and the signs = ; { }, as Java's StreamTokenizer does.
class Tokens {
 public:
  explicit Tokens(std::string_view text) : all_(text), rest_(text) { skip_blanks(); }

  bool at_end() const { return rest_.empty(); }
  bool take_sign(char sign) {
    if (!rest_.starts_with(sign)) return false;
    rest_.remove_prefix(1);
    skip_blanks();
    return true;
  }
  // nullopt if a sign or the end is next.
  std::optional<std::string> take_text() {
    if (at_end() || kSigns.contains(rest_.front())) return std::nullopt;
    std::string text = rest_.front() == '"' || rest_.front() == '\'' ? quoted() : word();
    skip_blanks();
    return text;
  }
  template <class... Parts>
  std::unexpected<std::string> wrong(const Parts&... parts) const {
    const auto line = std::ranges::count(all_.substr(0, all_.size() - rest_.size()), '\n') + 1;
    return std::unexpected(concat("Invalid JAAS configuration: line ", line, ": ", parts...));
  }

 private:
  // A single slash begins a comment, too.
  void skip_blanks() {
    for (;;) {
      while (!rest_.empty() && is_blank(rest_.front())) rest_.remove_prefix(1);
      if (!rest_.starts_with('/') && !rest_.starts_with('#')) return;
      const bool is_block = rest_.starts_with("/*");
      const std::size_t end = is_block ? rest_.find("*/", 2) : rest_.find_first_of(kLineEnds);
      rest_ = end == std::string_view::npos ? std::string_view() : rest_.substr(end + (is_block ? 2 : 1));
    }
  }

  std::string word() {
    const auto ends_word = [](char letter) {
      return is_blank(letter) || kSigns.contains(letter) || std::string_view("\"'/").contains(letter);
    };
    std::string text(rest_.begin(), std::ranges::find_if(rest_, ends_word));
    rest_.remove_prefix(text.size());
    return text;
  }

  // The end of the line also ends it.
  std::string quoted() {
    const char quote = take_letter();
    std::string text;
    while (!rest_.empty() && !kLineEnds.contains(rest_.front())) {
      const char letter = take_letter();
      if (letter == quote) break;
      if (letter == '\\' && !rest_.empty())
        append_escaped(text);
      else
        text += letter;
    }
    return text;
  }

  void append_escaped(std::string& text) {
    const std::size_t digits =
        std::min({rest_.find_first_not_of("01234567"), rest_.size(), rest_.front() <= '3' ? 3uz : 2uz});
    if (digits == 0) {
      const char letter = take_letter();
      const std::size_t known = std::string_view("abfnrtv").find(letter);
      text += known == std::string_view::npos ? letter : "\a\b\f\n\r\t\v"[known];
      return;
    }
    std::uint32_t code = 0;
    for (std::size_t i = 0; i < digits; ++i)
      code = code * 8 + static_cast<std::uint32_t>(take_letter() - '0');
    append_utf8(text, code);
  }

  char take_letter() {
    const char letter = rest_.front();
    rest_.remove_prefix(1);
    return letter;
  }

  const std::string_view all_;
  std::string_view rest_;
};

// MODULE FLAG OPTION=VALUE...;
Result<JaasEntry, std::string> parse_entry(Tokens& tokens, bool expands) {
  JaasEntry entry;
  entry.module = tokens.take_text().value_or("");
  constexpr std::string_view kFlags[] = {"required", "requisite", "sufficient", "optional"};
  if (std::ranges::count(kFlags, lower_case(tokens.take_text().value_or(""))) == 0)
    return tokens.wrong("a login module must be followed by required, requisite, sufficient or optional");
  while (!tokens.take_sign(';')) {
    const auto name = tokens.take_text();
    if (!name) return tokens.wrong("the entry of a login module must end with ';'");
    // Without '=', the name may be the rest of a password.
    if (!tokens.take_sign('=')) return tokens.wrong("an option needs a value, as in name=\"value\"");
    const auto value = tokens.take_text();
    if (!value) return tokens.wrong("the option ", *name, " has no value");
    const auto expanded = expands ? expand_java_properties(*value) : *value;
    if (!expanded)
      return tokens.wrong("the option ", *name, " needs a system property: add -D", expanded.error(),
                          "=VALUE to KAFKA_OPTS");
    if (expanded->empty() && !value->empty())
      return tokens.wrong("the system property in the option ", *name, " is empty");
    entry.options[*name] = *expanded;
  }
  return entry;
}

}  // namespace

std::string JaasEntry::option(std::string_view name) const {
  const auto found = options.find(name);
  return found == options.end() ? std::string() : found->second;
}

bool JaasEntry::is_for(std::string_view mechanism) const {
  const std::string_view wanted = mechanism.starts_with("SCRAM") ? "ScramLoginModule"
                                  : mechanism == "PLAIN"         ? "PlainLoginModule"
                                  : mechanism == "GSSAPI"        ? "Krb5LoginModule"
                                                                 : "OAuthBearerLoginModule";
  return module.substr(module.rfind('.') + 1) == wanted;
}

JaasEntries find_context(const JaasContexts& contexts, const std::vector<std::string>& names) {
  for (const std::string& name : names)
    if (const auto found = contexts.find(name); found != contexts.end() && !found->second.empty())
      return found->second;
  return {};
}

const JaasEntry* find_entry(const JaasEntries& entries, std::string_view mechanism) {
  const auto found =
      std::ranges::find_if(entries, [&](const JaasEntry& one) { return one.is_for(mechanism); });
  return found == entries.end() ? nullptr : &*found;
}

Result<JaasEntries, std::string> parse_jaas(std::string_view text) {
  JaasEntries entries;
  Tokens tokens(text);
  while (!tokens.at_end()) {
    auto entry = parse_entry(tokens, false);
    if (!entry) return unexpected(std::move(entry.error()));
    entries.push_back(std::move(*entry));
  }
  if (entries.empty()) return tokens.wrong("there is no login module");
  return entries;
}

Result<JaasContexts, std::string> parse_jaas_file(std::string_view text) {
  JaasContexts contexts;
  Tokens tokens(text);
  while (!tokens.at_end()) {
    const auto [context, is_new] = contexts.try_emplace(tokens.take_text().value_or(""));
    if (!tokens.take_sign('{')) return tokens.wrong("the name of a context must be followed by '{'");
    if (!is_new) return tokens.wrong("there is a second context ", context->first);
    while (!tokens.take_sign('}')) {
      if (tokens.at_end()) return tokens.wrong("a context must end with '};'");
      auto entry = parse_entry(tokens, true);
      if (!entry) return unexpected(std::move(entry.error()));
      context->second.push_back(std::move(*entry));
    }
    tokens.take_sign(';');
  }
  return contexts;
}

Result<JaasContexts, std::string> jaas_contexts_of_environment() {
  constexpr std::string_view kProperty = "java.security.auth.login.config";
  const auto named = java_property(kProperty);
  // A second '=' tells Java to read no other file.
  const auto expanded = expand_java_properties(named ? named->substr(named->starts_with('=') ? 1 : 0)
                                                     : std::string("${user.home}/.java.login.config"));
  if (!named && !(expanded && file_stamp(*expanded) != "")) return JaasContexts();
  if (!expanded) return unexpected(concat("-D", kProperty, " needs the system property ", expanded.error()));
  const std::string path = http::path_of_file_url(*expanded).value_or(*expanded);
  const auto content = read_file_text(path);
  if (!content) return unexpected(concat("-D", kProperty, ": ", content.error()));
  auto contexts = parse_jaas_file(*content);
  if (!contexts) return unexpected(concat(path, ": ", contexts.error()));
  return contexts;
}

}  // namespace barnabas::security
