#include "proxy/rewrite/old_versions.h"

#include <gtest/gtest.h>

#include <future>

#include "protocol/error_code.h"
#include "protocol/header.h"
#include "protocol/messages/fetch_request.h"
#include "protocol/messages/fetch_response.h"
#include "protocol/messages/list_offsets_request.h"
#include "protocol/messages/list_offsets_response.h"
#include "protocol/messages/produce_request.h"
#include "protocol/messages/produce_response.h"
#include "protocol/messages/request_header.h"
#include "protocol/messages/response_header.h"
#include "protocol/wire/reader.h"
#include "protocol/wire/writer.h"
#include "proxy/rewrite/old_conversion.h"
#include "records/batch.h"
#include "records/legacy/message.h"
#include "records/legacy/wrapper.h"

namespace barnabas::proxy {
namespace {

using protocol::ErrorCode;

template <class Request>
Buffer request_of(const Request& request, std::int16_t version) {
  const protocol::ApiInfo& api = *protocol::find_api(static_cast<std::int16_t>(Request::kApiKey));
  protocol::Writer writer;
  writer.int32(0);
  protocol::RequestHeader header;
  header.request_api_key = static_cast<std::int16_t>(api.key);
  header.request_api_version = version;
  header.correlation_id = 5;
  header.encode(writer, protocol::request_header_version(api, version));
  request.encode(writer, version);
  EXPECT_FALSE(writer.failed()) << writer.error();
  return writer.finish().to_buffer();
}

template <class Request>
Request decoded_request(const ConvertedRequest& converted) {
  const protocol::ApiInfo& api = *protocol::find_api(static_cast<std::int16_t>(Request::kApiKey));
  EXPECT_EQ(converted.version, api.kafka_min_version);
  EXPECT_EQ(load_be<std::int32_t>(converted.frame.data()),
            static_cast<std::int32_t>(converted.frame.size() - 4));
  protocol::Reader reader(SharedBytes::own(Buffer(converted.frame.begin() + 4, converted.frame.end())));
  protocol::RequestHeader header;
  Request request;
  EXPECT_TRUE(header.decode(reader, protocol::request_header_version(api, converted.version)));
  EXPECT_EQ(header.request_api_version, converted.version);
  EXPECT_EQ(header.correlation_id, 5);
  EXPECT_TRUE(request.decode(reader, converted.version)) << reader.error();
  return request;
}

// Sends `response` of the upstream back to a client of the old version.
template <class Response>
Response answered(const ConvertedRequest& converted, const Response& response, std::int16_t client_version) {
  protocol::Writer writer;
  writer.int32(0);
  protocol::ResponseHeader().encode(writer, 0);
  response.encode(writer, converted.version);
  const auto frame = converted.response->convert(writer.finish().to_buffer());
  EXPECT_TRUE(frame) << frame.error();
  protocol::Reader reader(SharedBytes::own(Buffer(frame->begin() + 8, frame->end())));
  Response decoded;
  EXPECT_TRUE(decoded.decode(reader, client_version)) << reader.error();
  return decoded;
}

Buffer message_set(std::string_view value) {
  Buffer set;
  records::Message message;
  message.magic = 1;
  message.timestamp = 1000;
  message.value = as_bytes(value);
  records::append_message(set, message);
  return set;
}

TEST(OldVersions, ProducedMessagesBecomeBatches) {
  protocol::ProduceRequest request;
  request.acks = 1;
  auto& topic = request.topic_data.emplace_back();
  topic.name = "orders";
  topic.partition_data.resize(3);
  topic.partition_data[0].records = Payload::own(message_set("hello"));
  topic.partition_data[1].index = 1;
  topic.partition_data[1].records = Payload::own(Buffer());
  topic.partition_data[2].index = 2;
  Buffer damaged = message_set("hello");
  damaged.back() ^= 1;
  topic.partition_data[2].records = Payload::own(std::move(damaged));
  for (std::int16_t version = 0; version <= 2; ++version) {
    ASSERT_TRUE(is_old(0, version));
    const auto converted = convert_request(request_of(request, version));
    ASSERT_TRUE(converted) << converted.error();
    const auto upstream = decoded_request<protocol::ProduceRequest>(*converted);
    ASSERT_EQ(upstream.topic_data.at(0).partition_data.size(), 1u);
    EXPECT_EQ(records::BatchView(upstream.topic_data[0].partition_data[0].records->contiguous()).magic(), 2);

    protocol::ProduceResponse response;
    response.responses.emplace_back().name = "orders";
    response.responses[0].partition_responses.emplace_back().base_offset = 77;
    const auto client = answered(*converted, response, version);
    const auto& partitions = client.responses.at(0).partition_responses;
    ASSERT_EQ(partitions.size(), 3u);
    EXPECT_EQ(partitions[0].base_offset, 77);
    EXPECT_EQ(partitions[1].error_code, 0);
    EXPECT_EQ(partitions[1].base_offset, -1);
    EXPECT_EQ(partitions[2].error_code, protocol::wire(ErrorCode::kCorruptMessage));
  }
  EXPECT_FALSE(is_old(0, 3));
}

TEST(OldVersions, FetchedBatchesBecomeMessages) {
  // A batch, as the conversion of a produce request makes it.
  protocol::ProduceRequest produce;
  produce.topic_data.emplace_back().partition_data.emplace_back().records =
      Payload::own(message_set("hello"));
  const auto batch = decoded_request<protocol::ProduceRequest>(*convert_request(request_of(produce, 2)))
                         .topic_data.at(0)
                         .partition_data.at(0)
                         .records;
  protocol::FetchRequest request;
  request.topics.emplace_back().topic = "orders";
  request.topics[0].partitions.resize(1);
  for (std::int16_t version = 0; version <= 3; ++version) {
    const auto converted = convert_request(request_of(request, version));
    ASSERT_TRUE(converted) << converted.error();
    EXPECT_EQ(decoded_request<protocol::FetchRequest>(*converted).topics.at(0).topic, "orders");
    protocol::FetchResponse response;
    response.responses.emplace_back().topic = "orders";
    response.responses[0].partitions.emplace_back().records = batch;
    const auto client = answered(*converted, response, version);
    const ByteView records = client.responses.at(0).partitions.at(0).records->contiguous();
    const auto message = records::parse_message(records);
    ASSERT_TRUE(message);
    EXPECT_EQ(message->magic, version < 2 ? 0 : 1);
    EXPECT_EQ(as_text(*message->value), "hello");
  }
}

TEST(OldVersions, ListOffsetsReturnsAList) {
  protocol::ListOffsetsRequest request;
  request.topics.emplace_back().partitions.emplace_back().max_num_offsets = 10;
  const auto converted = convert_request(request_of(request, 0));
  ASSERT_TRUE(converted) << converted.error();
  protocol::ListOffsetsResponse response;
  response.topics.emplace_back().partitions.resize(2);
  response.topics[0].partitions[0].offset = 12;
  const auto client = answered(*converted, response, 0);
  EXPECT_EQ(client.topics.at(0).partitions[0].old_style_offsets, std::vector<std::int64_t>{12});
  EXPECT_EQ(client.topics[0].partitions[1].old_style_offsets, std::vector<std::int64_t>());
}

TEST(OldVersions, ReportsMalformedRequests) {
  Buffer frame = request_of(protocol::FetchRequest(), 1);
  frame.resize(frame.size() - 2);
  const auto converted = convert_request(frame);
  ASSERT_FALSE(converted);
  EXPECT_TRUE(converted.error().starts_with("malformed FetchRequest, version 1: ")) << converted.error();
}

TEST(OldVersions, PartitionsThatUnpackToManyBytesAreConvertedOnAnotherThread) {
  const auto gzip = records::Codec::kGzip;
  const Buffer packed =
      records::compress_messages(gzip, 1, message_set(std::string(kQuickConversionBytes / 2, 'x')));
  Buffer set;
  records::append_message(
      set, {0, 1, records::message_attributes(1, gzip, records::TimestampType::kCreateTime), 1000,
            std::nullopt, ByteView(packed)});
  protocol::ProduceRequest request;
  auto& partitions = request.topic_data.emplace_back().partition_data;
  partitions.emplace_back().records = Payload::own(Buffer(set));
  EXPECT_TRUE(conversion_fits(request_of(request, 2), Allowance::full(kQuickConversionBytes)));
  partitions.emplace_back().records = Payload::own(Buffer(set));
  const Buffer frame = request_of(request, 2);

  std::promise<std::thread::id> resumed;
  RecordWork work(kQuickConversionBytes);
  OldConversion<ConvertedRequest> conversion;
  ASSERT_FALSE(conversion.begin(
      &work, frame, [&] { resumed.set_value(std::this_thread::get_id()); }, conversion_fits,
      convert_request));
  EXPECT_NE(resumed.get_future().get(), std::this_thread::get_id());
  EXPECT_EQ(conversion.take().value().value().frame, convert_request(frame).value().frame);
  EXPECT_FALSE(conversion.has_begun());
}

}  // namespace
}  // namespace barnabas::proxy
