#include "proxy/rewrite/old_versions.h"

#include <utility>

#include "common/strings/text.h"
#include "protocol/messages/create_topics_request.h"
#include "protocol/messages/create_topics_response.h"
#include "protocol/messages/delete_topics_request.h"
#include "protocol/messages/delete_topics_response.h"
#include "protocol/messages/describe_cluster_request.h"
#include "protocol/messages/describe_configs_request.h"
#include "protocol/messages/describe_configs_response.h"
#include "protocol/messages/list_offsets_request.h"
#include "protocol/messages/list_offsets_response.h"
#include "protocol/messages/offset_commit_request.h"
#include "protocol/messages/offset_commit_response.h"
#include "protocol/messages/offset_fetch_request.h"
#include "protocol/messages/offset_fetch_response.h"
#include "protocol/messages/offset_for_leader_epoch_request.h"
#include "protocol/messages/offset_for_leader_epoch_response.h"
#include "proxy/message_frame.h"
#include "proxy/rewrite/old_records.h"

namespace barnabas::proxy {
namespace {

using protocol::ApiInfo;
using protocol::ApiKey;

// Rules for requests that differ only in the fields that their versions have.
struct SameFields {
  explicit SameFields(std::int16_t) {}
  template <class Request>
  void ask(Request&) {}
  template <class Response>
  void answer(Response&) {}
};

struct OldOffsetCommit : SameFields {
  using SameFields::SameFields;
  void ask(protocol::OffsetCommitRequest& request) {
    for (auto& topic : request.topics) {
      for (auto& partition : topic.partitions) partition.commit_timestamp = -1;  // only version 1 has it
    }
  }
};

// Version 0 asks for the start offsets of segments before a time. Newer versions return one offset, which is
// the same for the two times that clients use: the start and the end of the log.
struct OldListOffsets : SameFields {
  using SameFields::SameFields;
  void ask(protocol::ListOffsetsRequest& request) {
    for (auto& topic : request.topics) {
      for (auto& partition : topic.partitions) partition.max_num_offsets = 1;
    }
  }
  void answer(protocol::ListOffsetsResponse& response) {
    for (auto& topic : response.topics) {
      for (auto& partition : topic.partitions) {
        if (partition.offset >= 0) partition.old_style_offsets = {partition.offset};
        partition.offset = -1;
        partition.timestamp = -1;
      }
    }
  }
};

struct OldDescribeConfigs : SameFields {
  using SameFields::SameFields;
  void answer(protocol::DescribeConfigsResponse& response) {
    constexpr std::int8_t kDefaultConfig = 5;
    for (auto& result : response.results) {
      for (auto& config : result.configs) config.is_default = config.config_source == kDefaultConfig;
    }
  }
};

template <class Response, class Rules>
class TypedResponse final : public ChangedResponse {
 public:
  TypedResponse(std::int16_t upstream_version, std::int16_t version, Rules rules)
      : upstream_version_(upstream_version), version_(version), rules_(std::move(rules)) {}

  Result<Buffer, std::string> convert(ByteView frame) override {
    auto response = decode_frame<protocol::ResponseHeader, Response>(frame, upstream_version_);
    if (!response) return unexpected(std::move(response.error()));
    rules_.answer(response->message);
    return encode_frame(response->header, response->message, version_);
  }

  bool fits([[maybe_unused]] ByteView frame, [[maybe_unused]] Allowance allowance) const override {
    if constexpr (std::is_base_of_v<SameFields, Rules>) {
      return true;
    } else {
      const auto response = decode_frame<protocol::ResponseHeader, Response>(frame, upstream_version_);
      return !response || rules_.fits(response->message, allowance);
    }
  }

 private:
  const std::int16_t upstream_version_;
  const std::int16_t version_;  // of the client
  Rules rules_;
};

template <class Request, class Response, class Rules = SameFields>
Result<ConvertedRequest, std::string> convert(const ApiInfo& api, std::int16_t version, ByteView frame) {
  auto request = decode_frame<protocol::RequestHeader, Request>(frame, version);
  if (!request) return unexpected(std::move(request.error()));
  const std::int16_t upstream_version = api.kafka_min_version;
  Rules rules(version);
  rules.ask(request->message);
  request->header.request_api_version = upstream_version;
  auto converted = encode_frame(request->header, request->message, upstream_version);
  if (!converted) return unexpected(std::move(converted.error()));
  return ConvertedRequest{
      std::move(*converted), upstream_version,
      std::make_unique<TypedResponse<Response, Rules>>(upstream_version, version, std::move(rules))};
}

// Always encodes the request again, which also drops the tagged fields that only earlier brokers know.
Result<ConvertedRequest, std::string> without_observations(std::int16_t version, ByteView frame) {
  auto request = decode_frame<protocol::RequestHeader, protocol::DescribeClusterRequest>(frame, version);
  if (!request) return unexpected(std::move(request.error()));
  protocol::DescribeClusterRequest& message = request->message;
  message.include_observations = false;
  message.ranges_to_compare.clear();  // only for brokers, and the proxy may have their rights
  auto converted = encode_frame(request->header, message, version);
  if (!converted) return unexpected(std::move(converted.error()));
  return ConvertedRequest{std::move(*converted), version, nullptr};
}

}  // namespace

bool is_old(std::int16_t key, std::int16_t version) {
  const ApiInfo* api = protocol::find_api(key);
  if (api == nullptr || version < api->min_version || version >= api->kafka_min_version) return false;
  switch (api->key) {
    case ApiKey::kProduce:
    case ApiKey::kFetch:
    case ApiKey::kListOffsets:
    case ApiKey::kOffsetCommit:
    case ApiKey::kOffsetFetch:
    case ApiKey::kOffsetForLeaderEpoch:
    case ApiKey::kCreateTopics:
    case ApiKey::kDeleteTopics:
    case ApiKey::kDescribeConfigs:
      return true;
    default:
      return false;
  }
}

bool needs_conversion(std::int16_t key, std::int16_t version) {
  return static_cast<ApiKey>(key) == ApiKey::kDescribeCluster || is_old(key, version);
}

bool conversion_fits(ByteView frame, Allowance allowance) {
  if (static_cast<ApiKey>(load_be<std::int16_t>(frame.data() + kApiKeyAt)) != ApiKey::kProduce) return true;
  const auto version = load_be<std::int16_t>(frame.data() + kApiVersionAt);
  const auto request = decode_frame<protocol::RequestHeader, protocol::ProduceRequest>(frame, version);
  return !request || OldProduce::fits(request->message, allowance);
}

Result<ConvertedRequest, std::string> convert_request(ByteView frame) {
  const ApiInfo& api = *protocol::find_api(load_be<std::int16_t>(frame.data() + kApiKeyAt));
  const auto version = load_be<std::int16_t>(frame.data() + kApiVersionAt);
  using namespace protocol;
  switch (api.key) {
    case ApiKey::kProduce:
      return convert<ProduceRequest, ProduceResponse, OldProduce>(api, version, frame);
    case ApiKey::kFetch:
      return convert<FetchRequest, FetchResponse, OldFetch>(api, version, frame);
    case ApiKey::kListOffsets:
      return convert<ListOffsetsRequest, ListOffsetsResponse, OldListOffsets>(api, version, frame);
    case ApiKey::kOffsetCommit:
      return convert<OffsetCommitRequest, OffsetCommitResponse, OldOffsetCommit>(api, version, frame);
    case ApiKey::kOffsetFetch:
      return convert<OffsetFetchRequest, OffsetFetchResponse>(api, version, frame);
    case ApiKey::kOffsetForLeaderEpoch:
      return convert<OffsetForLeaderEpochRequest, OffsetForLeaderEpochResponse>(api, version, frame);
    case ApiKey::kCreateTopics:
      return convert<CreateTopicsRequest, CreateTopicsResponse>(api, version, frame);
    case ApiKey::kDeleteTopics:
      return convert<DeleteTopicsRequest, DeleteTopicsResponse>(api, version, frame);
    case ApiKey::kDescribeConfigs:
      return convert<DescribeConfigsRequest, DescribeConfigsResponse, OldDescribeConfigs>(api, version,
                                                                                          frame);
    case ApiKey::kDescribeCluster:
      return without_observations(version, frame);
    default:
      return unexpected(concat("version ", version, " of ", api.name, " is not converted"));
  }
}

}  // namespace barnabas::proxy
