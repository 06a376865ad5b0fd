// server.properties in the encodings and with the mistakes that occur in practice.
#include <gmock/gmock.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>

#include "broker/options/all_options.h"
#include "common/strings/text.h"
#include "node/server_config.h"
#include "node/tests/permanent_directory.h"
#include "node/tests/running_server.h"

namespace barnabas::node {
namespace {

using testing::Contains;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::Not;

class SettingsFile : public ::testing::Test {
 protected:
  ~SettingsFile() override { std::filesystem::remove_all(folder_); }

  std::string path(std::string_view name) const { return concat(folder_.string(), "/", name); }
  void write(std::string_view name, std::string_view content) const {
    std::filesystem::create_directories(std::filesystem::path(path(name)).parent_path());
    std::ofstream(path(name), std::ios::binary) << content;
  }
  // Creates a log directory with one partition.
  void make_data(std::string_view directory) const {
    write(concat(directory, "/meta.properties"), "version=1\n");
    write(concat(directory, "/orders-0/00000000000000000000.log"), "");
  }
  Result<ServerConfig, std::string> read(std::string_view content) const {
    write("server.properties", content);
    ConfigSources line;
    line.properties_file = path("server.properties");
    return read_server_config(line, options_);
  }
  std::string directories(std::string_view content) const {
    const auto config = read(content);
    return config ? config->texts.at("log.dirs") : config.error();
  }

  const OptionRegistry options_ = broker::all_options();
  const std::filesystem::path folder_ = fresh_directory();
};

TEST_F(SettingsFile, ByteOrderMarkAndUtf16MakeNoDifference) {
  const std::string plain = "log.dirs=/data/a\nnode.id=7\n";
  std::string wide;
  for (const char c : plain) wide += {c, '\0'};
  EXPECT_EQ(directories(plain), "/data/a");
  EXPECT_EQ(directories(concat("\xEF\xBB\xBF", plain)), "/data/a");
  EXPECT_EQ(directories(concat("\xFF\xFE", wide)), "/data/a");
  EXPECT_TRUE(directories(wide).ends_with("save it as UTF-8"));
}

TEST_F(SettingsFile, RejectsBinaryAndOversizedFiles) {
  EXPECT_EQ(directories(std::string_view("\xFF\xFE\0\0l\0\0\0", 8)),
            concat(path("server.properties"), " is UTF-32; save it as UTF-8"));
  EXPECT_EQ(directories(std::string((1 << 20) + 1, '#')),
            concat(path("server.properties"), " is larger than 1 MiB, the limit for such files"));
}

TEST_F(SettingsFile, IsRefusedWithoutAnySetting) {
  const auto config = read("# log.dirs=/data/a\n");
  ASSERT_FALSE(config);
  EXPECT_THAT(config.error(), HasSubstr("has no settings"));
}

constexpr std::string_view kProviders =
    "config.providers=env,file\n"
    "config.providers.env.class=org.apache.kafka.common.config.provider.EnvVarConfigProvider\n"
    "config.providers.file.class=org.apache.kafka.common.config.provider.FileConfigProvider\n";

TEST_F(SettingsFile, ResolvesReferences) {
  ::setenv("BARNABAS_TEST_DATA", "/data/b", 1);
  write("more.properties", "rack=r1\n");
  const auto config = read(concat(kProviders, "log.dirs=${env:BARNABAS_TEST_DATA}/kafka\nbroker.rack=${file:",
                                  path("more.properties"), ":rack}\n"));
  ASSERT_TRUE(config) << config.error();
  EXPECT_EQ(config->texts.at("log.dirs"), "/data/b/kafka");
  EXPECT_EQ(config->texts.at("broker.rack"), "r1");
  ::unsetenv("BARNABAS_TEST_DATA");
  EXPECT_EQ(directories(concat(kProviders, "log.dirs=${env:BARNABAS_TEST_DATA}/kafka\n")),
            "log.dirs refers to ${env:BARNABAS_TEST_DATA}, but there is no environment variable "
            "BARNABAS_TEST_DATA");
}

TEST_F(SettingsFile, IgnoresReferencesInUnknownKeys) {
  EXPECT_EQ(directories(concat(kProviders, "log.dirs=/data/a\nsome.plugin=${env:BARNABAS_TEST_NONE}\n")),
            "/data/a");
}

TEST_F(SettingsFile, KeepsResolvedValuesOutOfErrors) {
  write("more.properties", "secret=s3cret\n");
  const std::string reference = concat("${file:", path("more.properties"), ":secret}");
  EXPECT_EQ(
      directories(concat(kProviders, "num.partitions=", reference, "\n")),
      concat("Invalid value ", reference, " for configuration num.partitions: Not a number of type INT"));
}

// Apache Kafka 4.3.1 with a UTF-8 locale creates the same directories from these files.
TEST_F(SettingsFile, ReadsIso88591AsKafkaDoes) {
  EXPECT_EQ(directories("log.dirs=/data/caf\xE9\n"), "/data/café");
  EXPECT_EQ(directories("log.dirs=/data/caf\\u00e9\n"), "/data/café");
  const auto config = read("log.dirs=/data/café\nbroker.rack=Zürich\nadmin.token=schlüssel\n");
  ASSERT_TRUE(config) << config.error();
  EXPECT_EQ(config->texts.at("log.dirs"), "/data/cafÃ©");
  EXPECT_EQ(config->texts.at("broker.rack"), "ZÃ¼rich");
  EXPECT_EQ(config->texts.at("admin.token"), "schlüssel") << "not a key of Kafka";
  EXPECT_THAT(
      config->warnings,
      ElementsAre("broker.rack is 'ZÃ¼rich', as Kafka reads the file in ISO-8859-1. For 'Zürich' write "
                  "Z\\u00fcrich",
                  "log.dirs is '/data/cafÃ©', as Kafka reads the file in ISO-8859-1. For '/data/café' "
                  "write /data/caf\\u00e9"));
}

TEST_F(SettingsFile, KeepsDirectoriesOfEarlierVersions) {
  const std::string file = concat("log.dirs=", path("café"), ",", path("b"), "\n");
  make_data("café");
  const auto config = read(file);
  ASSERT_TRUE(config) << config.error();
  EXPECT_EQ(config->texts.at("log.dirs"), concat(path("café"), ",", path("b")));
  EXPECT_THAT(config->warnings, Contains(HasSubstr(concat(path("café"), " stays in use"))));
  make_data("cafÃ©");
  EXPECT_THAT(directories(file),
              HasSubstr(concat("both ", path("cafÃ©"), " and ", path("café"), " hold topics")));
  std::filesystem::remove_all(path("café/orders-0"));
  EXPECT_EQ(directories(file), concat(path("cafÃ©"), ",", path("b")));
}

TEST_F(SettingsFile, WarnsOfUnusualPaths) {
  const InPermanentDirectory directory;
  const std::string here = std::filesystem::current_path();
  const std::pair<std::string, std::string> cases[] = {
      {"~/kafka-data", "'~' is not expanded"},
      {"\"/data/kafka\"", "quotes are part of the name"},
      {"/data/kafka # the big disk", "a comment needs a line of its own"},
      {"D:/kafka/data", "drive letters are not supported"},
      {"$HOME/kafka", "variables are not expanded; with config.providers, ${env:NAME} is"},
      {"${env:HOME}/kafka", "a reference needs config.providers"},
      {"/data/a;/data/b", "a comma separates directories"},
      {"file:/data/a", "a URL is not a path"}};
  for (const auto& [value, reason] : cases) {
    const auto config = read(concat("log.dirs=", value, "\n"));
    ASSERT_TRUE(config) << config.error();
    const std::string folder = value.starts_with('/') ? value : concat(here, "/", value);
    EXPECT_THAT(config->warnings,
                ElementsAre(concat("log.dirs: '", value, "' is used literally, so the data directory is ",
                                   folder, ": ", reason)));
  }
}

TEST_F(SettingsFile, ReportsLogDirectoriesAndWarnsOfTemporaryOnes) {
  const InPermanentDirectory directory;
  const auto config = read("log.dirs=data/a,/srv/b/\nmetadata.log.dir=/srv/meta\n");
  ASSERT_TRUE(config) << config.error();
  EXPECT_EQ(config->directories, concat("Log directories: ", std::filesystem::current_path().string(),
                                        "/data/a, /srv/b, /srv/meta"));
  EXPECT_THAT(config->warnings, Not(Contains(HasSubstr("/tmp"))));
  const auto without = read("node.id=1\n");
  ASSERT_TRUE(without) << without.error();
  EXPECT_EQ(without->directories, "Log directories: /tmp/kafka-logs");
  EXPECT_THAT(without->warnings, ElementsAre(HasSubstr("log.dir: /tmp/kafka-logs is under /tmp")));
}

TEST_F(SettingsFile, OfDockerImageHasNoRebalanceDelay) {
  ConfigSources line;
  line.properties_file = "docker/server.properties";
  const auto config = read_server_config(line, options_);
  ASSERT_TRUE(config) << config.error();
  EXPECT_EQ(config->texts.at("group.initial.rebalance.delay.ms"), "0");
  EXPECT_THAT(config->warnings, ElementsAre());
}

}  // namespace
}  // namespace barnabas::node
