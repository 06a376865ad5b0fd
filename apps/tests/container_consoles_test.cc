#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "apps/container/consoles/inputs.h"
#include "apps/container/consoles/products.h"
#include "apps/container/consoles/server.h"
#include "common/settings/file_reader.h"
#include "services/admin/api.h"

namespace barnabas::apps::consoles {
namespace {

using testing::Contains;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Pair;
using Translate = decltype(&of_akhq);
using Files = std::map<std::string, std::string>;

Settings translated(Translate translate, const Variables& variables, const Files& files = {},
                    const std::vector<std::string>& words = {}) {
  const ContainerFacts facts{.read = [&](const std::string& path) -> Result<std::string, std::string> {
                               if (files.contains(path)) return files.at(path);
                               return unexpected("cannot read " + path);
                             },
                             .exists = [&](const std::string& path) { return files.contains(path); }};
  return translate({variables, words, facts});
}

std::string refusal_of(Translate translate, const Variables& variables, const Files& files = {}) {
  try {
    translated(translate, variables, files);
    return "";
  } catch (const Refusal& refusal) {
    return refusal.what();
  }
}

std::string value_in(const Properties& properties, std::string_view key) {
  const std::string* value = find_property(properties, key);
  return value != nullptr ? *value : "(none)";
}

constexpr const char* kAkhqCluster = "akhq.connections.a.properties.bootstrap.servers: k:1\n";

TEST(ContainerConsoles, KafkaUiTakesClustersLoginAndPath) {
  const Settings settings = translated(of_kafka_ui,
                                       {{"KAFKA_CLUSTERS_1_NAME", "one"},
                                        {"KAFKA_CLUSTERS_1_BOOTSTRAP_SERVERS", "a:1"},
                                        {"KAFKA_CLUSTERS_1_PROPERTIES_SASL_JAAS_CONFIG", "m required;"},
                                        {"KAFKA_CLUSTERS_1_SSL_TRUSTSTORE_LOCATION", "/trust.jks"},
                                        {"KAFKA_CLUSTERS_1_SCHEMAREGISTRY", "https://r"},
                                        {"KAFKA_CLUSTERS_1_SCHEMAREGISTRYAUTH_USERNAME", "u"},
                                        {"KAFKA_CLUSTERS_1_SCHEMAREGISTRYAUTH_PASSWORD", "p"},
                                        {"KAFKA_CLUSTERS_1_METRICS_PORT", "9997"},
                                        {"kafka.clusters.10.name", "ten"},
                                        {"kafka.clusters[10].bootstrapServers", "b:1"},
                                        {"kafka.clusters.10.read-only", "TRUE"},
                                        {"SERVER_SERVLET_CONTEXT_PATH", "/a/b/"},
                                        {"JAVA_OPTS", "-Xmx1g -Dserver.port=81"},
                                        {"AUTH_TYPE", "LOGIN_FORM"},
                                        {"SPRING_SECURITY_USER_PASSWORD_FILE", "/secret"},
                                        {"KAFKA_AUTHORIZER_CLASS_NAME", "of the broker"}},
                                       {{"/secret", "open\n"}});
  ASSERT_EQ(settings.clusters.size(), 2U);
  const Cluster &one = settings.clusters[0], &ten = settings.clusters[1];
  EXPECT_EQ(one.client, (Properties{{"bootstrap.servers", "a:1"},
                                    {"ssl.truststore.location", "/trust.jks"},
                                    {"sasl.jaas.config", "m required;"}}));
  EXPECT_EQ(one.registry, (Properties{{"schema.registry.ssl.truststore.location", "/trust.jks"},
                                      {"schema.registry.url", "https://r"},
                                      {"basic.auth.user.info", "u:p"}}));
  EXPECT_EQ(one.changes, kAllChanges & ~kAlterUsers);
  EXPECT_EQ(ten.name, "ten");
  EXPECT_EQ(ten.changes, 0U);
  EXPECT_EQ(settings.context_path, "/a/b");
  EXPECT_EQ(settings.port, 81);
  EXPECT_FALSE(settings.anonymous);
  EXPECT_EQ(settings.passwords.at("user").text, "open");
  EXPECT_THAT(settings.warnings, ElementsAre("These settings have no effect: KAFKA_CLUSTERS_1_METRICS_PORT"));
}

TEST(ContainerConsoles, SpringsFilesHavePlaceholdersProfilesAndLessWeightThanVariables) {
  const Files files = {{"/c.yml", R"(
common: &common {readOnly: "${LOCKED:true}"}
kafka:
  clusters:
    - <<: *common
      name: file
      bootstrapServers: ${HOST}:1
      properties: {security.protocol: SSL, ssl: {protocol: TLS}})"},
                       {"/config/application.yml", "{server.port: 1, spring.profiles.active: own}"},
                       {"/config/application-own.properties", "server.port=2"}};
  const Settings settings =
      translated(of_kafka_ui,
                 {{"SPRING_CONFIG_ADDITIONAL-LOCATION", "file:/c.yml,optional:/none.yml"},
                  {"HOST", "k"},
                  {"KAFKA_CLUSTERS_0_NAME", "own"}},
                 files);
  EXPECT_EQ(settings.clusters.at(0).name, "own");
  EXPECT_EQ(settings.clusters[0].changes, 0U);
  EXPECT_EQ(
      settings.clusters[0].client,
      (Properties{{"bootstrap.servers", "k:1"}, {"security.protocol", "SSL"}, {"ssl.protocol", "TLS"}}));
  EXPECT_EQ(settings.port, 2);
  EXPECT_THAT(refusal_of(of_kafka_ui, {{"SPRING_CONFIG_LOCATION", "/c.yml"}}, files),
              HasSubstr("placeholder"));
}

TEST(ContainerConsoles, MergesAreDeepAndOwnKeysWinInAnySpelling) {
  const Files files = {{"/c.yml", R"(
unused: [!own a, !!binary AA==]
kafka.clusters:
  - readOnly: true
    properties: {client.id: own}
    <<: {name: first, read-only: false, properties: {security.protocol: SSL}}
    <<: {name: second, bootstrapServers: 'k:1'})"}};
  const Settings settings = translated(of_kafka_ui, {{"SPRING_CONFIG_LOCATION", "/c.yml"}}, files);
  EXPECT_EQ(settings.clusters.at(0).name, "first");
  EXPECT_EQ(settings.clusters[0].changes, 0U);
  EXPECT_EQ(settings.clusters[0].client,
            (Properties{{"bootstrap.servers", "k:1"}, {"security.protocol", "SSL"}, {"client.id", "own"}}));
}

TEST(ContainerConsoles, KafkaUiReadsItsDynamicFileOnlyIfEnabled) {
  const Files files = {{"/etc/kafkaui/dynamic_config.yaml", "kafka.clusters: [{bootstrapServers: 'k:1'}]"}};
  EXPECT_EQ(translated(of_kafka_ui, {{"DYNAMIC_CONFIG_ENABLED", "true"}}, files).clusters.size(), 1U);
  EXPECT_THAT(translated(of_kafka_ui, {}, files).warnings, ElementsAre(HasSubstr("no cluster")));
}

TEST(ContainerConsoles, KafdropOnlyCreatesAndDeletesTopicsByDefault) {
  const Settings settings = translated(of_kafdrop, {{"SERVER_PORT", "9001"}});
  EXPECT_EQ(settings.clusters.at(0).changes, kCreateTopics | kDeleteTopics);
  EXPECT_EQ(settings.port, 9001);
  EXPECT_EQ(settings.health_port, 9000);
  const Variables switches = {{"CMD_ARGS", "--topic.deleteEnabled=false --message.sendEnabled=true"},
                              {"TOPIC_CREATEENABLED", "false"}};
  EXPECT_EQ(translated(of_kafdrop, switches).clusters.at(0).changes, kWriteRecords);
}

TEST(ContainerConsoles, KafdropDecodesItsPropertiesAndStores) {
  const Cluster cluster = translated(of_kafdrop,
                                     {{"KAFKA_BROKERCONNECT", "k:1"},
                                      {"KAFKA_PROPERTIES", "c2VjdXJpdHkucHJv\ndG9jb2w9U1NM"},
                                      {"KAFKA_TRUSTSTORE", "c3RvcmU="},
                                      {"KAFKA_KEYSTORE_FILE", "/key.jks"}},
                                     {{"/key.jks", ""}})
                              .clusters.at(0);
  EXPECT_EQ(value_in(cluster.client, "security.protocol"), "SSL");
  EXPECT_EQ(read_file_bytes(value_in(cluster.client, "ssl.truststore.location")), "store");
  EXPECT_EQ(value_in(cluster.client, "ssl.keystore.location"), "/key.jks");
}

TEST(ContainerConsoles, GuardsApplyFromEveryPlaceThatTheProductReads) {
  const Variables cluster = {{"KAFKA_CLUSTERS_0_BOOTSTRAPSERVERS", "k:1"}};
  for (const char* const name : {"JDK_JAVA_OPTIONS", "_JAVA_OPTIONS"})
    EXPECT_THAT(refusal_of(of_kafka_ui, {{name, "-Dauth.type=LDAP"}}), HasSubstr("auth.type is LDAP"))
        << name;
  for (const char* const path : {"/config/application-default.yml", "./application.yml"})
    EXPECT_EQ(translated(of_kafka_ui, cluster, {{path, "kafka.clusters: [{readOnly: true}]"}})
                  .clusters.at(0)
                  .changes,
              0U)
        << path;
  EXPECT_THAT(refusal_of(of_kafka_ui, {{"SPRING_PROFILES_INCLUDE", "login"}}),
              HasSubstr("SPRING_PROFILES_INCLUDE"));
  EXPECT_EQ(translated(of_akhq, {{"AKHQ_CONFIGURATION", kAkhqCluster}},
                       {{"/app/jvm.options",
                         "-Dakhq.security.default-group=reader\r\n# -Dakhq.security.default-group=admin\n"}})
                .anonymous,
            0U);
}

TEST(ContainerConsoles, AkhqWithAnEmptyDefaultGroupDemandsALogin) {
  EXPECT_THAT(refusal_of(of_akhq, {{"AKHQ_CONFIGURATION", "akhq.security.default-group: ''"}}),
              HasSubstr("demands a login"));
}

TEST(ContainerConsoles, AkhqTakesConnectionsAndItsOwnGroups) {
  const Settings settings =
      translated(of_akhq, {{"AKHQ_CONNECTIONS_MY_OWN_PROPERTIES_BOOTSTRAP_SERVERS", "b:1"}},
                 {{"/app/application.yml", R"(
micronaut: {server: {context-path: /akhq}, security: {enabled: true, ldap: {enabled: false, default: {a: b}}}}
akhq:
  connections:
    docker-kafka:
      properties: {bootstrap.servers: "a:1"}
      schema-registry: {url: "http://r", basic-auth-username: u, basic-auth-password: p}
  security:
    default-group: no-roles
    basic-auth:
      - {username: alice, password: aa, groups: [reader, admin]}
      - {username: bob, password: bb, groups: [reader]}
      - {username: eve, password: cc, groups: [unknown]})"}});
  ASSERT_EQ(settings.clusters.size(), 2U);
  EXPECT_EQ(settings.clusters[0].name, "docker-kafka");
  EXPECT_THAT(settings.clusters[0].registry, Contains(Pair("basic.auth.user.info", "u:p")));
  EXPECT_EQ(settings.clusters[0].changes & (kAlterAcls | kAlterUsers | kAlterQuotas), 0U);
  EXPECT_EQ(settings.clusters[1].name, "my-own");
  EXPECT_EQ(settings.context_path, "/akhq");
  EXPECT_EQ(settings.health_port, 28081);
  EXPECT_FALSE(settings.anonymous);
  EXPECT_THAT(settings.users, ElementsAre(Pair("User:alice", kAllChanges), Pair("User:bob", 0U)));
  EXPECT_EQ(settings.passwords.size(), 2U);
  const Variables reader = {
      {"AKHQ_CONFIGURATION", concat(kAkhqCluster, "akhq.security.default-group: reader")}};
  EXPECT_EQ(translated(of_akhq, reader).anonymous, 0U);
  EXPECT_THAT(translated(of_akhq, reader).warnings, IsEmpty());
}

TEST(ContainerConsoles, VariablesOfRedpandasConsoleOverrideItsFlagsAndItsFile) {
  const Files files = {{"/c.yml", R"(
kafka:
  brokers: [a,b:1]
  sasl: {enabled: true, mechanism: SCRAM-SHA-256, username: u, password: file}
  tls: {enabled: true, caFilepath: /ca.pem}
  schemaRegistry: {enabled: true, urls: ["http://r", "http://s"]}
server: {basePath: console/, listenPort: 81}
login: {enabled: false})"}};
  const Settings settings = translated(of_redpanda_console, {{"KAFKA_SASL_PASSWORD", R"(a"\${b})"}}, files,
                                       {"-config.filepath", "/c.yml", "--kafka.sasl.password=flag"});
  const Cluster& cluster = settings.clusters.at(0);
  EXPECT_EQ(value_in(cluster.client, "bootstrap.servers"), "a:9092,b:1");
  EXPECT_EQ(value_in(cluster.client, "security.protocol"), "SASL_SSL");
  EXPECT_THAT(value_in(cluster.client, "sasl.jaas.config"),
              HasSubstr(R"(username="u" password="a\"\\${b}";)"));
  EXPECT_EQ(value_in(cluster.registry, "schema.registry.url"), "http://r,http://s");
  EXPECT_EQ(settings.context_path, "/console");
  EXPECT_THAT(settings.warnings, IsEmpty());
}

TEST(ContainerConsoles, AGuardWithoutEffectEndsTheStartAndIsNamed) {
  const std::tuple<Translate, const char*, const char*> cases[] = {
      {of_kafka_ui, "AUTH_TYPE", "OAUTH2"},
      {of_kafka_ui, "auth.type", "ldap"},
      {of_kafka_ui, "AUTH_ENABLED", "true"},
      {of_kafka_ui, "RBAC_ROLES_0_NAME", "viewers"},
      {of_kafka_ui, "KAFKA_CLUSTERS_0_MASKING_0_TYPE", "REMOVE"},
      {of_kafka_ui, "KAFKA_CLUSTERS_0_READONLY", "\"true\""},
      {of_kafka_ui, "KAFKA_CLUSTERS_0_PRODUCERPROPERTIES_SASL_JAAS_CONFIG", "a"},
      {of_kafka_ui, "SERVER_SSL_KEY_STORE", "/a.p12"},
      {of_kafka_ui, "SPRING_CONFIG_IMPORT", "/a.yml"},
      {of_kafdrop, "SSL_ENABLED", "true"},
      {of_kafdrop, "TOPIC_DELETEENABLED", "flase"},
      {of_akhq, "AKHQ_SECURITY_DEFAULT_GROUP", "no-roles"},
      {of_akhq, "akhq.security.groups.own[0].patterns[0]", "a.*"},
      {of_akhq, "akhq.security.data-masking.filters[0].search-regex", "a"},
      {of_akhq, "AKHQ_SECURITY_HEADER_AUTH_USER_HEADER", "x-user"},
      {of_akhq, "MICRONAUT_SECURITY_OAUTH2_ENABLED", "true"},
      {of_akhq, "MICRONAUT_SECURITY_LDAP_DEFAULT_ENABLED", "true"},
      {of_akhq, "akhq.security.basic-auth[0].passwordHash", "BCRYPT"},
      {of_redpanda_console, "LOGIN_ENABLED", "true"},
      {of_redpanda_console, "AUTHENTICATION_BASIC_ENABLED", "true"},
      {of_redpanda_console, "ENTERPRISE_RBAC_ENABLED", "true"},
      {of_redpanda_console, "SERVER_TLS_ENABLED", "true"}};
  for (const auto& [translate, name, value] : cases) {
    Variables variables = {{"KAFKA_CLUSTERS_0_BOOTSTRAPSERVERS", "k:1"},
                           {"AKHQ_CONFIGURATION", kAkhqCluster},
                           {"KAFKA_BROKERS", "k:1"}};
    EXPECT_EQ(refusal_of(translate, variables), "");
    variables[name] = value;
    EXPECT_THAT(refusal_of(translate, variables), HasSubstr(name));
  }
}

TEST(ContainerConsoles, ALoginNeedsAPasswordThatCanBeChecked) {
  for (const char* password : {"", "{bcrypt}$2a$10$a", "${UNSET}"})
    EXPECT_THAT(
        refusal_of(of_kafka_ui, {{"AUTH_TYPE", "LOGIN_FORM"}, {"SPRING_SECURITY_USER_PASSWORD", password}}),
        HasSubstr("SPRING_SECURITY_USER_PASSWORD"));
}

TEST(ContainerConsoles, AFileThatCannotBeReadEndsTheStart) {
  EXPECT_EQ(refusal_of(of_redpanda_console, {{"CONFIG_FILEPATH", "/c.yml"}}), "cannot read /c.yml");
  EXPECT_EQ(refusal_of(of_kafka_ui, {{"SPRING_CONFIG_LOCATION", "/c.yml"}}), "cannot read /c.yml");
  for (const char* text : {"a: [", "only text", "a: &a [*a]"})
    EXPECT_THAT(refusal_of(of_akhq, {{"AKHQ_CONFIGURATION", text}}), HasSubstr("AKHQ_CONFIGURATION: "));
}

// A new route that changes something must get a kind here, or be listed as one that no replaced console has.
TEST(ContainerConsoles, EachChangingRouteHasItsKind) {
  std::map<Changes, std::string> ids;
  http::Router router;
  services::add_resource_routes(
      router, [](const services::Serve&) { return [](const http::RequestPtr&, http::Responder) {}; });
  for (const http::Route& route : router.routes())
    if (route.method != "GET") ids[change_of(route.method, route.path)] += concat(route.operation_id, " ");
  const std::map<Changes, std::string> wanted = {
      {0,
       "updateFeature electLeaders reassignPartitions cancelReassignments abortTransaction "
       "abortHangingTransaction commitHangingTransaction alterGroupConfigs alterLogLevels rebalanceNodes "
       "removeNode setReplicas "
       "cancelNodeChanges throttleNodeChanges startRestore "},
      {kCreateTopics, "createTopic "},
      {kDeleteTopics, "deleteTopic "},
      {kAlterTopics,
       "updatePartitionCount updateTopicConfig deleteTopicConfig alterTopicConfigs deleteRecords "},
      {kWriteRecords, "produceRecord produceRecordsBatch writeRecord importRecords copyRecords "},
      {kAlterGroups, "deleteShareGroup resetOffsets deleteOffsets deleteGroup "},
      {kAddSchemas, "registerSchema "},
      {kAlterBrokers,
       "updateBrokerConfig deleteBrokerConfig alterBrokerConfigs updateClusterConfig deleteClusterConfig "
       "alterClusterConfigs "},
      {kAlterAcls, "createKafkaAcls batchCreateKafkaAcls deleteKafkaAcls "},
      {kAlterQuotas, "alterQuota "},
      {kAlterUsers, "setPassword deleteUser "}};
  EXPECT_EQ(ids, wanted);
}

}  // namespace
}  // namespace barnabas::apps::consoles
