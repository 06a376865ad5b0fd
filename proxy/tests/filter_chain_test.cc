#include "proxy/filters/filter_chain.h"

#include <gtest/gtest.h>

#include <set>

#include "common/logging.h"
#include "protocol/header.h"
#include "protocol/messages/describe_cluster_request.h"
#include "protocol/testing/any_message.h"
#include "proxy/filters/name_pattern.h"
#include "proxy/message_frame.h"
#include "proxy/rewrite/old_versions.h"
#include "proxy/rewrite/versions.h"

namespace barnabas::proxy {
namespace {

using protocol::ApiKey;
using protocol::ErrorCode;
using std::chrono::milliseconds;
using MessagePtr = std::unique_ptr<Message>;

class FilterChainTest : public ::testing::Test {
 protected:
  FilterChainTest() {
    set_log_sink([this](std::string_view line) { lines.emplace_back(line); });
  }
  ~FilterChainTest() override { set_log_sink({}); }

  void start(FilterSettings settings) { chain.emplace("test", std::move(settings), faults, traces, clock); }
  std::shared_ptr<Client> connect(std::string principal = "User:alice") {
    return std::make_shared<Client>(
        Client{"::1", std::move(principal), true, connections.add({.id = ++ids})});
  }

  static Buffer frame_of(const Message& message) {
    const protocol::ApiInfo& api = *protocol::find_api(static_cast<std::int16_t>(message.api));
    protocol::Writer writer;
    writer.int32(0);
    protocol::RequestHeader header;
    header.request_api_key = static_cast<std::int16_t>(message.api);
    header.request_api_version = message.version;
    if (message.is_request) header.encode(writer, protocol::request_header_version(api, message.version));
    if (!message.is_request)
      protocol::ResponseHeader().encode(writer, protocol::response_header_version(api, message.version));
    message.encode(writer);
    EXPECT_FALSE(writer.failed()) << writer.error();
    return writer.finish().to_buffer();
  }
  static MessagePtr decode(MessagePtr message, Buffer frame) {
    const protocol::ApiInfo& api = *protocol::find_api(static_cast<std::int16_t>(message->api));
    protocol::Reader reader(SharedBytes::own(std::move(frame)));
    reader.int32();
    if (message->is_request) {
      protocol::RequestHeader().decode(reader, protocol::request_header_version(api, message->version));
    } else {
      protocol::ResponseHeader().decode(reader, protocol::response_header_version(api, message->version));
    }
    EXPECT_TRUE(message->decode(reader)) << reader.error();
    return message;
  }
  Filtered send(const Message& request) {
    const Buffer frame = frame_of(request);
    context = chain->begin(client, static_cast<std::int16_t>(request.api), request.version, frame.size());
    Filtered filtered = chain->pass_request(*context, frame, {});
    if (filtered.kind == Filtered::Kind::kPasses && filtered.frame.empty()) filtered.frame = frame;
    return filtered;
  }
  MessagePtr respond(const Message& response) {
    Buffer frame = frame_of(response);
    if (chain->wants_response(*context, frame.size())) {
      Filtered filtered = chain->pass_response(*context, frame, {});
      EXPECT_EQ(filtered.kind, Filtered::Kind::kPasses) << context->closes;
      if (!filtered.frame.empty()) frame = std::move(filtered.frame);
    }
    return decode(Message::make_response(response.api, response.version), std::move(frame));
  }

  // Calls `test` with a random request of each version that the proxy forwards.
  void for_each_request(FunctionRef<void(Message&)> test) {
    for (const protocol::ApiInfo& api : protocol::kApis) {
      for (std::int16_t version = api.kafka_min_version; version <= api.kafka_max_version; ++version) {
        if (!api.on_broker ||
            !is_forwarded(static_cast<std::int16_t>(api.key), version, NewerRequests::kStrict))
          continue;
        SCOPED_TRACE(concat(api.name, " ", version));
        const auto any = protocol::testing::find_message(concat(api.name, "Request"))->make();
        protocol::testing::Filler filler(*random, protocol::testing::Shape::kFull);
        any->fill(filler, version);
        protocol::Writer writer;
        any->encode(writer, version);
        protocol::Reader reader(SharedBytes::own(writer.finish().to_buffer()));
        const MessagePtr request = Message::make_request(api.key, version);
        ASSERT_TRUE(request->decode(reader));
        (*request)["acks"].set(1);
        // convert_request() removes these before the filters run.
        (*request)["ranges_to_compare"].keep_if([](const auto&) { return false; });
        test(*request);
      }
    }
  }
  static std::vector<std::string> names_in(Message& message) {
    std::vector<std::string> names;
    visit_names(message, [&names](const Name& name) {
      if (name.text != nullptr && name.entity != protocol::Entity::kNone) names.push_back(*name.text);
      return Fate::kStays;
    });
    return names;
  }
  static std::vector<std::int64_t> errors_in(Message& response) {
    std::vector<std::int64_t> codes;
    for_each_error(response.root(), [&codes](const Field& code) {
      if (code.number() != 0) codes.push_back(code.number());
    });
    return codes;
  }
  static MessagePtr list_offsets(std::initializer_list<std::string_view> topics) {
    MessagePtr request = Message::make_request(ApiKey::kListOffsets, 7);
    for (const std::string_view name : topics) {
      const Field topic = (*request)["topics"].add();
      topic["name"].set(name);
      topic["partitions"].add()["partition_index"].set(3);
    }
    return request;
  }
  // Returns for how long a request of this size is held back.
  milliseconds hold_of(const std::shared_ptr<Client>& from, ApiKey api, std::size_t bytes) {
    context = chain->begin(from, static_cast<std::int16_t>(api), 12, bytes);
    return std::max(context->delay, context->throttle);
  }

  const std::unique_ptr<Random> random = seeded_random(1);
  std::vector<std::string> lines;
  ManualClock clock;
  dispatch::Faults faults;
  const std::atomic<bool> traces = false;
  LiveConnections connections;
  std::uint64_t ids = 0;
  std::optional<FilterChain> chain;
  std::shared_ptr<Client> client = connect();
  std::shared_ptr<FilterContext> context;
};

TEST_F(FilterChainTest, AfterASwitchAMissingGroupEndsNoMember) {
  chain.emplace("test", FilterSettings(), faults, traces, clock, OwnClient(), nullptr,
                SwitchState{std::make_shared<WriteGate>(), std::make_shared<Translation>()});
  for (const auto& [api, version] : {std::pair<ApiKey, std::int16_t>{ApiKey::kStreamsGroupHeartbeat, 0},
                                     {ApiKey::kConsumerGroupHeartbeat, 1},
                                     {ApiKey::kShareGroupHeartbeat, 1}}) {
    for (const std::int64_t epoch : {-2, -1, 0, 5}) {
      const MessagePtr request = Message::make_request(api, version),
                       response = Message::make_response(api, version);
      (*request)["member_epoch"].set(epoch);
      send(*request);
      (*response)["error_code"].set(protocol::wire(ErrorCode::kGroupIdNotFound));
      EXPECT_EQ(errors_in(*respond(*response)).at(0),
                protocol::wire(epoch == 0 ? ErrorCode::kGroupIdNotFound : ErrorCode::kUnknownMemberId));
    }
  }
  send(*Message::make_request(ApiKey::kStreamsGroupTopologyDescriptionUpdate, 0));
  const MessagePtr refused = Message::make_response(ApiKey::kStreamsGroupTopologyDescriptionUpdate, 0);
  (*refused)["error_code"].set(protocol::wire(ErrorCode::kGroupIdNotFound));
  EXPECT_EQ(errors_in(*respond(*refused)).at(0), protocol::wire(ErrorCode::kUnknownMemberId));
}

TEST_F(FilterChainTest, AWriteIsNotAcknowledgedAfterTheEndOfTheLease) {
  const auto gate = std::make_shared<WriteGate>();
  chain.emplace("test", FilterSettings(), faults, traces, clock, OwnClient(), nullptr, SwitchState{gate});
  send(*Message::make_request(ApiKey::kProduce, 9));
  ASSERT_TRUE(chain->admits(*context));
  gate->lease_until({});
  const Buffer answer = frame_of(*Message::make_response(ApiKey::kProduce, 9));
  ASSERT_TRUE(chain->wants_response(*context, answer.size()));
  EXPECT_EQ(chain->pass_response(*context, answer, {}).kind, Filtered::Kind::kFails);
  for (const ApiKey api : {ApiKey::kProduce, ApiKey::kEndTxn, ApiKey::kFetch, ApiKey::kHeartbeat})
    EXPECT_EQ(chain->admits(*chain->begin(client, static_cast<std::int16_t>(api), 4, 0)),
              api == ApiKey::kHeartbeat);
}

TEST_F(FilterChainTest, AfterASwitchEveryRequestHasTheUpstreamsTopicIds) {
  const Uuid own = Uuid::reserved(7), shown = Uuid::reserved(8);
  const auto translation = std::make_shared<Translation>(Translation{1, {{"orders", own, shown}}});
  chain.emplace("test", FilterSettings(), faults, traces, clock, OwnClient(), nullptr,
                SwitchState{std::make_shared<WriteGate>(), translation});
  int translated = 0;
  for_each_request([&](Message& request) {
    visit_names(request, [&](const Name& name) {
      if (name.id != nullptr) *name.id = shown;
      return Fate::kStays;
    });
    if (request.api == ApiKey::kInitProducerId) request["producer_id"].set(-1);  // an older one is fenced
    Filtered sent = send(request);
    ASSERT_EQ(sent.kind, Filtered::Kind::kPasses) << context->closes;
    visit_names(*decode(Message::make_request(request.api, request.version), std::move(sent.frame)),
                [&](const Name& name) {
                  EXPECT_TRUE(name.id == nullptr || *name.id == own);
                  translated += name.id != nullptr ? 1 : 0;
                  return Fate::kStays;
                });
  });
  EXPECT_GT(translated, 10);
}

TEST_F(FilterChainTest, NoClientCanAskForAComparisonOfReplicas) {
  protocol::DescribeClusterRequest question;
  question.ranges_to_compare.emplace_back().is_lost = true;
  protocol::Writer writer;
  question.encode(writer, 2);
  protocol::Reader reader(SharedBytes::own(writer.finish().to_buffer()));
  const MessagePtr request = Message::make_request(ApiKey::kDescribeCluster, 2);
  ASSERT_TRUE(request->decode(reader));
  EXPECT_EQ(convert_request(frame_of(*request)).value().frame.size(),
            frame_of(*Message::make_request(ApiKey::kDescribeCluster, 2)).size());
}

TEST_F(FilterChainTest, UnknownTaggedFieldsOfDescribeClusterDoNotReachABroker) {
  const MessagePtr request = Message::make_request(ApiKey::kDescribeCluster, 2);
  const Buffer plain = frame_of(*request);
  Buffer tagged = plain;
  tagged.back() = 1;                                   // the number of tagged fields
  const Buffer observe_ms{0x92, 0x4e, 4, 0, 0, 0, 1};  // tag 10002 of earlier releases
  tagged.insert(tagged.end(), observe_ms.begin(), observe_ms.end());
  EXPECT_EQ(convert_request(tagged).value().frame.size(), plain.size());
}

TEST_F(FilterChainTest, IsNotActiveWithoutSettings) {
  start({});
  EXPECT_FALSE(chain->is_active());
  faults.set({*dispatch::parse_fault("drop")});
  EXPECT_TRUE(chain->is_active());
}

TEST_F(FilterChainTest, NoNameReachesTheClusterWithoutThePrefix) {
  start({.prefix = "red."});
  int names = 0;
  for_each_request([&](Message& request) {
    Filtered filtered = send(request);
    ASSERT_NE(filtered.kind, Filtered::Kind::kFails) << context->closes;
    if (filtered.kind == Filtered::Kind::kAnswered || request.api == ApiKey::kDescribeQuorum) return;
    const MessagePtr sent =
        decode(Message::make_request(request.api, request.version), std::move(filtered.frame));
    for (const std::string& name : names_in(*sent)) {
      EXPECT_TRUE(name.empty() || name.starts_with("red.")) << name;
      ++names;
    }
  });
  EXPECT_GT(names, 200);
}

// A client that may do nothing gets an error for whatever it asks, in the form of the API's response.
TEST_F(FilterChainTest, EveryRefusalIsAProperResponse) {
  start({.access = {*parse_access_rule("deny")}});
  const std::set<ApiKey> lists{ApiKey::kListGroups, ApiKey::kListTransactions};
  for_each_request([&](Message& request) {
    if (!needs_permission(request.api) || lists.contains(request.api)) return;
    Filtered filtered = send(request);
    ASSERT_NE(filtered.kind, Filtered::Kind::kFails) << context->closes;
    MessagePtr response = Message::make_response(request.api, request.version);
    if (filtered.kind == Filtered::Kind::kAnswered) {
      response = decode(std::move(response), std::move(filtered.frame));
    } else {
      EXPECT_EQ(request.api, ApiKey::kMetadata) << "only this needs the broker's answer";
      response = respond(*response);
    }
    const bool has_no_error = request.api == ApiKey::kDescribeLogDirs && request.version < 3;  // as in Kafka
    EXPECT_EQ(errors_in(*response).empty(), has_no_error);
  });
}

TEST_F(FilterChainTest, ARefusedItemLeavesTheRequestAndJoinsTheResponse) {
  start({.prefix = "red.", .access = {*parse_access_rule("deny topic=payroll")}});
  const MessagePtr sent = decode(Message::make_request(ApiKey::kListOffsets, 7),
                                 send(*list_offsets({"payroll", "orders"})).frame);
  EXPECT_EQ(names_in(*sent), std::vector<std::string>{"red.orders"});

  const MessagePtr response = Message::make_response(ApiKey::kListOffsets, 7);
  (*response)["topics"].add()["name"].set("red.orders");
  const MessagePtr seen = respond(*response);
  EXPECT_EQ(names_in(*seen), (std::vector<std::string>{"orders", "payroll"}));
  const Field partition = (*seen)["topics"].item(1)["partitions"].item(0);
  EXPECT_EQ(partition["partition_index"].number(), 3);
  EXPECT_EQ(partition["error_code"].number(), protocol::wire(ErrorCode::kTopicAuthorizationFailed));
}

TEST_F(FilterChainTest, TooManyRefusedItemsCloseTheConnection) {
  start({.access = {*parse_access_rule("deny")}});
  const MessagePtr request = Message::make_request(ApiKey::kDescribeProducers, 0);
  const Field partitions = (*request)["topics"].add()["partition_indexes"];
  for (int count = 0; count < 100'000; ++count) partitions.add();
  EXPECT_EQ(send(*request).kind, Filtered::Kind::kFails);
  EXPECT_EQ(context->closes, "more than 100000 items of a request are refused");
}

// Otherwise the client would take the topic to be in its session, and never ask for it again.
TEST_F(FilterChainTest, AFetchWithARefusedTopicGetsNoSession) {
  start({.access = {*parse_access_rule("deny topic=payroll")}});
  const MessagePtr request = Message::make_request(ApiKey::kFetch, 12);
  for (const char* name : {"payroll", "orders"}) (*request)["topics"].add()["topic"].set(name);
  (*request)["session_epoch"].set(0);
  const MessagePtr sent = decode(Message::make_request(ApiKey::kFetch, 12), send(*request).frame);
  EXPECT_EQ((*sent)["session_epoch"].number(), -1);
  (*request)["session_epoch"].set(4);
  const MessagePtr answer = decode(Message::make_response(ApiKey::kFetch, 12), send(*request).frame);
  EXPECT_EQ(errors_in(*answer),
            std::vector<std::int64_t>{protocol::wire(ErrorCode::kFetchSessionIdNotFound)});
}

TEST_F(FilterChainTest, RemovesAnchorsFromTheMiddleOfPatterns) {
  EXPECT_EQ(add_prefix_to_pattern("^orders.*|^pay[^a]\\^", "t."), "t\\.(?:orders.*|pay[^a]\\^)");
  EXPECT_EQ(remove_prefix_from_pattern("t\\.(?:orders.*)", "t."), "orders.*");
  EXPECT_EQ(remove_prefix_from_pattern("other", "t."), "other");
}

TEST_F(FilterChainTest, TheConnectionsOfAPrincipalShareItsBytes) {
  start({.limits = {*parse_limit_rule("per=principal bytes_in=1KiB")}});
  EXPECT_EQ(hold_of(client, ApiKey::kProduce, 3 * 1024), milliseconds(0));
  const MessagePtr response = Message::make_response(ApiKey::kProduce, 12);
  EXPECT_EQ((*respond(*response))["throttle_time_ms"].number(), 2000);
  EXPECT_EQ(hold_of(connect(), ApiKey::kHeartbeat, 100), milliseconds(0));
  EXPECT_EQ(hold_of(connect("User:bob"), ApiKey::kProduce, 1024), milliseconds(0));
  EXPECT_EQ(hold_of(connect(), ApiKey::kProduce, 1024), milliseconds(2000));
  (*response)["throttle_time_ms"].set(5000);
  EXPECT_EQ((*respond(*response))["throttle_time_ms"].number(), 5000) << "the broker's is longer";
  clock.advance_ms(3000);
  EXPECT_EQ(hold_of(client, ApiKey::kProduce, 1), milliseconds(0));
}

TEST_F(FilterChainTest, AnAbandonedRequestCostsNothingAndIsRepeatedAtOnce) {
  start({.limits = {*parse_limit_rule("bytes_in=1000")}});
  hold_of(client, ApiKey::kProduce, 6000);
  EXPECT_EQ(hold_of(connect(), ApiKey::kProduce, 2000), milliseconds(5000));
  context->abandon();
  EXPECT_EQ(hold_of(client, ApiKey::kProduce, 0), milliseconds(5000)) << "this connection is not new";
  EXPECT_EQ(hold_of(connect(), ApiKey::kProduce, 2000), milliseconds(0));
  EXPECT_EQ(hold_of(connect(), ApiKey::kProduce, 2000), milliseconds(7000)) << "only one was abandoned";
  context->abandon();
  EXPECT_EQ(hold_of(connect(), ApiKey::kProduce, 60'000), milliseconds(0));
  EXPECT_EQ(hold_of(client, ApiKey::kProduce, 0), milliseconds(7000)) << "repeats leave the debt bounded";
}

TEST_F(FilterChainTest, TheUsersOfATenantShareItsBytes) {
  start({.tenants = {{"User:r*", "red."}, {"*", "blue."}},
         .limits = {*parse_limit_rule("per=tenant bytes_out=1000")}});
  hold_of(connect("User:r1"), ApiKey::kFetch, 100);
  EXPECT_TRUE(chain->wants_response(*context, 1500));
  EXPECT_EQ(hold_of(connect("User:r2"), ApiKey::kShareFetch, 100), milliseconds(500));
  EXPECT_EQ(hold_of(connect("User:b1"), ApiKey::kFetch, 100), milliseconds(0));
}

TEST_F(FilterChainTest, ALimitThatReportsHoldsNothingBack) {
  start({.limits = {*parse_limit_rule("bytes_in=10 connections=1 report")}});
  for (int count = 0; count < 2; ++count)
    EXPECT_EQ(hold_of(connect(), ApiKey::kProduce, 100), milliseconds(0));
  EXPECT_EQ(context->closes, "");
  const std::string rule = "bytes_in=10 connections=1 report";
  EXPECT_EQ(chain->audit().counts(),
            (Audit::Counts{{{"connection", "reported", rule}, 1}, {{"request", "reported", rule}, 2}}));
}

TEST_F(FilterChainTest, TheAuditLogFoldsRepeatsAndHasALimit) {
  start({.access = {*parse_access_rule("deny")}});
  for (int count = 0; count < 3; ++count) send(*list_offsets({"payroll"}));
  ASSERT_EQ(lines.size(), 1u);
  clock.advance_ms(Audit::kFoldedMs);
  send(*list_offsets({"payroll"}));
  EXPECT_THAT(lines.back(), ::testing::HasSubstr(R"("name":"payroll","rule":"deny","repeats":2})"));
  for (int count = 0; count < Audit::kLinesPerSecond + 4; ++count) send(*list_offsets({concat("t", count)}));
  clock.advance_ms(1000);
  send(*list_offsets({"last"}));
  EXPECT_THAT(lines.back(), ::testing::HasSubstr(R"("left_out":5})"));
}

}  // namespace
}  // namespace barnabas::proxy
