#include "dispatch/fields/message.h"

#include <gtest/gtest.h>

#include "protocol/api_list.h"
#include "protocol/messages/add_raft_voter_request.h"
#include "protocol/messages/offset_fetch_request.h"

namespace barnabas::dispatch {
namespace {

using protocol::ApiKey;

template <class Request>
Request encoded_and_decoded(const Message& message) {
  protocol::Writer writer;
  message.encode(writer);
  protocol::Reader reader(SharedBytes::own(writer.finish().to_buffer()));
  Request request;
  EXPECT_TRUE(request.decode(reader, message.version)) << reader.error();
  return request;
}

TEST(MessageFields, NestedFieldsAreChangedByName) {
  const auto message = Message::make_request(ApiKey::kOffsetFetch, 8);
  const Field group = (*message)["groups"].add();
  group["group_id"].set("billing");
  group["topics"].add()["name"].set("orders");
  EXPECT_EQ(group["group_id"].entity(), protocol::Entity::kGroup);
  const auto request = encoded_and_decoded<protocol::OffsetFetchRequest>(*message);
  EXPECT_EQ(request.groups.at(0).group_id, "billing");
  EXPECT_EQ(request.groups.at(0).topics.value().at(0).name, "orders");
}

TEST(MessageFields, NamesAndErrorsExistOnlyInTheirVersions) {
  EXPECT_TRUE((*Message::make_request(ApiKey::kOffsetFetch, 7))["group_id"]);
  EXPECT_FALSE((*Message::make_request(ApiKey::kOffsetFetch, 8))["group_id"]);
  EXPECT_FALSE((*Message::make_response(ApiKey::kFetch, 6))["error_code"]);
  EXPECT_TRUE((*Message::make_response(ApiKey::kFetch, 7))["error_code"]);
}

TEST(MessageFields, OtherFieldsHaveTheirDefaultInOtherVersions) {
  EXPECT_EQ((*Message::make_request(ApiKey::kMetadata, 3))["allow_auto_topic_creation"].number(), 1);
}

TEST(MessageFields, APortAbove32767StaysPositive) {
  const auto message = Message::make_request(ApiKey::kAddRaftVoter, 0);
  const Field port = (*message)["listeners"].add()["port"];
  port.set(50'000);
  EXPECT_EQ(port.number(), 50'000);
  EXPECT_EQ(encoded_and_decoded<protocol::AddRaftVoterRequest>(*message).listeners.at(0).port, 50'000);
}

TEST(MessageFields, ExactlyTheApisOfBrokersHaveTables) {
  for (const protocol::ApiInfo& api : protocol::kApis) {
    EXPECT_EQ(Message::make_response(api.key, api.max_version) != nullptr, api.on_broker) << api.name;
    EXPECT_EQ(Message::make_request(api.key, static_cast<std::int16_t>(api.max_version + 1)), nullptr);
  }
}

}  // namespace
}  // namespace barnabas::dispatch
