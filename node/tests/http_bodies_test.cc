// Request bodies and queries as scripts send them: unknown fields, other encodings, invalid JSON, wrong
// types.
#include <set>

#include "node/tests/api_test.h"
#include "services/admin/openapi.h"

namespace barnabas::services {
namespace {

constexpr std::string_view kTopicsPath = "/v3/clusters/cluster-1/topics";
constexpr std::string_view kRecordsPath = "/v3/clusters/cluster-1/topics/orders/records";
constexpr std::string_view kConfigsPath = "/v3/clusters/cluster-1/topics/orders/configs";

struct RequestBodies : ApiTest {
  std::string error_of(std::string_view method, std::string_view path, std::string_view body) {
    const Reply reply = ask(method, path, body);
    EXPECT_EQ(reply.status, 400) << path << " " << body.substr(0, 200) << "\n" << reply.body;
    EXPECT_EQ(reply.json().value("error_code", 0), 400);
    return reply.json().value("message", "");
  }
  void expect_nothing_changed() {
    EXPECT_EQ(get(kTopicsPath).json()["data"].size(), 2u);
    const Json configs = get(kConfigsPath).json();
    for (const Json& config : configs["data"]) EXPECT_NE(config["source"], "DYNAMIC_TOPIC_CONFIG");
    EXPECT_EQ(get("/barnabas/v1/topics/orders/records").json()["data"], Json::array());
    EXPECT_EQ(get(in_cluster("/acls")).json()["data"], Json::array());
  }
};

TEST_F(RequestBodies, UnknownFieldIsNamedWithAHint) {
  EXPECT_EQ(error_of("POST", kRecordsPath, R"({"records": [{"key": "abc", "value": "hello"}]})"),
            "Unrecognized field: records. Known fields: partition_id, headers, key, value, timestamp.");
  EXPECT_EQ(
      error_of("POST", kRecordsPath,
               R"({"key": {"type": "STRING", "data": "42"}, "values": {"type": "STRING", "data": "Ann"}})"),
      "Unrecognized field: values. Did you mean 'value'? Known fields: partition_id, headers, key, value, "
      "timestamp.");
  const std::string known =
      " Known fields: topic_name, partitions_count, replication_factor, replicas_assignments, configs, "
      "validate_only.";
  EXPECT_EQ(error_of("POST", kTopicsPath, R"({"topic_name": "users", "partitions": 6})"),
            "Unrecognized field: partitions. Did you mean 'partitions_count'?" + known);
  EXPECT_EQ(
      error_of("POST", kTopicsPath, R"({"topic_name": "users", "config": {"cleanup.policy": "compact"}})"),
      "Unrecognized field: config. Did you mean 'configs'?" + known);
  EXPECT_EQ(error_of("POST", kTopicsPath, R"({"topicName": "users"})"),
            "Unrecognized field: topicName. Did you mean 'topic_name'?" + known);
  EXPECT_EQ(error_of("POST", kTopicsPath, R"({"topic_name": "x", "configs": [{"name": "a", "value": "1"},
                                                                             {"name": "b", "val": "2"}]})"),
            "Unrecognized field: val in configs[1]. Did you mean 'value'? Known fields: name, value.");
  EXPECT_EQ(error_of("PUT", concat(kConfigsPath, "/x"), R"({"vlaue": "1"})"),
            "Unrecognized field: vlaue. Did you mean 'value'? Known fields: value.");
  expect_nothing_changed();
}

TEST_F(RequestBodies, UnknownFieldRejectsTheWholeStream) {
  EXPECT_EQ(error_of("POST", kRecordsPath, R"({"value": {"data": 1}}
                                              {"value": {"data": 2, "kind": "STRING"}})"),
            "Unrecognized field: kind in value. Known fields: type, data, subject, subject_name_strategy, "
            "schema_id, schema_version, schema, plain, message. This is value 2 of the body.");
  expect_nothing_changed();
}

TEST_F(RequestBodies, ValueWithASchemaIsNeverWrittenAsPlainJson) {
  for (const char* field :
       {R"("subject": "s")", R"("subject_name_strategy": "TOPIC_NAME")", R"("schema_id": 1)",
        R"("schema_version": 1)", R"("schema": "{}")", R"("type": "AVRO")"})
    EXPECT_EQ(ask("POST", kRecordsPath, concat(R"({"value": {"data": 1, )", field, "}}")).status, 400)
        << field;
  expect_nothing_changed();
  EXPECT_EQ(ask("POST", kRecordsPath, R"({"value": {"data": 1, "schema": null}})").status, 200);
}

// A minimal valid value of the field's type.
Json sample_of(const SchemaField& field);
Json sample_of(const SchemaRow& row) {
  Json sample = Json::object();
  for_each_field(row, [&](const SchemaField& field) { sample[std::string(field.name)] = sample_of(field); });
  return sample;
}
Json sample_of(const SchemaField& field) {
  Json sample = "1";
  if (const SchemaRow* row = find_schema(field.type)) sample = sample_of(*row);
  return field.list ? Json::array({sample}) : sample;
}

// Returns a copy of `body` for each object that a schema describes, with an unknown field in that object.
std::vector<Json> with_unknown_fields(const SchemaRow& row, const Json& body) {
  std::vector<Json> bodies{body};
  bodies[0]["no_such_field"] = 1;
  for_each_field(row, [&](const SchemaField& field) {
    const SchemaRow* inner = find_schema(field.type);
    if (!inner) return;
    const std::string name(field.name);
    for (const Json& changed : with_unknown_fields(*inner, field.list ? body[name][0] : body[name])) {
      bodies.push_back(body);
      bodies.back()[name] = field.list ? Json::array({changed}) : changed;
    }
  });
  return bodies;
}

TEST_F(RequestBodies, EveryRouteRejectsUnknownFieldsAtEveryDepth) {
  const Json schemas = get("/openapi.json").json()["components"]["schemas"];
  std::size_t bodies = 0;
  for (const Row& route : all_rows()) {
    const bool takes_body = route.method == "POST" || route.method == "PUT" || route.method == "PATCH";
    ASSERT_EQ(takes_body, !route.request_schema.empty()) << route.path << " must declare its fields";
    if (!takes_body) continue;
    const SchemaRow* schema = find_schema(route.request_schema);
    ASSERT_NE(schema, nullptr);
    EXPECT_EQ(schemas[std::string(schema->name)]["additionalProperties"], false) << schema->name;
    for (const Json& body : with_unknown_fields(*schema, sample_of(*schema))) {
      EXPECT_TRUE(error_of(route.method, path_of(route.path), body.dump())
                      .contains("Unrecognized field: no_such_field"));
      ++bodies;
    }
  }
  EXPECT_GT(bodies, 20u);
  expect_nothing_changed();
}

TEST_F(RequestBodies, EveryRouteRejectsUnknownQueryParameters) {
  for (const Row& route : all_rows()) {
    const Reply reply = ask(route.method, path_of(route.path) + "?no_such_parameter=1",
                            route.request_schema.empty() ? "" : "{}");
    EXPECT_EQ(reply.status, 400) << route.method << " " << route.path;
  }
  expect_nothing_changed();
  for (const char* probe : {"/", "/livez", "/metrics", "/openapi.json", "/console/"})
    EXPECT_EQ(get(concat(probe, "?no_such_parameter=1")).status, 200) << probe;
  expect_error(get("/barnabas/v1/topics/orders/records?partiton=1"), 400, 400,
               "Unrecognized query parameter: partiton. Did you mean 'partition'? Known parameters: "
               "partition, offset, "
               "offsets, time, tail, end_offsets, limit, aborted, decode_for_filters, key, value, fields.");
  expect_error(get(concat(kTopicsPath, "/orders/partitions/0?limit=1")), 400, 400,
               "Unrecognized query parameter: limit. This path takes none.");
  expect_error(get("/barnabas/v1/topics/orders/records?partition=1&partition=2"), 400, 400,
               "The query parameter 'partition' is given more than once.");
  expect_error(get("/readyz?topics=orders"), 400, 400,
               "Unrecognized query parameter: topics. Did you mean 'topic'? Known parameters: topic, group.");
}

TEST_F(RequestBodies, QueryFlagsAreTrueOrFalseInAnyCase) {
  const std::string path = concat(kTopicsPath, "/orders?include_authorized_operations=");
  EXPECT_EQ(get(path + "True").json()["authorized_operations"].size(), 8u);
  EXPECT_EQ(get(path + "FALSE").json()["authorized_operations"].size(), 0u);
  expect_error(get(path + "yes"), 400, 400, "'include_authorized_operations' must be true or false.");
}

TEST_F(RequestBodies, ConfigValuesMayBeNumbersAndBooleans) {
  const auto value_of = [&](std::string_view topic, std::string_view name) {
    return get(concat(kTopicsPath, "/", topic, "/configs/", name)).json()["value"];
  };
  for (const auto& [name, sent] :
       {std::pair("retention.ms", "-1"), std::pair("retention.ms", "9223372036854775807"),
        std::pair("min.cleanable.dirty.ratio", "0.25"), std::pair("preallocate", "true")}) {
    EXPECT_EQ(ask("PUT", concat(kConfigsPath, "/", name), concat(R"({"value": )", sent, "}")).status, 204);
    EXPECT_EQ(value_of("orders", name), sent);
  }
  EXPECT_EQ(ask("PUT", concat(kConfigsPath, "/preallocate"), R"({"value": null})").status, 204);
  EXPECT_EQ(value_of("orders", "preallocate"), "false");
  EXPECT_EQ(ask("POST", concat(kConfigsPath, ":alter"), R"({"data": [{"name": "retention.ms", "value": 5}]})")
                .status,
            204);
  EXPECT_EQ(value_of("orders", "retention.ms"), "5");
  const auto created = ask("POST", kTopicsPath, R"({"topic_name": "new", "configs": [
      {"name": "retention.ms", "value": 1000}, {"name": "preallocate", "value": false},
      {"name": "cleanup.policy", "value": null}]})");
  EXPECT_EQ(created.status, 201) << created.body;
  EXPECT_EQ(value_of("new", "retention.ms"), "1000");
  EXPECT_EQ(value_of("new", "cleanup.policy"), "delete");
  EXPECT_EQ(error_of("PUT", concat(kConfigsPath, "/x"), R"({"value": ["compact"]})"),
            "'value' must be a string, a number or a boolean.");
  EXPECT_EQ(error_of("POST", kTopicsPath, R"({"topic_name": "x", "configs": [{"name": "cleanup.policy"}]})"),
            "'configs': 'value' is missing.");
}

TEST_F(RequestBodies, ByteOrderMarksAndUtf16AreAccepted) {
  const std::string body = R"({"topic_name": "new", "configs": [{"name": "ä😀", "value": "1"}]})"
                           "\r\n";
  std::string little = "\xff\xfe", big = "\xfe\xff";
  for (const char16_t unit :
       std::u16string(uR"({"topic_name": "new", "configs": [{"name": "ä😀", "value": "1"}]})")) {
    little += {static_cast<char>(unit & 0xff), static_cast<char>(unit >> 8)};
    big += {static_cast<char>(unit >> 8), static_cast<char>(unit & 0xff)};
  }
  for (const std::string& sent : {body, "\xef\xbb\xbf" + body, little, big}) {
    expect_error(ask("POST", kTopicsPath, sent), 400, 40002, "Unknown topic config name: ä😀");
  }
  EXPECT_EQ(error_of("POST", kTopicsPath, little.substr(2)),
            "The body contains zero bytes: not a text file, or an unknown encoding; save it as UTF-8.");
  EXPECT_EQ(error_of("POST", kTopicsPath, little.substr(0, 21)),
            "The body is UTF-16 that ends within a character; save it as UTF-8.");
  EXPECT_EQ(
      error_of("POST", kTopicsPath, little.substr(0, 20) + std::string("\0\xd8", 2) + little.substr(22)),
      "The body is broken UTF-16, with half a surrogate pair; save it as UTF-8.");
  EXPECT_EQ(error_of("POST", kTopicsPath, std::string("\xff\xfe\0\0{\0\0\0}\0\0\0", 12)),
            "The body is UTF-32; save it as UTF-8.");
  EXPECT_EQ(error_of("POST", kTopicsPath, "\x1f\x8b\x08"),
            "The body is compressed with gzip; send it uncompressed.");
  EXPECT_EQ(
      error_of("POST", kTopicsPath, "{\"topic_name\": \"M\xfcller\"}"),
      "The body is not valid JSON at line 1, column 18: syntax error while parsing value - invalid string: "
      "ill-formed UTF-8 byte.");
}

TEST_F(RequestBodies, EmptyBodiesAreRejected) {
  for (const char* body : {"", " \r\n", "\xef\xbb\xbf"}) {
    expect_error(ask("POST", kTopicsPath, body, {"Content-Type: application/json"}), 422, 422,
                 "Payload error. Request body is empty. Data is required.");
  }
}

TEST_F(RequestBodies, WrongContentTypeIsNamed) {
  expect_error(
      ask("POST", kTopicsPath, "{}", {"Content-Type: application/x-www-form-urlencoded"}), 415, 415,
      "The content type must be application/json, but is 'application/x-www-form-urlencoded'. curl sends it "
      "with -H 'Content-Type: application/json'.");
  expect_error(
      ask("POST", kTopicsPath, "{}", {"Content-Type:"}), 415, 415,
      "The content type must be application/json, but is missing. curl sends it with -H 'Content-Type: "
      "application/json'.");
}

TEST_F(RequestBodies, PlainTextInsteadOfAKeyIsExplained) {
  EXPECT_EQ(error_of("POST", kRecordsPath, R"({"key": "abc"})"),
            R"(Bad Request: 'key' must be an object, such as {"type": "STRING", "data": "text"}.)");
  EXPECT_EQ(error_of("POST", kRecordsPath, R"([{"value": {"data": 1}}])"),
            "Bad Request: A JSON object is expected.");
  expect_nothing_changed();
}

TEST_F(RequestBodies, SeveralAclsAreCreatedOrNone) {
  constexpr std::string_view kBatch = "/v3/clusters/cluster-1/acls:batch";
  const auto acl = [](std::string_view name, std::string_view operation) {
    return Json{{"resource_type", "topic"}, {"resource_name", name}, {"pattern_type", "literal"},
                {"principal", "User:bob"},  {"host", "*"},           {"operation", operation},
                {"permission", "allow"}};
  };
  const Reply created = ask("POST", kBatch, Json{{"data", {acl("a", "READ"), acl("b", "write")}}}.dump());
  EXPECT_EQ(created.status, 201) << created.body;
  EXPECT_EQ(created.json()["kind"], "KafkaAclList");
  EXPECT_EQ(created.json()["data"][1]["operation"], "WRITE");
  EXPECT_EQ(get(in_cluster("/acls")).json()["data"].size(), 2u);

  Json bad = acl("c", "READ");
  bad["host"] = "10.0.0.0/8";  // which the level of a new cluster does not allow
  EXPECT_EQ(ask("POST", kBatch, Json{{"data", {acl("c", "READ"), bad}}}.dump()).status, 400);
  EXPECT_EQ(get(in_cluster("/acls")).json()["data"].size(), 2u);
  bad.erase("host");
  EXPECT_EQ(error_of("POST", kBatch, Json{{"data", {acl("c", "READ"), bad}}}.dump()),
            "'data[1]': 'host' is missing.");
  EXPECT_EQ(error_of("POST", kBatch, "{}"), "'data' is missing.");
  expect_error(ask("POST", kBatch, Json{{"data", {acl("c", "READ"), acl("d", "ANY")}}}.dump()), 400, 40002,
               "Invalid operation ANY");
  bad = acl("c", "READ");
  bad["cluster_id"] = "cluster-2";
  EXPECT_EQ(error_of("POST", kBatch, Json{{"data", Json::array({bad})}}.dump()),
            "'data[0]': 'cluster_id' must be cluster-1, as in the URL.");
  EXPECT_EQ(get(in_cluster("/acls")).json()["data"].size(), 2u);
}

TEST_F(RequestBodies, RootLinksToThePartsOfTheApi) {
  const Reply json = get("/");
  EXPECT_EQ(json.status, 200);
  EXPECT_EQ(json.headers.at("content-type"), "application/json");
  const Json links = json.json();
  for (const auto& [name, path] : {std::pair{"openapi", "/openapi.json"},
                                   {"metrics", "/metrics"},
                                   {"readiness", "/readyz"},
                                   {"console", "/console/"},
                                   {"clusters", "/v3/clusters"}}) {
    EXPECT_EQ(links[name]["related"], url(path));
    EXPECT_EQ(get(path).status, 200);
  }
  const Reply page = ask("GET", "/", "", {"Accept: text/html,application/xhtml+xml;q=0.9,*/*;q=0.8"});
  EXPECT_EQ(page.status, 302);
  EXPECT_EQ(page.headers.at("location"), "console/");
}

}  // namespace
}  // namespace barnabas::services
