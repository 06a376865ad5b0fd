#include "serde/tests/support.h"

namespace barnabas::serde {
namespace {

class JsonSchemas : public FormatTest<Format::kJson> {
 protected:
  static std::string verdict(std::string_view schema, std::string_view record) {
    return error_of(parsed(schema)->validate(as_bytes(record)));
  }
};

TEST_F(JsonSchemas, KeepsTheOrderUnlessNormalized) {
  const SchemaPtr schema = parsed(R"({ "type": "number", "maximum": 1.50 })");
  EXPECT_EQ(schema->text(), R"({"type":"number","maximum":1.50})");
  EXPECT_EQ(schema->text(Style::kNormalized), R"({"maximum":1.50,"type":"number"})");
  EXPECT_EQ(parsed(R"({"enum":[1e3,1e-07,15e-1,-0.0,-0.050]})")->text(),
            R"({"enum":[1E+3,1E-7,1.5,0.0,-0.050]})");
}

TEST_F(JsonSchemas, ValidatesHugeNumbersAndHalfPairs) {
  EXPECT_EQ(verdict(R"({"type":"number","minimum":1e308})", "1e999"), "");
  EXPECT_NE(verdict(R"({"maximum":1e308})", "1e999"), "");
  EXPECT_EQ(verdict(R"({"type":"string","maxLength":1})", R"("\ud83d")"), "");
}

TEST_F(JsonSchemas, RefusalsNameTheFault) {
  EXPECT_THAT(refusal(R"({"type":"text"})"), HasSubstr("'type' must be"));
  EXPECT_THAT(refusal(R"({"properties":{"a":5}})"), HasSubstr("must be an object"));
  EXPECT_THAT(refusal(R"({"pattern":"("})"), HasSubstr("pattern '('"));
  EXPECT_THAT(refusal(R"({"$ref":"other.json"})"), HasSubstr("'other.json' is neither"));
}

TEST_F(JsonSchemas, FindsReferencesByNameIdAndPointer) {
  const SchemaPtr schema = parsed(
      R"({"$id":"urn/a/main.json","items":[{"$ref":"../b.json#/$defs/a~1b"},{"$ref":"c"}]})",
      {{"b", R"({"$id":"urn/b.json","$defs":{"a/b":{"type":"integer"}}})"}, {"c", R"({"type":"null"})"}});
  EXPECT_EQ(error_of(schema->encode("[1,null]")), "");
  EXPECT_THAT(error_of(schema->encode("[1,2]")), HasSubstr("at '[1]'"));
}

TEST_F(JsonSchemas, LooseningIsCompatibleAndTighteningIsNot) {
  const std::pair<const char*, const char*> looser[] = {
      {R"({"type":"integer"})", R"({"type":"number"})"},
      {R"({"type":"string"})", "{}"},
      {R"({"type":"string"})", R"({"type":["null","string"]})"},
      {R"({"type":"string","enum":["a"]})",
       R"({"oneOf":[{"type":"null"},{"type":"string","enum":["a","b"]}]})"},
      {R"({"type":"string","pattern":"a"})", R"({"type":"string"})"},
      {R"({"type":"number","maximum":1})", R"({"type":"number","maximum":2})"},
      {R"({"type":"number","multipleOf":4})", R"({"type":"number","multipleOf":2})"},
      {R"({"type":"array","uniqueItems":true})", R"({"type":"array"})"},
      {R"({"items":[true],"additionalItems":false})", R"({"items":[true,true],"additionalItems":false})"},
      {R"({"not":{"type":"number"}})", R"({"not":{"type":"integer"}})"},
      {R"({"oneOf":[{"type":"null"},{"const":1}]})", R"({"anyOf":[{"const":1},{"type":"null"}]})"},
      {R"({"anyOf":[{"const":1},{"const":2}]})", R"({"anyOf":[{"enum":[1,2]},{"enum":[1,3]}]})"},
      {R"({"allOf":[{"minimum":1},{"maximum":2}]})", R"({"allOf":[{"maximum":2}]})"},
      {R"({"dependencies":{"a":["b","c"]}})", R"({"dependencies":{"a":["b"]}})"},
      {R"({"type":"object","required":["a"]})", R"({"type":"object"})"},
      {R"({"additionalProperties":false})", R"({"type":"object"})"},
      {R"({"properties":{"a":{"type":"null"}}})", R"({"type":"object"})"},
      {R"({"additionalProperties":false})",
       R"({"properties":{"a":{"type":"null"}},"additionalProperties":false})"},
      {R"({"unevaluatedProperties":false})", R"({"type":"object"})"},
      {R"({"unevaluatedProperties":false})",
       R"({"properties":{"a":{"type":"null"}},"unevaluatedProperties":false})"},
      {R"({"allOf":[{"properties":{"a":{}}}],"unevaluatedProperties":false})",
       R"({"allOf":[{"properties":{"a":{},"b":{}}}],"unevaluatedProperties":false})"},
      {R"({"allOf":[{"required":["a"]}],"unevaluatedProperties":false})",
       R"({"allOf":[{"required":["a"]}]})"},
      {R"({"allOf":[{"prefixItems":[{}]}],"unevaluatedItems":false})",
       R"({"allOf":[{"prefixItems":[{},{}]}],"unevaluatedItems":false})"},
      {R"({"additionalProperties":false})", R"({"patternProperties":{"a":{}},"additionalProperties":false})"},
      {R"({"unevaluatedItems":false})",
       R"({"contains":{"const":1},"minContains":0,"unevaluatedItems":false})"},
      {R"({"propertyNames":{"maxLength":3}})", R"({"type":"object"})"},
      {R"({"contains":{"type":"integer"}})", R"({"contains":{"type":"number"}})"},
      {R"({"contains":{"const":1}})", R"({"type":"array"})"},
      {R"({"contains":{},"minContains":2})", R"({"contains":{}})"},
      {R"({"contains":{},"maxContains":2})", R"({"contains":{},"maxContains":3})"},
      {R"({"items":{"$dynamicRef":"#a"},"$defs":{"a":{"$dynamicAnchor":"a","type":"integer"}}})",
       R"({"items":{"$dynamicRef":"#a"},"$defs":{"a":{"$dynamicAnchor":"a","type":"number"}}})"},
      {R"({"properties":{"r":{"$ref":"#"}},"minProperties":1})", R"({"properties":{"r":{"$ref":"#"}}})"}};
  for (const auto& [before, after] : looser) {
    EXPECT_EQ(change(before, after), "") << before << " to " << after;
    EXPECT_NE(change(after, before), "") << after << " to " << before;
  }
}

TEST_F(JsonSchemas, OpenObjectGainsAPropertyOnlyIfLenient) {
  const char *before = R"({"type":"object"})", *after = R"({"properties":{"a":{"type":"string"}}})";
  EXPECT_THAT(change(before, after), HasSubstr("At '#/properties/a': only the reader has this property"));
  EXPECT_EQ(change(before, after, Policy::kLenient), "");
  EXPECT_NE(change(R"({"additionalProperties":{"type":"null"}})", after, Policy::kLenient), "");
  EXPECT_EQ(change(R"({"patternProperties":{"^a":{"type":"string"}}})", after), "");
  EXPECT_EQ(change(after, R"({"properties":{"a":{"type":"string","default":""}},"required":["a"]})"), "");
}

TEST_F(JsonSchemas, ValidatesTheKeywordsOfAllDrafts) {
  const char* const cases[][3] = {
      {R"({"pattern":"^a+$"})", R"("aa")", R"("ab")"},
      {R"({"propertyNames":{"pattern":"^a"}})", R"({"a":1})", R"({"b":1})"},
      {R"({"uniqueItems":true})", R"([1,"1",[1]])", R"([{"a":1},{"a":1.0}])"},
      {R"({"patternProperties":{"^x":{"type":"null"}},"properties":{"a":{}},"additionalProperties":false})",
       R"({"x1":null,"a":1})", R"({"b":null})"},
      {R"({"minimum":1,"exclusiveMinimum":true})", "2", "1"},
      {R"({"prefixItems":[{"type":"null"}],"items":false})", "[null]", "[null,1]"},
      {R"({"dependentRequired":{"a":["b"]}})", R"({"a":1,"b":1})", R"({"a":1})"},
      {R"({"multipleOf":0.01})", "1234567.89", "19.999"},
      {R"({"multipleOf":2})", "9007199254740994", "9007199254740993"},
      {R"({"type":"integer"})", "1.0", "1.5"},
      {R"({"$schema":"/draft-04/schema#","items":{"$ref":"#a"},)"
       R"("definitions":{"b":{"id":"#a","type":"null"}}})",
       "[null]", "[1]"},
      {R"({"contains":{"const":1},"minContains":2})", "[1,2,1]", "[1,2]"},
      {R"({"contains":{"const":1},"minContains":0,"maxContains":1})", "[]", "[1,1]"},
      {R"({"allOf":[{"properties":{"a":{}}}],"unevaluatedProperties":false})", R"({"a":1})",
       R"({"a":1,"b":1})"},
      {R"({"anyOf":[{"properties":{"a":{"const":1}}},{}],"unevaluatedProperties":false})", R"({"a":1})",
       R"({"a":2})"},
      {R"({"if":{"required":["a"]},"else":{"patternProperties":{"b":{}}},)"
       R"("unevaluatedProperties":{"const":1}})",
       R"({"b":2})", R"({"a":1,"b":2})"},
      {R"({"prefixItems":[{}],"contains":{"const":1},"unevaluatedItems":false})", "[0,1]", "[0,1,2]"},
      {R"({"$recursiveAnchor":true,"type":"array","items":{"$recursiveRef":"#"}})", "[[]]", "[[1]]"},
      {R"({"items":{"$ref":"#"},"type":"array"})", "[[[]]]", "[[[1]]]"}};
  for (const auto& [schema, good, bad] : cases) {
    EXPECT_EQ(verdict(schema, good), "") << schema;
    EXPECT_THAT(verdict(schema, bad), HasSubstr("does not fit")) << schema;
  }
}

TEST_F(JsonSchemas, NumbersOfAnySizeAreExact) {
  const char* const cases[][3] = {
      {R"({"minimum":0,"maximum":18446744073709551615})", "1", "18446744073709551616"},
      {R"({"maximum":100})", "1e2", "18446744073709551615"},
      {R"({"minimum":-9007199254740992})", "-9007199254740992", "-9007199254740993"},
      {R"({"exclusiveMinimum":0})", "1e-400", "-0.0"},
      {R"({"exclusiveMaximum":0.1})", "0.09999999999999999999999", "0.10"},
      {R"({"multipleOf":3})", "300000000000000000000000000003", "1e30"},
      {R"({"multipleOf":1e-400})", "7", "1e-401"},
      {R"({"multipleOf":1024})", "1e10", "1e9"},
      {R"({"const":100000000000000000000001})", "100000000000000000000001.0", "100000000000000000000000"},
      {R"({"enum":[[1e22],0.5]})", "[10000000000000000000000]", "0.50000000000000000001"},
      {R"({"uniqueItems":true})", "[18446744073709551616,18446744073709551617]",
       "[1e19,10000000000000000000]"},
      {R"({"type":"integer"})", "1e30", "1.00000000000000000001"},
      {R"({"maxLength":1e30,"minLength":2})", R"("éé")", R"("é")"}};
  for (const auto& [schema, good, bad] : cases) {
    EXPECT_EQ(verdict(schema, good), "") << schema;
    EXPECT_THAT(verdict(schema, bad), HasSubstr("does not fit")) << schema;
  }
  const std::pair<const char*, const char*> looser[] = {
      {R"({"maximum":18446744073709551614})", R"({"maximum":18446744073709551615})"},
      {R"({"minimum":0.10000000000000000001})", R"({"minimum":0.1})"},
      {R"({"multipleOf":0.3})", R"({"multipleOf":0.1})"},
      {R"({"multipleOf":3e20})", R"({"multipleOf":3})"},
      {R"({"enum":[1e22]})", R"({"enum":[10000000000000000000000,10000000000000000000001]})"}};
  for (const auto& [before, after] : looser) {
    EXPECT_EQ(change(before, after), "") << before << " to " << after;
    EXPECT_NE(change(after, before), "") << after << " to " << before;
  }
  EXPECT_NE(change(R"({"multipleOf":1e20})", R"({"multipleOf":3})"), "");
}

TEST_F(JsonSchemas, FormatIsEnforcedUpToDraft7) {
  const char* const cases[][3] = {{"date-time", "2024-01-31T12:30:00.5+01:00", "2024-01-31T12:30:00"},
                                  {"date", "2024-02-29", "2023-02-29"},
                                  {"time", "12:30:00Z", "12:30"},
                                  {"email", "a.b+c@bücher.example", "a b@example.org"},
                                  {"hostname", "a-1.example.org", "a_1.example.org"},
                                  {"ipv4", "10.0.0.255", "10.0.0.256"},
                                  {"ipv6", "::ffff:10.0.0.1", "1::2::3"},
                                  {"uri", "https://example.org/a%20b?c#d", "/a"},
                                  {"uri-reference", "/a", "a b"},
                                  {"json-pointer", "/a~1b/0", "/a~"},
                                  {"relative-json-pointer", "1/a", "01"}};
  for (const auto& [format, good, bad] : cases) {
    const std::string keyword = concat(R"("format":")", format, R"("})"), wrong = concat('"', bad, '"');
    EXPECT_EQ(verdict("{" + keyword, concat('"', good, '"')), "") << format;
    EXPECT_EQ(verdict("{" + keyword, "1"), "") << format;
    EXPECT_THAT(verdict("{" + keyword, wrong), HasSubstr(concat("the format '", format)));
    EXPECT_EQ(verdict(R"({"$schema":"https://json-schema.org/draft/2019-09/schema",)" + keyword, wrong), "");
  }
  EXPECT_EQ(verdict(R"({"$schema":"http://json-schema.org/draft-06/schema#","format":"date"})", R"("a")"),
            "");
  EXPECT_EQ(verdict(R"({"format":"uuid"})", R"("a")"), "");
}

TEST_F(JsonSchemas, PlainFormHasTheDecimalsAndTimesOfConnect) {
  const SchemaPtr schema = parsed(R"({"properties":{
      "amount":{"type":"string","title":"org.apache.kafka.connect.data.Decimal",
                "connect.parameters":{"scale":"2"}},
      "rate":{"type":"object","title":"io.debezium.data.VariableScaleDecimal",
              "properties":{"scale":{"type":"integer"},"value":{"type":"string"}}},
      "days":{"items":{"oneOf":[{"type":"null"},{"$ref":"#/definitions/day"}]}}},
      "definitions":{"day":{"type":"integer","title":"io.debezium.time.Date"}}})");
  const std::string stored = R"({"amount":"BOI=","rate":{"scale":1,"value":"8Q=="},"days":[1,null]})";
  const std::string plain = R"({"amount":12.50,"rate":-1.5,"days":["1970-01-02",null]})";
  EXPECT_EQ(schema->decode(as_bytes(stored), Form::kPlain), plain);
  EXPECT_EQ(schema->decode(as_bytes(stored)), stored);
  EXPECT_EQ(as_text(schema->encode(plain, Form::kPlain).value()), stored);
  EXPECT_EQ(as_text(schema->encode(R"({"amount":"12.5"})", Form::kPlain).value()), R"({"amount":"BOI="})");
  EXPECT_THAT(error_of(schema->encode(R"({"amount":1.234})", Form::kPlain)), HasSubstr("scale 2"));
}

TEST_F(JsonSchemas, SmallInputsCannotTakeMuchMemoryOrTime) {
  const auto schema_with = [](std::string_view pattern) {
    std::string text = R"({"allOf":[{})";
    for (int at = 0; at < 15'000; ++at) text += concat(R"(,{"pattern":")", at, pattern, R"("})");
    return text + "]}";
  };
  EXPECT_THAT(refusal(schema_with("(ab){5000}")), HasSubstr("MiB of memory"));
  EXPECT_EQ(refusal(schema_with("([a-z]{5000})")), "accepted");
  EXPECT_THAT(verdict(R"({"multipleOf":1e-9999999})", concat("0.", repeated("7", 1'000'000))),
              HasSubstr("takes too long"));
  const std::string numbers =
      concat(R"({"anyOf":[)", repeated(R"({"maximum":0},)", 3000), R"({"maximum":0}]})");
  EXPECT_THAT(change(concat(R"({"minimum":0.)", repeated("7", 1'000'000), "}"), numbers),
              HasSubstr("too complex"));
  EXPECT_THAT(verdict("{}", std::string(most_converted_bytes() + 1, ' ')), HasSubstr("has more than"));
}

TEST_F(JsonSchemas, PathDecidesOnTheTargetOfADynamicReference) {
  const auto lists_of = [](std::string_view type) {
    return concat(
        R"({"properties":{"any":{"$ref":"list"},"typed":{"$id":"typed","$ref":"list",)",
        R"("$defs":{"item":{"$dynamicAnchor":"item","type":")", type, R"("}}}},)",
        R"("$schema":"https://json-schema.org/draft/2020-12/schema","$defs":{"list":{"$id":"list",)",
        R"("items":{"$dynamicRef":"#item"},"$defs":{"item":{"$dynamicAnchor":"item"}}}}})");
  };
  EXPECT_EQ(verdict(lists_of("integer"), R"({"any":["a"],"typed":[1]})"), "");
  EXPECT_THAT(verdict(lists_of("integer"), R"({"typed":["a"]})"), HasSubstr("at '[typed][0]'"));
  EXPECT_EQ(change(lists_of("integer"), lists_of("number")), "");
  EXPECT_THAT(change(lists_of("number"), lists_of("integer")), HasSubstr("At 'typed#item'"));
}

TEST_F(JsonSchemas, CirclesAndLongTextsDoNotOverflowTheStack) {
  EXPECT_THAT(verdict(R"({"allOf":[{"$ref":"#"},{"$ref":"#"}]})", "1"), HasSubstr("too deep"));
  EXPECT_EQ(verdict(R"({"pattern":"^[a-z]*$"})", concat('"', repeated("a", 200'000), '"')), "");
  EXPECT_THAT(verdict("{}", repeated("[", 10'000)), HasSubstr("deeper than 200"));
}

TEST_F(JsonSchemas, ReferenceToAMetaschemaAcceptsOnlySchemas) {
  for (const char* draft : {"draft-07/schema#", "draft/2020-12/schema"}) {
    const std::string schema = concat(R"({"items":{"$ref":"https://json-schema.org/)", draft, R"("}})");
    EXPECT_EQ(verdict(schema, R"([true,{"$ref":"far","dependencies":{"a":["b"]},"const":{"type":3}}])"), "");
    for (const char* record : {"[3]", R"([{"title":3}])", R"([{"not":{"maxItems":0.5}}])",
                               R"([{"anyOf":[{},{"properties":{"a":{"type":"text"}}}]}])"})
      EXPECT_THAT(verdict(schema, record), HasSubstr("at '[0]': the value is not a JSON Schema")) << record;
  }
  EXPECT_EQ(verdict(R"({"$ref":"http://json-schema.org/draft-07/schema#/definitions/a"})", "3"), "");
}

TEST_F(JsonSchemas, PatternsHaveTheUnicodeEscapesOfEcmaScript) {
  const char* const schema = R"({"pattern":"^\\p{Letter}[\\p{gc=Currency_Symbol}]\\P{Number}\\u{21}$"})";
  EXPECT_EQ(verdict(schema, R"("ж€-!")"), "");
  EXPECT_THAT(verdict(schema, R"("4€-!")"), HasSubstr("does not match"));
}

}  // namespace
}  // namespace barnabas::serde
