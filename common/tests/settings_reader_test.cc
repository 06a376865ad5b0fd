#include "common/settings/settings_reader.h"

#include <gmock/gmock.h>
#include <unistd.h>

#include <cstdio>
#include <cstdlib>
#include <fstream>

#include "common/strings/text.h"

namespace barnabas {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

class SettingsReaderTest : public ::testing::Test {
 protected:
  SettingsReaderTest() { ::setenv("BARNABAS_READER_TEST", "s3cret", 1); }
  ~SettingsReaderTest() override {
    ::unsetenv("BARNABAS_READER_TEST");
    std::remove(path_.c_str());
  }
  Result<SettingsReader, std::string> read(std::string_view content) const {
    std::ofstream(path_, std::ios::binary) << content;
    return SettingsReader::read(path_);
  }
  // The value of a key that is used, or the error.
  std::string value_in(std::string_view content, std::string_view key) const {
    const auto reader = read(content);
    if (!reader) return reader.error();
    const std::string value = (*reader)(key).value_or("not set");
    const auto checked = reader->check_references();
    return checked ? value : checked.error();
  }
  static std::string no_objection(std::string_view, std::string_view) { return {}; }

  static constexpr std::string_view kEnv =
      "config.providers=env\nconfig.providers.env.class=EnvVarConfigProvider\n";
  const std::string path_ = concat(::testing::TempDir(), "settings-reader-", ::getpid());
};

TEST_F(SettingsReaderTest, ReadsTheEncodingsThatEditorsSave) {
  using namespace std::string_view_literals;
  for (const std::string_view content :
       {"a=é"sv, "\xEF\xBB\xBF\x61=é\r\n"sv, "a=\xE9"sv, "a=\\u00e9"sv, "\xFF\xFE\x61\0=\0\xE9\0"sv})
    EXPECT_EQ(value_in(content, "a"), "é");
}

TEST_F(SettingsReaderTest, NamesUnusedAndRepeatedKeys) {
  const auto reader = read(concat(kEnv, "a=1\na=2\nb=1\nc=1\nempty=\n"));
  EXPECT_EQ((*reader)("a"), "2");
  EXPECT_THAT(*reader->review(no_objection),
              ElementsAre("These settings have no effect: b, c",
                          "a is set more than once, and only its last value counts"));
  const auto objection = [](std::string_view key, std::string_view) { return key == "c" ? "matters" : ""; };
  EXPECT_EQ(reader->review(objection).error(), "c matters");
}

TEST_F(SettingsReaderTest, AHiddenKeyIsUnusedIfItsValueDiffers) {
  const SettingsReader reader({{"x.a", "1"}, {"y.a", "1"}, {"z.a", "2"}});
  EXPECT_EQ(reader.below({"x.", "y.", "z."})("a"), "1");
  EXPECT_THAT(reader.unused(), ElementsAre("z.a"));
}

TEST_F(SettingsReaderTest, APlaceholderNeverBecomesASecret) {
  const std::string_view key = "plain.sasl.jaas.config";
  EXPECT_EQ(value_in(concat(kEnv, key, "=a ${env:BARNABAS_READER_TEST}"), key), "a s3cret");
  for (const char* placeholder : {"${env:BARNABAS_READER_NONE}", "${PW}", "${the.pw}", "${PW:-x}", "$(PW)"})
    for (const std::string_view providers : {kEnv, std::string_view()})
      EXPECT_THAT(value_in(concat(providers, key, "=", placeholder), key),
                  ::testing::AllOf(HasSubstr(key), HasSubstr(placeholder)));
  ::setenv("BARNABAS_READER_TEST", "${env:BARNABAS_READER_NONE}", 1);
  EXPECT_THAT(value_in(concat(kEnv, key, "=${env:BARNABAS_READER_TEST}"), key), HasSubstr("has no value"));
  EXPECT_EQ(value_in(concat(key, "=pa$$w{ord} $(x) ${1} ${a"), key), "pa$$w{ord} $(x) ${1} ${a");
}

TEST_F(SettingsReaderTest, AnUnresolvedReferenceMattersOnlyInAUsedKey) {
  EXPECT_EQ(value_in("a=1\nb=${vault:x}", "a"), "1");
  EXPECT_EQ(value_in("a=1\nb=${vault:x}", "b"), "b has a reference, but config.providers is not set");
}

TEST_F(SettingsReaderTest, ASingleValueNeedsNoProviders) {
  EXPECT_EQ(resolve_value("${env:BARNABAS_READER_TEST}")->texts.begin()->second, "s3cret");
  EXPECT_THAT(resolve_value("${ADMIN_TOKEN}").error(), HasSubstr("write ${env:ADMIN_TOKEN}"));
  ::setenv("BARNABAS_READER_TEST", "", 1);
  EXPECT_EQ(resolve_value("${env:BARNABAS_READER_TEST}").error(), "${env:BARNABAS_READER_TEST} is empty");
}

}  // namespace
}  // namespace barnabas
