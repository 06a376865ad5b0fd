#include "apps/container/sample_file.h"

#include <cstdlib>

#include "apps/container/data_directory.h"
#include "apps/container/settings_files.h"
#include "common/settings/file_reader.h"
#include "common/settings/settings_reader.h"
#include "common/strings/text.h"

namespace barnabas::apps {
namespace {

// Empty unless the file is the sample or a changed copy with the same directory. Never reads a pipe.
std::string text_of_sample(const std::string& path) {
  std::string text = read_file_text(path, FileKind::kRegular).value_or("");
  const Properties properties = SettingsText{text}.as_kafka_reads();
  const std::string* directory = find_property(properties, "log.dirs");
  const bool is_sample = text.starts_with("# Settings of the image") && directory != nullptr &&
                         *directory == "/tmp/kraft-combined-logs";
  return is_sample ? text : std::string();
}

}  // namespace

broker::ConfigTexts directory_of_sample(const std::string& path) {
  if (text_of_sample(path).empty()) return {};
  if (!path_exists(concat(kOwnDirectory, "/meta.properties")) && !has_chosen_own_volume(read_mounts()))
    return {};
  return {{"log.dirs", kOwnDirectory}};
}

void adapt_sample(node::ConfigSources& sources) {
  const std::string path = sources.properties_file.value_or("");
  const std::string text = read_file_text(path, FileKind::kRegular).value_or("");
  const bool is_sample = text == read_file_text(kShippedSample);
  const broker::ConfigTexts given(sources.overrides.begin(), sources.overrides.end());
  // The commands of ubuntu/kafka replace the listeners of a file that has no controller.
  const char* const host = std::getenv("ZOOKEEPER_HOST");
  const bool is_ubuntu = host != nullptr && (is_sample || text == read_file_text(kShipped)) &&
                         given.contains("listeners") && !given.at("listeners").contains("CONTROLLER://") &&
                         !given.contains("controller.listener.names");
  Properties first;
  if ((is_ubuntu || (is_sample && given.contains("zookeeper.connect"))) && !given.contains("process.roles")) {
    sources.properties_file.reset();
    first = {{"log.dirs", is_sample ? "/tmp/kraft-combined-logs" : kOwnDirectory},
             {"offsets.topic.replication.factor", "1"}};
    if (!given.contains("broker.id") && !given.contains("node.id")) first.emplace_back("broker.id", "1");
    if (const char* const port = std::getenv("ZOOKEEPER_PORT"); is_ubuntu)
      first.emplace_back("zookeeper.connect", concat(host, ":", port != nullptr ? port : "2181"));
  }
  for (const auto& setting : directory_of_sample(path)) first.emplace_back(setting);
  sources.overrides.insert(sources.overrides.begin(), first.begin(), first.end());
}

}  // namespace barnabas::apps
