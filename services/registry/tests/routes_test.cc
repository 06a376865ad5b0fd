#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "services/registry/tests/support.h"

namespace barnabas::registry {
namespace {

using testing::HasSubstr;
using testing::StartsWith;

std::string offer(std::string_view schema, std::string_view more = "") {
  return concat(R"({"schema":)", json::print(schema), more.empty() ? "" : ",", more, "}");
}

std::string record_of(std::string_view fields) {
  return concat(R"({"type":"record","name":"R","fields":[)", fields, "]}");
}

constexpr std::string_view kEnum = R"({"type":"enum","name":"E","symbols":["A"]})";
constexpr std::string_view kToEnum = R"("references":[{"name":"E","subject":"e","version":1}])";

class Registry : public testing::Test, protected LocalRegistry {
 protected:
  void TearDown() override { EXPECT_EQ(skipped, ""); }

  // "ID/VERSION", or the error.
  std::string add(std::string_view subject, std::string_view schema, std::string_view more = "") {
    const std::string body = ask(concat("POST /subjects/", subject, "/versions"), offer(schema, more));
    const auto answer = json::parse(body);
    return answer ? concat(json::print(answer->at("id")), "/", json::print(answer->at("version"))) : body;
  }
  std::string member(std::string_view line, std::string_view name) {
    return json::print(member_or_null(json::parse(ask(line)).value(), name));
  }
};

TEST_F(Registry, OneSchemaHasOneIdInAllSubjects) {
  EXPECT_EQ(add("a", R"({"type": "int"})"), "1/1");
  EXPECT_EQ(add("a", R"("int")", R"("references":[],"metadata":null,"id":0,"other":1)"), "1/1");
  EXPECT_EQ(add("a", R"("long")"), "2/2");
  EXPECT_EQ(add("b", R"("long")"), "2/1");
  EXPECT_EQ(ask("GET /schemas/ids/2/versions"),
            R"([{"subject":"a","version":2},{"subject":"b","version":1}])");
  EXPECT_EQ(ask("GET /subjects/a/versions/latest/schema"), R"("long")");
  EXPECT_EQ(ask("GET /subjects?offset=1&limit=5"), R"(["b"])");
  // md5sum of "int" with its quotes
  EXPECT_EQ(ask("GET /schemas/guids/ef524ea1-b91e-7317-3d93-8ade36c1db32/ids"),
            R"([{"context":".","id":1}])");
}

TEST_F(Registry, AnIdNamesOneOfItsVersions) {
  add("a", R"("int")");
  add("b", R"("int")");
  EXPECT_EQ(member("GET /schemas/ids/1", "subject"), R"("a")");
  EXPECT_EQ(member("GET /schemas/ids/1?subject=b", "subject"), R"("b")");
  ask("DELETE /subjects/a");
  EXPECT_EQ(member("GET /schemas/ids/1", "subject"), R"("b")");
  EXPECT_EQ(member("GET /schemas/ids/1", "version"), "1");
  EXPECT_EQ(member("GET /schemas/ids/1?subject=a", "deleted"), "true");
}

TEST_F(Registry, ARecursiveDeletionRemovesTheModesOfOneContext) {
  for (const char* scope : {"", "/a", "/:.other:a"})
    ask(concat("PUT /mode", scope), R"({"mode":"READONLY"})");
  ask("DELETE /mode?recursive=true");
  EXPECT_EQ(member("GET /mode/a?defaultToGlobal=true", "mode"), R"("READWRITE")");
  EXPECT_EQ(member("GET /mode/:.other:a", "mode"), R"("READONLY")");
}

TEST_F(Registry, ANormalizedLookUpFindsAvroWithItsReferencesWrittenOut) {
  add("e", kEnum);
  EXPECT_EQ(add("a", record_of(R"({"name":"e","type":"E","y":1,"x":2})"), kToEnum), "2/1");
  const std::string whole = offer(record_of(concat(R"({"name":"e","x":2,"y":1,"type":)", kEnum, "}")));
  EXPECT_EQ(ask("POST /subjects/a", whole).substr(0, 5), "40403");
  EXPECT_THAT(ask("POST /subjects/a?normalize=true", whole), HasSubstr(R"("id":2)"));
}

TEST_F(Registry, ErrorsHaveConfluentsCodes) {
  add("a", R"("int")");
  const char* const cases[][3] = {
      {"GET /subjects/b/versions", "", "40401"},
      {"GET /subjects/a/versions/2", "", "40402"},
      {"GET /subjects/a/versions/0", "", "42202"},
      {"GET /schemas/ids/9", "", "40403"},
      {"POST /subjects/a", R"({"schema":"\"null\""})", "40403"},
      {"POST /subjects/a/versions", "{", "400"},
      {"POST /subjects/a/versions", R"({"schema":"nope"})", "42201"},
      {"POST /subjects/a/versions", R"({"schema":"\"null\""})", "409"},
      {"POST /subjects/a/versions", R"({"schema":"\"long\"","id":5})", "42205"},
      {"POST /subjects/a/versions", R"({"ruleSet":{"domainRules":[{}]}})", "42210"},
      {"POST /subjects/a/versions", R"({"schema":"\"int\"","schemaTagsToAdd":[{}]})", "42201"},
      {"POST /subjects/a%0A/versions", "{}", "42208"},
      {"DELETE /subjects/a?permanent=true", "", "40405"},
      {"DELETE /subjects/a/versions/1?permanent=True", "", "40407"},
      {"GET /config/a", "", "40408"},
      {"GET /mode/a", "", "40409"},
      {"PUT /config", R"({"compatibility":"some"})", "42203"},
      {"PUT /mode", R"({"mode":"some"})", "42204"},
      {"PUT /mode", R"({"mode":"IMPORT"})", "42205"}};
  for (const auto& [line, body, code] : cases)
    EXPECT_THAT(ask(line, body), StartsWith(concat(code, " "))) << line;
}

TEST_F(Registry, LevelChoosesDirectionAndVersions) {
  const std::string none = record_of(""), needs = record_of(R"({"name":"f","type":"int"})");
  add("a", none);
  EXPECT_THAT(add("a", needs), HasSubstr("Field 'f' of 'R'"));
  EXPECT_EQ(add("a", record_of(R"({"name":"f","type":"int","default":0})")), "2/2");
  const auto is_compatible = [&](std::string_view level, const std::string& schema) {
    ask("PUT /config/a", concat(R"({"compatibility":")", level, R"("})"));
    return ask("POST /compatibility/subjects/a/versions", offer(schema)) == R"({"is_compatible":true})";
  };
  EXPECT_TRUE(is_compatible("full", needs));
  EXPECT_FALSE(is_compatible("FULL_TRANSITIVE", needs));
  EXPECT_TRUE(is_compatible("FORWARD_TRANSITIVE", needs));
  const std::string wider = record_of(R"({"name":"f","type":"long"})");
  EXPECT_TRUE(is_compatible("BACKWARD", wider));
  EXPECT_FALSE(is_compatible("FORWARD", wider));
  EXPECT_TRUE(is_compatible("NONE", R"("int")"));
  EXPECT_EQ(ask("POST /compatibility/subjects/new/versions/latest", offer(none)),
            R"({"is_compatible":true})");
}

TEST_F(Registry, DeletedSchemaComesBackWithItsIdAndANewVersion) {
  add("a", R"("int")");
  EXPECT_EQ(ask("DELETE /subjects/a"), "[1]");
  EXPECT_THAT(ask("DELETE /subjects/a"), StartsWith("40404"));
  EXPECT_EQ(ask("GET /subjects"), "[]");
  EXPECT_EQ(ask("GET /subjects?deleted=true"), R"(["a"])");
  EXPECT_EQ(ask("GET /schemas/ids/1/schema"), R"("int")");
  EXPECT_EQ(add("a", R"("int")"), "1/2");
  EXPECT_EQ(ask("GET /subjects/a/versions?deleted=true"), "[2]");
}

TEST_F(Registry, IdIsNotGivenOutAgainAfterDeletionAndCompaction) {
  add("a", R"("int")");
  ask("PUT /config/a", R"({"compatibility":"NONE"})");
  EXPECT_EQ(ask("DELETE /subjects/a/versions/latest"), "1");
  EXPECT_EQ(ask("DELETE /subjects/a/versions/1?permanent=true"), "1");
  EXPECT_THAT(ask("GET /schemas/ids/1"), StartsWith("40403"));
  EXPECT_THAT(ask("GET /config/a"), StartsWith("40408"));
  LocalRegistry restarted;
  for (const Record& record : compacted()) restarted.write(record);
  EXPECT_THAT(restarted.ask("POST /subjects/a/versions", offer(R"("null")")),
              StartsWith(R"({"id":2,"version":1)"));
}

TEST_F(Registry, ReferencedVersionCannotBeDeleted) {
  EXPECT_THAT(add("u", R"(["E"])", kToEnum), StartsWith("42201"));
  add("e", kEnum);
  EXPECT_EQ(add("u", R"(["E"])", kToEnum), "2/1");
  EXPECT_EQ(add("u", concat("[", kEnum, "]")), "2/1");
  EXPECT_EQ(add("u", concat("[", kEnum, "]"), kToEnum), "2/1");
  EXPECT_THAT(add("u", R"([{"type":"enum","name":"E","symbols":["B"]}])", kToEnum),
              HasSubstr("defined twice"));
  EXPECT_EQ(ask("GET /schemas/ids/2/schema?format=resolved"), concat("[", kEnum, "]"));
  EXPECT_EQ(ask("GET /subjects/e/versions/1/referencedby"), "[2]");
  EXPECT_THAT(ask("DELETE /subjects/e"), StartsWith("42206"));
  ask("DELETE /subjects/u");
  EXPECT_EQ(ask("DELETE /subjects/e"), "[1]");
  EXPECT_THAT(ask("DELETE /subjects/e?permanent=true"), StartsWith("42206"));
}

TEST_F(Registry, NormalizationMakesOrderIrrelevant) {
  const char* const type = R"("schemaType":"JSON")";
  EXPECT_EQ(add("a", R"({"type":"null","title":"t"})", type), "1/1");
  ask("PUT /config", R"({"normalize":true})");
  EXPECT_EQ(add("a", R"({"title":"t","type":"null"})", type), "1/1");
}

TEST_F(Registry, SecondDefinitionOfATypeMustBeTheSame) {
  const auto twice = [](std::string_view second) {
    return record_of(concat(R"({"name":"a","type":)", kEnum, R"(},{"name":"b","type":)", second, "}"));
  };
  EXPECT_EQ(add("a", twice(kEnum)), "1/1");
  EXPECT_THAT(add("a", twice(R"({"type":"enum","name":"E","symbols":["B"]})")),
              HasSubstr("'E' is defined twice"));
}

TEST_F(Registry, ModesGuardChanges) {
  ask("PUT /mode", R"({"mode":"IMPORT"})");
  EXPECT_THAT(add("a", R"("int")"), StartsWith("42205"));
  EXPECT_EQ(add("a", R"("int")", R"("id":40,"version":7)"), "40/7");
  EXPECT_EQ(add("a", R"("null")", R"("id":20,"version":3)"), "20/3");
  EXPECT_THAT(add("b", R"("long")", R"("id":40)"), StartsWith("42205"));
  ask("PUT /mode", R"({"mode":"READONLY"})");
  EXPECT_EQ(add("a", R"("int")"), "40/7");
  EXPECT_THAT(add("a", R"("long")"), StartsWith("42205"));
  ask("PUT /mode/a", R"({"mode":"READWRITE"})");
  EXPECT_EQ(add("a", R"("long")"), "41/8");
  ask("PUT /mode", R"({"mode":"READONLY_OVERRIDE"})");
  EXPECT_THAT(ask("DELETE /subjects/a"), StartsWith("42205"));
}

TEST_F(Registry, ContextsHaveTheirOwnIdsAndSettings) {
  add("a", R"("int")");
  EXPECT_EQ(add(":.c:b", R"("null")"), "1/1");
  EXPECT_EQ(ask("GET /contexts"), R"([".",".c"])");
  EXPECT_EQ(ask("GET /subjects"), R"([":.c:b","a"])");
  EXPECT_EQ(ask("GET /subjects?subjectPrefix=:.c:"), R"([":.c:b"])");
  EXPECT_EQ(ask("GET /schemas/ids/1/schema"), R"("int")");
  EXPECT_EQ(ask("GET /schemas/ids/1/schema?subject=b"), R"("null")");
  ask("PUT /config/:.c:", R"({"compatibility":"NONE"})");
  EXPECT_EQ(member("GET /config/:.c:b?defaultToGlobal=true", "compatibilityLevel"), R"("NONE")");
  EXPECT_EQ(member("GET /config", "compatibilityLevel"), R"("BACKWARD")");
  EXPECT_THAT(ask("DELETE /contexts/.c"), StartsWith("42211"));
  ask("PUT /config/short", R"({"alias":":.c:b"})");
  EXPECT_EQ(member("GET /subjects/short/versions/1", "subject"), R"(":.c:b")");
}

TEST_F(Registry, MetadataAndRulesAreInheritedAndMerged) {
  ask("PUT /config/a", R"({"compatibilityGroup":"major","overrideMetadata":{"properties":{"team":"x"}}})");
  add("a", R"("int")", R"("metadata":{"properties":{"major":"1"}},"ruleSet":{"domainRules":[{"name":"r"}]})");
  EXPECT_EQ(add("a", R"("int")"), "1/1");
  EXPECT_EQ(add("a", R"("long")"), "2/2");
  EXPECT_EQ(member("GET /schemas/ids/2", "metadata"), R"({"properties":{"major":"1","team":"x"}})");
  EXPECT_EQ(member("GET /schemas/ids/2", "ruleSet"),
            R"({"domainRules":[{"name":"r","kind":"TRANSFORM","mode":"WRITEREAD","disabled":false}]})");
  EXPECT_THAT(add("a", R"("null")"), StartsWith("409"));
  EXPECT_EQ(add("a", R"("null")", R"("metadata":{"properties":{"major":"2"}})"), "3/3");
  EXPECT_EQ(member("GET /subjects/a/metadata?key=major&value=1", "version"), "2");
}

TEST_F(Registry, SettingsComeFromTheNearestScopeAndNullRemovesOne) {
  ask("PUT /config", R"({"compatibility":"NONE","normalize":true})");
  ask("PUT /config/a", R"({"compatibilityGroup":"g"})");
  EXPECT_EQ(ask("GET /config/a"), R"({"compatibilityGroup":"g","compatibilityLevel":"BACKWARD"})");
  EXPECT_EQ(ask("PUT /config", R"({"normalize":null})"), R"({"compatibility":"NONE"})");
  ask("PUT /config/a", R"({"compatibilityGroup":null})");
  EXPECT_EQ(ask("GET /config/a?defaultToGlobal=true"), R"({"compatibilityLevel":"NONE"})");
  ask("PUT /mode/a", R"({"mode":"READONLY"})");
  ask("PUT /mode/a", R"({"mode":null})");
  EXPECT_EQ(add("a", R"("int")"), "1/1");
}

TEST_F(Registry, VersionMinusOneMakesAnEarlierSchemaTheLatest) {
  ask("PUT /config", R"({"compatibility":"NONE"})");
  add("a", R"("int")");
  add("a", R"("null")");
  for (int time = 0; time < 2; ++time) EXPECT_EQ(add("a", R"("int")", R"("version":-1)"), "3/3");
  EXPECT_EQ(add("a", R"("int")"), "1/1");
  for (int time = 0; time < 2; ++time) EXPECT_EQ(add("a", R"("long")"), "4/4");
  EXPECT_EQ(member("GET /schemas/ids/4", "metadata"), R"({"properties":{"confluent:version":"4"}})");
}

TEST_F(Registry, NewDefaultRulesMakeANewVersion) {
  add("a", R"("int")");
  EXPECT_EQ(add("a", R"("int")", R"("ruleSet":{})"), "1/1");
  ask("PUT /config", R"({"overrideRuleSet":{"domainRules":[{"name":"r","type":"CEL"}]}})");
  for (int time = 0; time < 2; ++time) EXPECT_EQ(add("a", R"("int")"), "2/2");
  // md5sum of "int", a byte 1 and rTRANSFORMWRITEREADCEL
  EXPECT_EQ(member("GET /schemas/ids/2", "guid"), R"("0f993309-cc0d-f37e-dde6-50672df2f7f4")");
  EXPECT_THAT(ask("GET /schemas?ruleType=CEL"), StartsWith(R"([{"subject":"a","version":2)"));
}

TEST_F(Registry, SubjectIsFoundInAnotherContext) {
  add(":.c:a", R"("int")");
  EXPECT_EQ(member("GET /subjects/a/versions/latest", "subject"), R"(":.c:a")");
  EXPECT_THAT(ask("POST /subjects/a", offer(R"("int")")), StartsWith(R"({"subject":":.c:a")"));
  EXPECT_THAT(ask("DELETE /subjects/a"), StartsWith("40401"));
}

TEST_F(Registry, LatestIsNeverADeletedVersion) {
  add("a", R"("int")");
  ask("DELETE /subjects/a");
  EXPECT_THAT(ask("DELETE /subjects/a/versions/latest?permanent=true"), StartsWith("40402"));
}

TEST_F(Registry, TestOfCompatibilityRegardsGroupsAndNamesAnInvalidSchema) {
  ask("PUT /config", R"({"compatibilityGroup":"major"})");
  add("a", R"("int")");
  EXPECT_EQ(ask("POST /compatibility/subjects/a/versions/1",
                offer(R"("null")", R"("metadata":{"properties":{"major":"2"}})")),
            R"({"is_compatible":true})");
  EXPECT_THAT(ask("POST /compatibility/subjects/a/versions/1?verbose=true", offer("[1]")),
              StartsWith(R"({"is_compatible":false,"messages":["Invalid schema.)"));
}

TEST_F(Registry, RecordsHaveConfluentsBytes) {
  add(":.c:s", R"("int")");
  ask("PUT /config", R"({"compatibility":"FULL"})");
  ask("PUT /mode/s", R"({"mode":"READONLY"})");
  ask("DELETE /subjects/:.c:s");
  std::string all;
  for (const Record& record : log) all += concat(record.key, " ", record.value.value_or("-"), "\n");
  EXPECT_EQ(all, R"({"keytype":"CONTEXT","tenant":"default","context":".c","magic":0} )"
                 R"({"tenant":"default","context":".c"})"
                 "\n"
                 R"({"keytype":"SCHEMA","subject":":.c:s","version":1,"magic":1} )"
                 R"({"subject":":.c:s","version":1,"id":1,"schema":"\"int\"","deleted":false})"
                 "\n"
                 R"({"keytype":"CONFIG","magic":0} {"compatibilityLevel":"FULL"})"
                 "\n"
                 R"({"keytype":"MODE","subject":"s","magic":0} {"subject":"s","mode":"READONLY"})"
                 "\n"
                 R"({"keytype":"DELETE_SUBJECT","subject":":.c:s","magic":0} {"subject":":.c:s","version":1})"
                 "\n");
}

TEST_F(Registry, OldKeysGetTombstonesAndOldTextsAreFound) {
  write({R"({"subject":"s","version":1,"magic":0,"keytype":"SCHEMA"})",
         R"({"subject":"s","version":1,"id":5,"schema":"{ \"type\": \"int\" }","new":1})"});
  EXPECT_EQ(add("s", R"("int")"), "5/1");
  ask("DELETE /subjects/s");
  ask("DELETE /subjects/s?permanent=true");
  for (const Record& record : compacted()) EXPECT_THAT(record.key, Not(HasSubstr("SCHEMA")));
}

TEST_F(Registry, ValidateFieldsKeepsReservedNamesOut) {
  const auto reserving = [](std::string_view names, std::string_view type = "AVRO") {
    return concat(R"("schemaType":")", type, R"(","metadata":{"properties":{"confluent:reserved":")", names,
                  R"("}})");
  };
  const std::string with_b = record_of(R"({"name":"b","type":"int"})");
  EXPECT_EQ(add("unchecked", with_b, reserving("b")), "1/1");
  ask("PUT /config", R"({"validateFields":true,"compatibility":"NONE"})");
  EXPECT_EQ(add("s", record_of(""), reserving("a, b")), "2/1");
  EXPECT_THAT(add("s", with_b), AllOf(StartsWith("409"), HasSubstr("'b' is in confluent:reserved")));
  EXPECT_THAT(add("s", record_of(""), reserving("b")), HasSubstr("'a' must stay"));
  EXPECT_EQ(ask("POST /compatibility/subjects/s/versions", offer(with_b)), R"({"is_compatible":false})");
  EXPECT_THAT(add("p", "message M { optional int32 b = 1; }", reserving("b", "PROTOBUF")),
              HasSubstr("'b' is in"));
  EXPECT_THAT(add("j", R"({"properties":{"b":{}}})", reserving("b", "JSON")), HasSubstr("'b' is in"));
  EXPECT_EQ(add("s", record_of(""), reserving("a,b,c")), "3/2");
}

TEST_F(Registry, SerializedSchemaFindsItsTextAndItsVersionWithoutOptions) {
  const auto with_rule = [](std::string_view option) {
    return concat(R"(import "google/protobuf/descriptor.proto"; message M { optional M m = 1)", option,
                  "; } extend google.protobuf.FieldOptions { optional double rule = 5000; }");
  };
  const auto serialized = [&](std::string_view option) {
    return serde::parse_schema(serde::Format::kProtobuf, with_rule(option))
        .value()
        ->text(serde::Style::kSerialized);
  };
  constexpr std::string_view kType = R"("schemaType":"PROTOBUF")";
  EXPECT_EQ(add("text", with_rule(" [(rule) = 1.0, (undefined) = 2]"), kType), "1/1");
  EXPECT_EQ(add("text", serialized(" [(rule) = 1]"), kType), "1/1");
  EXPECT_EQ(add("text", serialized(" [(rule) = 2]"), kType), "2/2");
  EXPECT_THAT(ask("GET /schemas/ids/2/schema"), HasSubstr("[(rule) = 2]"));
  // As Confluent's registry stores the serialized schema.
  EXPECT_EQ(add("bare", serialized(""), kType), "3/1");
  EXPECT_EQ(add("bare", with_rule(" [(rule) = 1]"), kType), "4/2");
  EXPECT_EQ(add("bare", serialized(" [(rule) = 1]"), kType), "3/1");
}

TEST_F(Registry, OnlyValidateFieldsRequiresImports) {
  add("e", "message E {}", R"("schemaType":"PROTOBUF")");
  const std::string more = concat(R"("schemaType":"PROTOBUF",)", kToEnum);
  EXPECT_EQ(add("a", "message M { optional E e = 1; }", more), "2/1");
  ask("PUT /config", R"({"validateFields":true})");
  EXPECT_THAT(add("b", "message M { optional E e = 1; }", more), StartsWith("42201"));
  EXPECT_EQ(add("b", "import 'E'; message M { optional E e = 1; }", more), "3/1");
}

TEST_F(Registry, AVersionInARequestMustBeTheNextOneOrHaveTheSchema) {
  add("a", R"("int")");
  EXPECT_EQ(add("a", R"("int")", R"("metadata":{"properties":{"confluent:version":"1"}})"), "1/1");
  EXPECT_EQ(add("a", R"("int")", R"("version":2)"), "2/2");
  EXPECT_EQ(add("a", R"("int")", R"("version":2)"), "2/2");
  EXPECT_EQ(add("a", R"("int")", R"("version":1)"), "1/1");
  EXPECT_THAT(add("a", R"("long")", R"("version":2)"), StartsWith("42201"));
  EXPECT_EQ(add("a", R"("int")", R"("metadata":{})"), "2/2");
  EXPECT_EQ(add("a", R"("int")", R"("metadata":{"properties":{"k":"v"}})"), "3/3");
  EXPECT_EQ(add("a", R"("int")", R"("version":-1)"), "3/3");
}

TEST_F(Registry, ARequestWithoutRulesMeansTheLatestOnes) {
  add("a", R"("int")", R"("ruleSet":{})");
  EXPECT_EQ(add("a", R"("int")"), "1/1");
  add("a", R"("int")", R"("ruleSet":{"domainRules":[{"name":"r"}]})");
  EXPECT_EQ(add("a", R"("int")"), "2/2");
}

TEST_F(Registry, ParametersShowDeletedReferrersAliasesAndFullNames) {
  add(":.c:e", kEnum);
  add(":.c:a", R"(["E"])", kToEnum);
  EXPECT_THAT(ask("GET /subjects/:.c:a/versions/1?referenceFormat=qualified"),
              HasSubstr(R"("subject":":.c:e")"));
  ask("DELETE /subjects/:.c:a");
  EXPECT_EQ(ask("GET /subjects/:.c:e/versions/1/referencedby"), "[]");
  EXPECT_EQ(ask("GET /subjects/:.c:e/versions/1/referencedby?deleted=true"), "[2]");
  ask("PUT /config/:.c:other", R"({"alias":"e"})");
  EXPECT_THAT(ask("GET /schemas?subjectPrefix=:.c:oth&aliases=true"),
              HasSubstr(R"("aliases":[":.c:other"])"));
  EXPECT_EQ(ask("DELETE /mode/:.c:?recursive=true"), R"({"mode":null})");
  EXPECT_EQ(ask("GET /v1/metadata/deployment"), R"({"attributes":[]})");
}

TEST_F(Registry, TagsMakeNewVersions) {
  const auto tags = [](std::string_view tag) {
    return concat(R"([{"schemaEntity":{"entityPath":"R.a","entityType":"sr_field"},"tags":[")", tag,
                  R"("]}])");
  };
  const std::string schema = record_of(R"({"name":"a","type":"int"})");
  EXPECT_EQ(add("s", schema, R"("schemaTagsToAdd":)" + tags("X")), "1/1");
  EXPECT_THAT(
      ask("POST /subjects/s/versions/1/tags",
          concat(
              R"({"rulesToMerge":{"domainRules":[{"name":"r"},{"name":"gone"}]},"rulesToRemove":["gone"],)",
              R"("tagsToAdd":)", tags("Y"), R"(,"tagsToRemove":)", tags("X"), "}")),
      AllOf(HasSubstr(R"("confluent:version":"2")"), HasSubstr(R"("name":"r")"), Not(HasSubstr("gone"))));
  EXPECT_EQ(add("s", record_of(R"({"name":"a","type":"long"})"), R"("propagateSchemaTags":true)"), "3/3");
  EXPECT_EQ(member("GET /schemas/ids/3?findTags=*", "schemaTags"), tags("Y"));
  EXPECT_EQ(member("GET /schemas/ids/3?findTags=X", "schemaTags"), "[]");
  EXPECT_THAT(add("s", record_of(""), R"("propagateSchemaTags":true)"),
              HasSubstr("no field with the path 'R.a'"));
}

TEST_F(Registry, ARepeatedChangeOfTagsAddsOneVersion) {
  add("s", record_of(""), R"("version":1)");
  const std::string body =
      R"({"tagsToAdd":[{"schemaEntity":{"entityPath":"R","entityType":"sr_record"},"tags":["X"]}]})";
  for (int time = 0; time < 2; ++time)
    EXPECT_THAT(ask("POST /subjects/s/versions/1/tags", body), StartsWith(R"({"id":2,"version":2)"));
}

TEST_F(Registry, AFullRegistryRefusesOnlyGrowth) {
  add("a", kEnum);
  ask("PUT /mode/a", R"({"mode":"READONLY"})");
  options.most_state_bytes = 1000;
  EXPECT_EQ(write(State::version_record("b", 1, 2, {{serde::Format::kAvro, R"("int")"}}, false)), "");
  EXPECT_EQ(add("b", R"("int")"), "2/1");
  for (const std::string& refusal :
       {add("b", R"("long")"), add("c", kEnum), ask("PUT /mode/b", R"({"mode":"READONLY"})"),
        ask("PUT /config/c", R"({"alias":"a"})")})
    EXPECT_THAT(refusal, StartsWith("42205 The registry is full"));
  ask("PUT /mode/a", R"({"mode":"READWRITE"})");
  for (const char* subject : {"a", "b"}) {
    ask(concat("DELETE /subjects/", subject));
    ask(concat("DELETE /subjects/", subject, "?permanent=true"));
  }
  EXPECT_EQ(state.bytes(), 1500u);  // the default context
}

TEST_F(Registry, BadRecordsAreSkipped) {
  add("a", R"("int")");
  const std::string key = R"({"keytype":"SCHEMA","subject":"b","version":1,"magic":1})";
  EXPECT_THAT(write({"text", "{}"}), HasSubstr("not valid JSON"));
  EXPECT_THAT(write({R"({"keytype":"ASSOC"})", "{}"}), HasSubstr("unknown"));
  EXPECT_THAT(write({key, "[]"}), HasSubstr("no object"));
  EXPECT_THAT(write({key, R"({"id":1,"schema":"\"null\""})"}), HasSubstr("another schema"));
  EXPECT_EQ(ask("GET /subjects"), R"(["a"])");
}

TEST_F(Registry, SubjectHasTheAclsOfItsTopic) {
  struct OnlyOrders final : security::Authorizer {
    using Operation = security::Operation;
    bool allows(const security::Subject&, Operation operation, security::ResourceType, std::string_view name,
                security::Audit) const override {
      return name == "orders" && (operation == Operation::kDescribe || operation == Operation::kWrite);
    }
    bool allows_any(const security::Subject&, Operation, security::ResourceType) const override {
      return true;
    }
    std::uint64_t version() const override { return 0; }
  } acls;
  options.authorizer = &acls;
  add("e", kEnum);
  ask("PUT /config/orders-key", R"({"alias":"e"})");
  const auto as_user = [this](std::string_view line, const std::string& body = "{}") {
    return ask(line, body, "User:a");
  };
  EXPECT_THAT(as_user("POST /subjects/orders-value/versions", offer(R"("int")")), StartsWith(R"({"id":2)"));
  EXPECT_EQ(as_user("GET /subjects"), R"(["orders-value"])");
  EXPECT_THAT(as_user("GET /schemas"), Not(HasSubstr("enum")));
  EXPECT_THAT(as_user("POST /subjects/orders-value/versions", offer(R"(["int","E"])", kToEnum)),
              StartsWith("40301"));
  for (const char* line :
       {"GET /schemas/ids/1", "GET /subjects/e/versions/1", "GET /subjects/orders-key/versions/1",
        "POST /subjects/e/versions/1/tags", "POST /subjects/orders-key/versions/1/tags",
        "DELETE /subjects/orders-value", "PUT /config/orders-value", "PUT /config", "PUT /mode"})
    EXPECT_THAT(as_user(line), StartsWith("40301")) << line;
}

}  // namespace
}  // namespace barnabas::registry
