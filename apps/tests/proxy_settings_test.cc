#include "apps/proxy_settings.h"

#include <gtest/gtest.h>

#include <cstdio>
#include <fstream>
#include <map>
#include <sstream>

#include "common/strings/text.h"
#include "proxy/settings_table.h"

namespace barnabas::apps {
namespace {

class ProxySettingsTest : public ::testing::Test {
 protected:
  Result<ProxyCommand, std::string> read(std::vector<std::string> words) {
    return read_proxy_command(words, [this](const std::string& name) -> std::optional<std::string> {
      const auto found = variables.find(name);
      return found == variables.end() ? std::nullopt : std::optional(found->second);
    });
  }
  std::map<std::string, std::string> variables;
};

TEST_F(ProxySettingsTest, TwoOptionsAreEnough) {
  const auto command = read({"--bootstrap-server", "kafka:9092", "--listen=localhost:19092"});
  ASSERT_TRUE(command) << command.error();
  const proxy::ClusterSettings& cluster = command->settings.clusters.at(0);
  EXPECT_EQ(cluster.bootstrap_servers, (std::vector<proxy::Address>{{"kafka", 9092}}));
  EXPECT_EQ(cluster.listen, (proxy::Address{"localhost", 19092}));
  EXPECT_FALSE(command->only_check);
}

TEST_F(ProxySettingsTest, OptionsGoBeforeTheEnvironment) {
  variables = {{"BARNABAS_PROXY_BOOTSTRAP_SERVERS", "a:1,b:2"},
               {"BARNABAS_PROXY_LISTEN", ":3"},
               {"BARNABAS_PROXY_THREADS", "4"}};
  const auto command = read({"--listen", ":5"});
  ASSERT_TRUE(command) << command.error();
  EXPECT_EQ(command->settings.clusters.at(0).bootstrap_servers.size(), 2u);
  EXPECT_EQ(command->settings.clusters.at(0).listen.port, 5);
  EXPECT_EQ(command->settings.threads, 4u);
  variables["BARNABAS_PROXY_THREADS"] = "x";
  EXPECT_EQ(read({}).error(), "BARNABAS_PROXY_THREADS: 'x' is not a number from 0 to 255");
}

TEST_F(ProxySettingsTest, ErrorsNameTheOption) {
  EXPECT_EQ(read({"--listen", ":1"}).error(),
            "--bootstrap-server HOST:PORT is missing: a broker of the cluster behind the proxy");
  EXPECT_EQ(read({"--bootstrap-server", "a:1"}).error(),
            "--listen HOST:PORT is missing: the address for clients");
  EXPECT_EQ(read({"--bootstrap-server", "a"}).error(), "--bootstrap-server: 'a' is not HOST:PORT");
  EXPECT_EQ(read({"--listen"}).error(), "--listen needs HOST:PORT after it");
  EXPECT_TRUE(read({"--bootstrap-servers", "a:1"})
                  .error()
                  .starts_with("unknown option '--bootstrap-servers'. Did you mean '--bootstrap-server'?"));
  EXPECT_EQ(read({"a.yaml", "b.yaml"}).error(), "a second settings file 'b.yaml'");
  EXPECT_EQ(read({"a.yaml", "--listen", ":1"}).error(), "--listen and a settings file exclude each other");
}

TEST_F(ProxySettingsTest, ReadsAFileInTheEncodingOfWindows) {
  const std::string path = ::testing::TempDir() + "proxy-settings.yaml";
  std::ofstream(path) << "\xef\xbb\xbf"
                         "clusters:\r\n- bootstrap_servers: kafka:9092\r\n  listen: localhost:19092\r\n";
  const auto command = read({"--check", path});
  ASSERT_TRUE(command) << command.error();
  EXPECT_TRUE(command->only_check);
  EXPECT_EQ(command->settings.clusters.at(0).listen.port, 19092);
  std::ofstream(path) << "clusters:\n- listen: localhost\n";
  EXPECT_EQ(read({path}).error(), concat(path, ":2: listen: 'localhost' is not HOST:PORT\n", path,
                                         ":2: bootstrap_servers is missing"));
  std::remove(path.c_str());
}

TEST_F(ProxySettingsTest, TheManualListsEverySetting) {
  std::ostringstream manual;
  manual << std::ifstream("docs/proxy.md").rdbuf() << std::ifstream("docs/proxy-operations.md").rdbuf();
  for (const proxy::Setting& setting : proxy::settings()) {
    EXPECT_TRUE(manual.str().contains(concat("| `", setting.key, "` | `", setting.flag, "` |")))
        << setting.key;
    EXPECT_TRUE(proxy_usage().contains(setting.flag)) << setting.key;
  }
}

}  // namespace
}  // namespace barnabas::apps
