#include "security/aws/profiles.h"

#include <algorithm>

#include "common/settings/file_reader.h"
#include "common/strings/letter_case.h"
#include "common/strings/text.h"

namespace barnabas::security::aws {
namespace {

// NAME for the section "KIND NAME", where the name may be in quotes; empty for other sections.
std::string name_after(std::string_view kind, std::string_view section) {
  const std::size_t blank = section.find_first_of(" \t");
  if (blank == std::string_view::npos || section.substr(0, blank) != kind) return {};
  const std::string_view name = trim(section.substr(blank));
  const bool has_quotes =
      name.size() >= 2 && (name.front() == '"' || name.front() == '\'') && name.back() == name.front();
  return std::string(has_quotes ? name.substr(1, name.size() - 2) : name);
}

// Takes the lines of one file.
class SectionReader {
 public:
  // Returns what is wrong with the line, or an empty text.
  std::string_view take(std::string_view raw) {
    const std::string_view line = trim(raw);
    if (line.empty() || line.front() == '#' || line.front() == ';') return {};
    const std::size_t indent = raw.find_first_not_of(" \t");
    if (!key_.empty() && indent > indent_) return continue_value(line);
    indent_ = indent;
    key_.clear();
    if (const std::size_t end = line.rfind(']'); line.front() == '[' && end != std::string_view::npos) {
      const auto [found, is_new] = sections.try_emplace(std::string(trim(line.substr(1, end - 1))));
      section_ = &found->second;
      return is_new ? "" : "repeats a section";
    }
    const std::size_t equals = line.find_first_of("=:");
    if (section_ == nullptr) return "stands before the first section";
    if (equals == std::string_view::npos || equals == 0) return "is not like KEY = VALUE";
    key_ = lower_case(trim(line.substr(0, equals)));
    return section_->values.emplace(key_, trim(line.substr(equals + 1))).second ? "" : "repeats a key";
  }

  Sections sections;

 private:
  // Python would append the line to the value, and so hide a key such as role_arn.
  std::string_view continue_value(std::string_view line) {
    const std::size_t equals = line.find('=');
    if (!(*section_)[key_].empty() || equals == std::string_view::npos) return "is indented below a value";
    section_->values[concat(key_, ".", trim(line.substr(0, equals)))] = trim(line.substr(equals + 1));
    return {};
  }

  Section* section_ = nullptr;
  std::string key_;  // the last one of the section
  std::size_t indent_ = 0;
};

}  // namespace

std::string Section::operator[](std::string_view key) const {
  const auto found = values.find(key);
  return found != values.end() ? found->second : std::string();
}

Result<Sections, std::string> read_sections(const std::string& file) {
  // /dev/null is the usual way to switch a file off.
  if (!path_exists(file) || file == "/dev/null") return Sections();
  const auto text = read_file_text(file, FileKind::kRegular);
  if (!text) return unexpected(text.error());
  SectionReader reader;
  std::string_view rest = *text;
  for (int number = 1; !rest.empty(); ++number) {
    const std::string_view line = rest.substr(0, rest.find('\n'));
    if (const std::string_view wrong = reader.take(line); !wrong.empty())
      return unexpected(concat("line ", number, " of ", file, " ", wrong));
    rest.remove_prefix(std::min(rest.size(), line.size() + 1));
  }
  if (const auto shared = reader.sections.extract("DEFAULT"))
    for (auto& [name, section] : reader.sections)
      section.values.insert(shared.mapped().values.begin(), shared.mapped().values.end());
  return std::move(reader.sections);
}

Result<Profiles, std::string> read_profiles(const std::string& config_file,
                                            const std::string& credentials_file) {
  const auto config = read_sections(config_file);
  if (!config) return unexpected(config.error());
  const auto credentials = read_sections(credentials_file);
  if (!credentials) return unexpected(credentials.error());
  Profiles profiles;
  for (const auto& [header, section] : *config) {
    if (const std::string name = header == "default" ? header : name_after("profile", header); !name.empty())
      profiles.by_name[name] = {.of_config = section, .all = section};
    if (const std::string name = name_after("services", header); !name.empty())
      profiles.services[name] = section;
  }
  for (const auto& [name, section] : *credentials) {
    Profile& profile = profiles.by_name[name];
    profile.of_credentials = section;
    for (const auto& [key, value] : section.values) profile.all.values[key] = value;
  }
  return profiles;
}

}  // namespace barnabas::security::aws
