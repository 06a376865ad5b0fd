#include "security/tls/subject.h"

#include <algorithm>
#include <array>
#include <utility>

#include "common/encoding/hex.h"
#include "common/strings/text.h"

namespace barnabas::security {
namespace {

// The attributes that RFC 2253 names. Java writes all others as numbers.
constexpr std::pair<int, std::string_view> kNames[] = {{NID_commonName, "CN"},
                                                       {NID_countryName, "C"},
                                                       {NID_localityName, "L"},
                                                       {NID_stateOrProvinceName, "ST"},
                                                       {NID_streetAddress, "STREET"},
                                                       {NID_organizationName, "O"},
                                                       {NID_organizationalUnitName, "OU"},
                                                       {NID_domainComponent, "DC"},
                                                       {NID_userId, "UID"}};

// The value with its type, in DER.
std::string encoded(const ASN1_STRING* value) {
  ASN1_TYPE* type = ASN1_TYPE_new();
  ASN1_TYPE_set1(type, ASN1_STRING_type(value), value);
  std::uint8_t* der = nullptr;
  const int size = i2d_ASN1_TYPE(type, &der);
  std::string text = size > 0 ? "#" + to_hex({der, static_cast<std::size_t>(size)}) : "#";
  OPENSSL_free(der);
  ASN1_TYPE_free(type);
  return text;
}

// In UTF-8; nullopt for the types that Java does not take as text.
std::optional<std::string> text_in(const ASN1_STRING* value) {
  const int type = ASN1_STRING_type(value);
  if (type != V_ASN1_PRINTABLESTRING && type != V_ASN1_IA5STRING && type != V_ASN1_UTF8STRING &&
      type != V_ASN1_T61STRING && type != V_ASN1_BMPSTRING)
    return std::nullopt;
  std::uint8_t* utf8 = nullptr;
  const int size = ASN1_STRING_to_UTF8(&utf8, value);
  if (size < 0) return std::nullopt;
  std::string text(reinterpret_cast<const char*>(utf8), static_cast<std::size_t>(size));
  OPENSSL_free(utf8);
  return text;
}

std::string escaped(const std::string& raw) {
  const std::size_t first = raw.find_first_not_of(" \r");
  const std::size_t last = raw.find_last_not_of(" \r");
  std::string text;
  for (std::size_t i = 0; i < raw.size(); ++i) {
    const bool is_outer_space = i < first || i > last;
    if (raw[i] == '\0') {
      text += "\\00";
      continue;
    }
    if (is_outer_space || std::string_view(",=+<>#;\"\\").contains(raw[i])) text += '\\';
    text += raw[i];
  }
  return text;
}

std::string attribute(const X509_NAME_ENTRY* entry) {
  const ASN1_OBJECT* object = X509_NAME_ENTRY_get_object(entry);
  const ASN1_STRING* value = X509_NAME_ENTRY_get_data(entry);
  const auto* known =
      std::ranges::find(kNames, OBJ_obj2nid(object), &std::pair<int, std::string_view>::first);
  if (known != std::end(kNames)) {
    const auto text = text_in(value);
    return concat(known->second, "=", text ? escaped(*text) : encoded(value));
  }
  std::array<char, 128> number{};
  OBJ_obj2txt(number.data(), static_cast<int>(number.size()), object, 1);
  return concat(std::string_view(number.data()), "=", encoded(value));
}

// Splits at separators that no backslash precedes.
std::vector<std::string_view> split_unescaped(std::string_view text, char separator) {
  std::vector<std::string_view> parts;
  std::size_t begin = 0;
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text[i] == '\\') {
      ++i;
    } else if (text[i] == separator) {
      parts.push_back(text.substr(begin, i - begin));
      begin = i + 1;
    }
  }
  parts.push_back(text.substr(begin));
  return parts;
}

// Kafka takes $N as text if the pattern has groups, but too few for its first digit.
std::string with_unknown_groups_quoted(std::string_view replacement, int groups) {
  std::string out;
  for (std::size_t i = 0; i < replacement.size(); ++i) {
    const char next = i + 1 < replacement.size() ? replacement[i + 1] : ' ';
    if (replacement[i] == '$' && groups > 0 && next <= '9' && next - '0' > groups) out += '\\';
    out += replacement[i];
  }
  return out;
}

}  // namespace

// The last group of attributes comes first, but each group keeps its order.
std::string subject_of(const X509& certificate) {
  const X509_NAME* name = X509_get_subject_name(&certificate);
  std::vector<std::string> groups;
  for (int i = 0, last = -1; i < X509_NAME_entry_count(name); ++i) {
    const X509_NAME_ENTRY* entry = X509_NAME_get_entry(name, i);
    const int group = X509_NAME_ENTRY_set(entry);
    if (std::exchange(last, group) == group)
      groups.back() += concat("+", attribute(entry));
    else
      groups.push_back(attribute(entry));
  }
  std::string text;
  for (auto group = groups.rbegin(); group != groups.rend(); ++group)
    text += concat(text.empty() ? "" : ",", *group);
  return text;
}

// A pattern may contain commas, so that a rule ends only after its third slash. Empty rules are left out.
Result<SubjectRules, std::string> SubjectRules::parse(std::string_view text) {
  constexpr std::string_view kRule = "RULE:", kDefault = "DEFAULT";
  SubjectRules rules;
  for (std::string_view rest = trim(text); !rest.empty(); rest = trim(rest.substr(rest.empty() ? 0 : 1))) {
    const auto invalid = [rule = rest](std::string_view reason) {
      return unexpected(concat("Invalid rule: `", rule, "`", reason.empty() ? "" : ": ", reason));
    };
    if (rest.starts_with(kRule)) {
      const auto parts = split_unescaped(rest.substr(kRule.size()), '/');
      if (parts.size() < 3) return invalid("");
      auto pattern = JavaRegex::compile(parts[0]);
      if (!pattern) return invalid(pattern.error());
      rest = rest.substr(static_cast<std::size_t>(parts[2].data() - rest.data()));
      const char letters = rest.starts_with('L') || rest.starts_with('U') ? rest.front() : '\0';
      rules.rules_.push_back(
          {*pattern, with_unknown_groups_quoted(parts[1], pattern->group_count()), letters});
      rest.remove_prefix(letters == 0 ? 0 : 1);
    } else if (rest.starts_with(kDefault)) {
      rules.rules_.emplace_back();
      rest.remove_prefix(kDefault.size());
    }
    rest = trim(rest);
    if (!rest.empty() && !rest.starts_with(',')) return invalid("");
  }
  return rules;
}

// A rule that fails refuses the client, because a later one could give it another user's name.
std::optional<std::string> SubjectRules::name_of(const std::string& subject) const {
  for (const Rule& rule : rules_) {
    if (!rule.pattern) return subject;
    const auto matches = rule.pattern->matches(subject);
    if (!matches) return std::nullopt;
    if (!*matches) continue;
    const auto name = rule.pattern->replace(subject, rule.replacement, JavaRegex::Replace::kAll);
    if (!name) return std::nullopt;
    if (rule.letters == 0) return *name;
    return rule.letters == 'L' ? unicode_lower_case(*name) : unicode_upper_case(*name);
  }
  return std::nullopt;
}

}  // namespace barnabas::security
