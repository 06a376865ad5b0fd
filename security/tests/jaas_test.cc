#include "security/sasl/jaas.h"

#include <gtest/gtest.h>

#include "common/strings/text.h"

namespace barnabas::security {
namespace {

std::string shown(std::string_view text) {
  const auto entries = parse_jaas(text);
  if (!entries) return entries.error();
  std::string all;
  for (const JaasEntry& entry : *entries) {
    all += concat("[", entry.module);
    for (const auto& [name, value] : entry.options) all += concat(" ", name, "=", value);
    all += "]";
  }
  return all;
}

TEST(JaasTest, ReadsLoginModules) {
  EXPECT_EQ(
      shown("org.apache.PlainLoginModule required username=\"admin\" password=\"a b;\\\"c\" user_admin='x';"),
      "[org.apache.PlainLoginModule password=a b;\"c user_admin=x username=admin]");
  EXPECT_EQ(shown("a.B required\n  // comment\n  useKeyTab=true /* more */\n  # and this\n "
                  "keyTab=\"/etc/x.keytab\";"),
            "[a.B keyTab=/etc/x.keytab useKeyTab=true]");
  EXPECT_EQ(shown("a required; b optional;"), "[a][b]");
}

TEST(JaasTest, NeverShowsPasswordsInErrors) {
  for (const char* text : {"", "a", "a required", "a required password=\"geheim\"", "a required password=;",
                           "a required password \"geheim\";", "a required =;",
                           "a required password=x geheim;", "a needed;", "\"unclosed geheim"}) {
    const std::string error = shown(text);
    EXPECT_TRUE(error.starts_with("Invalid JAAS configuration: ")) << text << ": " << error;
    EXPECT_FALSE(error.contains("geheim")) << error;
  }
}

TEST(JaasTest, FindsTheEntryOfAMechanismInAFile) {
  const auto contexts = parse_jaas_file(
      "KafkaServer {\n  x.ScramLoginModule required username=\"s\";\n  x.PlainLoginModule required "
      "username=\"p\";\n};\n"
      "external.KafkaServer { x.PlainLoginModule required username=\"e\"; };");
  ASSERT_TRUE(contexts.has_value()) << contexts.error();
  const auto user = [&](std::vector<std::string> names, std::string_view mechanism) {
    const JaasEntries entries = find_context(*contexts, names);
    const JaasEntry* entry = find_entry(entries, mechanism);
    return entry != nullptr ? entry->option("username") : "none";
  };
  EXPECT_EQ(user({"external.KafkaServer", "KafkaServer"}, "PLAIN"), "e");
  EXPECT_EQ(user({"external.KafkaServer", "KafkaServer"}, "SCRAM-SHA-512"), "none");
  EXPECT_EQ(user({"other.KafkaServer", "KafkaServer"}, "SCRAM-SHA-512"), "s");
  EXPECT_EQ(user({"KafkaServer"}, "PLAIN"), "p");
  EXPECT_EQ(user({"KafkaClient"}, "PLAIN"), "none");
  EXPECT_FALSE(parse_jaas_file("KafkaServer { x required;").has_value());
}

TEST(JaasTest, ReadsQuotedNamesEscapesAndComments) {
  EXPECT_EQ(shown(R"(a REQUIRED "user_a@b"="x\ty\101\351\q" one=two// three
                     four="${five}"/*/ six */;)"),
            "[a four=${five} one=two user_a@b=x\tyAéq]");
}

TEST(JaasTest, AFileHasSystemPropertiesInItsValues) {
  const auto password = [] {
    const auto contexts = parse_jaas_file("A {\n a required password=\"<${the.password}>\"; };");
    return contexts ? contexts->at("A").front().option("password") : contexts.error();
  };
  EXPECT_TRUE(password().contains("line 2: the option password needs a system property")) << password();
  ::setenv("JAVA_TOOL_OPTIONS", "-Dthe.password='a b'", 1);
  EXPECT_EQ(password(), "<a b>");
  ::setenv("KAFKA_OPTS", "-Dthe.password=first\n-Dthe.password=it's\n-Dthe.password.other=x", 1);
  EXPECT_EQ(password(), "<it's>");
  ::unsetenv("JAVA_TOOL_OPTIONS");
  ::unsetenv("KAFKA_OPTS");
}

}  // namespace
}  // namespace barnabas::security
