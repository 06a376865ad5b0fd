// Producing and reading records, health, metrics and the OpenAPI document.
#include <set>

#include "common/encoding/base64.h"
#include "node/tests/api_test.h"
#include "services/admin/openapi.h"
#include "services/admin/time_text.h"

namespace barnabas::services {
namespace {

struct Records : ApiTest {
  // Five records in partition 1 of "orders", a millisecond apart.
  void write_five() {
    for (int number = 0; number < 5; ++number)
      write("orders", Json{{"partition_id", 1},
                           {"timestamp", format_time(1'700'000'000'000 + number)},
                           {"key", {{"type", "STRING"}, {"data", concat("k", number)}}},
                           {"value", {{"data", {{"n", number}}}}},
                           {"headers", {{{"name", "h"}, {"value", "dg=="}}}}}
                          .dump());
  }
  Json stored(std::string_view query = "") {
    return get(concat("/barnabas/v1/topics/orders/records?", query)).json()["data"];
  }
};

constexpr std::string_view kRecords = "/v3/clusters/cluster-1/topics/orders/records";
constexpr std::string_view kRead = "/barnabas/v1/topics/orders/records";

TEST_F(Records, ProduceOneRecordWithEveryField) {
  const auto reply =
      ask("POST", kRecords,
          R"({"partition_id": 1, "headers": [{"name": "h", "value": "dmFsdWU="}, {"name": "none"}],
                             "key": {"type": "BINARY", "data": "a2V5"},
                             "value": {"type": "JSON", "data": {"a": [1, "x"]}},
                             "timestamp": "2021-02-05T19:14:42Z"})");
  EXPECT_EQ(reply.status, 200) << reply.body;
  EXPECT_EQ(reply.json(), (Json{{"error_code", 200},
                                {"cluster_id", "cluster-1"},
                                {"topic_name", "orders"},
                                {"partition_id", 1},
                                {"offset", 0},
                                {"timestamp", "2021-02-05T19:14:42.000Z"},
                                {"key", {{"size", 3}, {"type", "BINARY"}}},
                                {"value", {{"size", 13}, {"type", "JSON"}}}}));
  const Json record = stored().at(0);
  EXPECT_EQ(record["partition_id"], 1);
  EXPECT_EQ(record["key"], "key");
  EXPECT_EQ(record["value"], R"({"a":[1,"x"]})");
  EXPECT_EQ(record["headers"][0]["value"], "value");
  EXPECT_TRUE(record["headers"][1]["value"].is_null());
  EXPECT_EQ(record["timestamp"], "2021-02-05T19:14:42.000Z");
}

TEST_F(Records, StreamIsAnsweredInOrder) {
  std::string body;
  for (int number = 0; number < 50; ++number)
    body +=
        R"({"partition_id": 0, "value": {"type": "STRING", "data": ")" + std::to_string(number) + "\"}}\n";
  body += R"({"value": {"type": "BINARY", "data": "1"}} {"partition_id": 0})";
  const auto reply = ask("POST", kRecords, body);
  EXPECT_EQ(reply.status, 200);
  const auto reports = parse_json_stream(reply.body);
  ASSERT_TRUE(reports && reports->size() == 52);
  const Json records = stored();
  for (int number = 0; number < 50; ++number) {
    EXPECT_EQ((*reports)[static_cast<std::size_t>(number)]["offset"], number);
    EXPECT_EQ(records[static_cast<std::size_t>(number)]["value"], std::to_string(number));
  }
  EXPECT_EQ((*reports)[50],
            (Json{{"error_code", 400}, {"message", "Bad Request: value: data=1 is not a base64 string."}}));
  EXPECT_EQ((*reports)[51]["offset"], 50);
  EXPECT_EQ(records[50]["value"], nullptr);
  EXPECT_FALSE((*reports)[51].contains("value"));
}

TEST_F(Records, ProduceRejectsInvalidInput) {
  const auto post = [&](std::string_view body) { return ask("POST", kRecords, body); };
  const auto message = [&](std::string_view body) { return post(body).json()["message"].get<std::string>(); };
  EXPECT_EQ(post(R"({"value": {"type": "XML", "data": 1}})").status, 400);
  EXPECT_EQ(message(R"({"value": {"type": "XML", "data": 1}})"),
            "Bad Request: value: The type XML is not BINARY, JSON, STRING, AVRO, PROTOBUF or JSONSCHEMA.");
  EXPECT_EQ(message(R"({"partition_id": -1})"),
            "Bad Request: 'partition_id' must be an integer from 0 to 2147483647.");
  EXPECT_EQ(message(R"({"timestamp": "yesterday"})"),
            "Bad Request: timestamp: 'yesterday' is not an ISO 8601 time.");
  EXPECT_EQ(message(R"({"headers": [{"name": "h", "value": "?"}]})"),
            "Bad Request: headers: '?' is not a base64 string.");
  EXPECT_EQ(message(R"({"value": {}} {"value":)"),
            "The body is not valid JSON at line 1, column 24: syntax error while parsing value - "
            "unexpected end of input; expected '[', '{', or a literal.");
  EXPECT_TRUE(stored().empty());
  EXPECT_EQ(ask("POST", kRecords, "  ").status, 422);
  const auto absent =
      ask("POST", "/v3/clusters/cluster-1/topics/absent/records", R"({"value": {"data": 1}})");
  EXPECT_EQ(absent.status, 404);
  EXPECT_EQ(absent.json()["error_code"], 40403);
}

TEST_F(Records, BatchSeparatesSuccessesFromFailures) {
  const auto reply = ask("POST", std::string(kRecords) + ":batch",
                         R"({"entries": [{"id": "1", "value": {"type": "STRING", "data": "a"}},
                                         {"id": "2", "value": {"type": "BINARY", "data": "!"}}]})");
  EXPECT_EQ(reply.status, 207) << reply.body;
  const Json json = reply.json();
  ASSERT_EQ(json["successes"].size(), 1u);
  EXPECT_EQ(json["successes"][0]["id"], "1");
  EXPECT_EQ(json["successes"][0]["offset"], 0);
  EXPECT_EQ(json["failures"],
            Json::array({Json{{"id", "2"},
                              {"error_code", 400},
                              {"message", "Bad Request: value: data=! is not a base64 string."}}}));
  expect_error(ask("POST", std::string(kRecords) + ":batch", R"({"entries": []})"), 422, 42208,
               "Payload error. Empty batch.");
  EXPECT_EQ(ask("POST", std::string(kRecords) + ":batch", R"({"entries": [{}]})").status, 422);
}

TEST_F(Records, ReadReturnsRecordsAndNextLink) {
  write_five();
  const Json page = get(concat(kRead, "?partition=1&offset=0&limit=2&value=json&key=base64")).json();
  EXPECT_EQ(page["kind"], "BarnabasRecordList");
  EXPECT_EQ(page["metadata"]["next"],
            url(concat(kRead, "?offset=2&partition=1&limit=2&value=json&key=base64")));
  EXPECT_EQ(page["latest_offset"], 5);
  EXPECT_EQ(page["next_offset"], 2);
  ASSERT_EQ(page["data"].size(), 2u);
  EXPECT_EQ(
      page["data"][1],
      (Json{{"partition_id", 1},
            {"offset", 1},
            {"timestamp", "2023-11-14T22:13:20.001Z"},
            {"timestamp_type", "CREATE_TIME"},
            {"key", "azE="},
            {"key_format", "base64"},
            {"value", {{"n", 1}}},
            {"value_format", "json"},
            {"headers", Json::array({Json{{"name", "h"}, {"value", "v"}, {"value_format", "text"}}})}}));
  EXPECT_TRUE(get(kRead).json()["metadata"]["next"].is_null()) << "all five fit";
}

TEST_F(Records, NextLinkContinuesInEveryPartition) {
  write_five();
  write_text("orders", 0, "newest");
  const Json page = get(concat(kRead, "?tail=4&limit=2&key=base64")).json();
  for (const char* name : {"partition_id", "earliest_offset", "latest_offset", "next_offset"})
    EXPECT_TRUE(page[name].is_null()) << name;
  ASSERT_EQ(page["partitions"].size(), 2u);
  EXPECT_EQ(page["partitions"][1],
            (Json{{"partition_id", 1}, {"earliest_offset", 0}, {"latest_offset", 5}, {"next_offset", 4}}));
  const std::string next = concat(kRead, "?offsets=0,4&limit=2&key=base64");
  EXPECT_EQ(page["metadata"]["next"], url(next));
  EXPECT_EQ(get(next).json()["data"][1]["value"], "newest");
}

TEST_F(Records, OffsetNeedsPartitionIfThereAreSeveral) {
  const std::string from_three = concat(kRead, "?offset=3&limit=2");
  expect_error(get(from_three), 400, 400, "The topic has 2 partitions: 'offset' also needs 'partition'.");
  EXPECT_EQ(get("/barnabas/v1/topics/absent/records?offset=3").status, 404);
  make_topic("single");
  for (int count = 0; count < 6; ++count) write_text("single", 0, "a");
  const Json page = get("/barnabas/v1/topics/single/records?offset=3&limit=2").json();
  EXPECT_EQ(page["partition_id"], 0);
  EXPECT_EQ(page["metadata"]["next"], url("/barnabas/v1/topics/single/records?offset=5&partition=0&limit=2"));
}

TEST_F(Records, ReadStartsByTimeOrTail) {
  write_five();
  for (const char* query : {"time=2023-11-14T23:13:20.003%2B01:00", "time=1700000000003", "tail=2"})
    EXPECT_EQ(stored(query).at(0)["key"], "k3") << query;
}

TEST_F(Records, BinaryContentIsShownAsBase64) {
  ASSERT_TRUE(requester().call(
      client::alter_configs({ConfigType::kTopic, "orders"}, {{"message.timestamp.type", "LogAppendTime"}})));
  write("orders", R"({"partition_id": 0, "value": {"type": "BINARY", "data": "//4="}})");
  write("orders", R"({"partition_id": 0, "key": {"type": "STRING", "data": ""},
                      "value": {"type": "STRING", "data": "no json"}})");
  const Json data = get(concat(kRead, "?value=json")).json()["data"];
  EXPECT_TRUE(data[0]["key"].is_null());
  EXPECT_TRUE(data[0]["key_format"].is_null());
  EXPECT_EQ(data[0]["value"], "//4=");
  EXPECT_EQ(data[0]["value_format"], "base64");
  EXPECT_EQ(data[0]["timestamp_type"], "LOG_APPEND_TIME");
  EXPECT_EQ(data[1]["key"], "");
  EXPECT_EQ(data[1]["value"], "no json");
  EXPECT_EQ(data[1]["value_format"], "text");
}

TEST_F(Records, ReadRejectsInvalidParameters) {
  expect_error(get(concat(kRead, "?offset=x")), 400, 400,
               "'offset' must be an integer from 0 to 9223372036854775807.");
  expect_error(get(concat(kRead, "?limit=0")), 400, 400, "'limit' must be an integer from 1 to 10000.");
  expect_error(get(concat(kRead, "?offset=1&tail=1")), 400, 400,
               "Only one of 'offset', 'offsets', 'time' and 'tail' may be given.");
  expect_error(get(concat(kRead, "?offsets=1,x")), 400, 400,
               "'offsets' must be offsets separated by commas.");
  expect_error(get(concat(kRead, "?offsets=1,2&partition=1")), 400, 400,
               "'offsets' applies to all partitions and cannot be combined with 'partition'.");
  expect_error(get(concat(kRead, "?time=soon")), 400, 400,
               "'time' must be an ISO 8601 time or milliseconds since 1970.");
  expect_error(get(concat(kRead, "?key=xml")), 400, 400,
               "'key' must be text, json or base64; or auto, schema, plain, long, integer, double, uuid or "
               "msgpack, with or without _text.");
  expect_error(get("/barnabas/v1/topics/absent/records"), 404, 40403,
               "This server does not host this topic-partition.");
}

TEST_F(Records, HealthAndMetrics) {
  EXPECT_EQ(get("/livez").status, 200);
  const auto ready = get("/readyz?topic=orders&topic=payments");
  EXPECT_EQ(ready.status, 200);
  EXPECT_EQ(ready.json(), (Json{{"ready", true}, {"reason", ""}}));
  const auto waiting = get("/readyz?topic=absent");
  EXPECT_EQ(waiting.status, 503);
  EXPECT_EQ(waiting.json()["reason"], "Topic absent does not exist.");
  const auto metrics = get("/metrics");
  EXPECT_EQ(metrics.headers.at("content-type"), "text/plain; version=0.0.4; charset=utf-8");
  EXPECT_TRUE(metrics.body.contains("# TYPE "));
}

void collect_references(const Json& json, std::set<std::string>& references) {
  if (json.is_object() && json.contains("$ref")) references.insert(json["$ref"].get<std::string>());
  if (json.is_structured())
    for (const Json& inner : json) collect_references(inner, references);
}

TEST_F(Records, OpenApiHasEveryRouteAndReferencedSchema) {
  const Json document = get("/openapi.json").json();
  EXPECT_EQ(document["openapi"], "3.0.3");
  std::set<std::string> ids;
  for (const Row& row : all_rows()) {
    const Route route = route_of(row);
    std::string method(route.method);
    for (char& letter : method) letter = static_cast<char>(std::tolower(letter));
    const Json& path = document["paths"][std::string(route.path)];
    ASSERT_TRUE(path.contains(method)) << route.path;
    const Json& operation = path[method];
    EXPECT_TRUE(ids.insert(operation["operationId"].get<std::string>()).second) << "operation ids are unique";
    EXPECT_TRUE(operation["responses"].contains(std::to_string(route.success_status)));
    const auto in_path = std::count(route.path.begin(), route.path.end(), '{');
    const std::size_t parameters = operation.contains("parameters") ? operation["parameters"].size() : 0;
    EXPECT_EQ(parameters, static_cast<std::size_t>(in_path) + route.query.size()) << route.path;
  }
  std::set<std::string> references;
  collect_references(document, references);
  EXPECT_GT(references.size(), 40u);
  constexpr std::string_view kPrefix = "#/components/schemas/";
  for (const std::string& reference : references) {
    ASSERT_TRUE(reference.starts_with(kPrefix));
    EXPECT_TRUE(document["components"]["schemas"].contains(reference.substr(kPrefix.size()))) << reference;
  }
  for (const SchemaRow& row : openapi_schemas())
    EXPECT_TRUE(references.contains(concat(kPrefix, row.name))) << row.name << " is not used";
}

}  // namespace
}  // namespace barnabas::services
