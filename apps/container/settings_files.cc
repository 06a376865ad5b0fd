#include "apps/container/settings_files.h"

#include <glob.h>

#include <algorithm>

#include "common/settings/file_reader.h"
#include "common/settings/settings_reader.h"
#include "common/strings/letter_case.h"
#include "common/strings/text.h"

namespace barnabas::apps {
namespace {

using Use = OwnersFile::Use;

constexpr const char* kTemplate = "/etc/confluent/docker/kafka.properties.template";

struct Place {
  const char* pattern;
  Use use;
};
// /opt/bitnami/kafka is a link to /opt/kafka.
constexpr Place kPlaces[] = {
    {"/bitnami/kafka/config/server.properties", Use::kAlone},
    {"/mnt/shared/config/server.properties", Use::kShared},  // apache/kafka
    {"/etc/barnabas/server.properties", Use::kShared},
    {"/opt/kafka/config/server.properties", Use::kShared},    // bitnami's chart, wurstmeister/kafka
    {"/opt/kafka_*/config/server.properties", Use::kShared},  // wurstmeister/kafka, spotify/kafka
    {"/kafka/config/server.properties", Use::kShared},        // debezium/kafka
    {"/bitnami/kafka/config/kraft/server.properties", Use::kShared},
    {"/bitnami/kafka/conf/server.properties", Use::kShared},
    {"/opt/kafka/conf/server.properties", Use::kShared},
    {"/opt/kafka/config/kraft/server.properties", Use::kWithoutVariables},
    {"/etc/kafka/docker/server.properties", Use::kWithoutVariables},  // apache/kafka
    {"/etc/kafka/server.properties", Use::kWithoutVariables},         // ubuntu/kafka
    {"/etc/kafka/kraft/server.properties", Use::kWithoutVariables},
    {"/etc/kafka/kafka.properties", Use::kNever},  // confluentinc/cp-kafka
    {kTemplate, Use::kNever},
};

std::vector<std::string> paths_of(const std::string& pattern) {
  glob_t found{};
  std::vector<std::string> paths;
  if (::glob(pattern.c_str(), 0, nullptr, &found) == 0)
    paths.assign(found.gl_pathv, found.gl_pathv + found.gl_pathc);
  ::globfree(&found);
  return paths;
}

bool restricts(std::string_view key, std::string_view value) {
  const std::string text = upper_case(value);
  if (key == "listeners" || key == "listener.security.protocol.map") {
    // Sample files map each protocol to itself.
    return std::ranges::any_of(split(text, ','), [key](const std::string& item) {
      const std::string name = item.substr(0, item.find(':')), protocol = item.substr(item.rfind(':') + 1);
      const std::string& decisive = key == "listeners" ? name : protocol;
      return name != protocol && (decisive.contains("SSL") || decisive.contains("SASL"));
    });
  }
  return (key == "authorizer.class.name" && !text.empty()) ||
         (key.ends_with("ssl.client.auth") && text == "REQUIRED");
}

}  // namespace

Result<std::vector<OwnersFile>, std::string> find_owners_files() {
  const std::string shipped = read_file_text(kShipped).value_or("");
  const std::string sample = read_file_text(kShippedSample).value_or("");
  std::vector<OwnersFile> files;
  for (const Place& place : kPlaces) {
    for (std::string& path : paths_of(place.pattern)) {
      const auto text = read_file_text(path);
      if (!text) return unexpected(text.error());
      OwnersFile file{std::move(path), place.use, text->substr(0, text->find(kGeneratedMark)), {}};
      if (file.content == shipped || file.content == sample || text->starts_with(kGeneratedMark)) continue;
      for (auto& [key, value] : SettingsText{file.content}.as_kafka_reads())
        file.texts[key] = std::move(value);
      files.push_back(std::move(file));
    }
  }
  return files;
}

const OwnersFile* choose_file(const std::vector<OwnersFile>& files, bool has_variables) {
  const auto found = std::ranges::find_if(files, [has_variables](const OwnersFile& file) {
    return file.use != Use::kNever && (file.use != Use::kWithoutVariables || !has_variables);
  });
  return found == files.end() ? nullptr : &*found;
}

std::string check_unused(const std::vector<OwnersFile>& files, const std::string& used_path,
                         const broker::ConfigTexts& used) {
  for (const OwnersFile& file : files) {
    for (const auto& [key, value] : file.texts) {
      if (file.path == used_path || !restricts(key, trim(value))) continue;
      const auto applied = used.find(key);
      if (applied != used.end() && restricts(key, trim(applied->second))) continue;
      return concat(file.path, " restricts access with ", key, ", but the settings come from ",
                    used_path.empty() ? "the variables" : used_path,
                    ". Move its settings there, or mount it as /mnt/shared/config/server.properties");
    }
  }
  return {};
}

}  // namespace barnabas::apps
