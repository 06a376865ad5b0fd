// A client's conversation with a broker: requests of every API that clients can send, about topics, groups
// and settings that exist. Used to compare a broker's responses with those that come through the proxy.
#pragma once

#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <thread>
#include <type_traits>
#include <vector>

#include "node/tests/kafka_client.h"
#include "protocol/api_list.h"
#include "protocol/header.h"
#include "protocol/messages/init_producer_id_response.h"
#include "protocol/messages/request_header.h"
#include "protocol/messages/response_header.h"
#include "protocol/messages/share_group_heartbeat_request.h"
#include "records/batch_builder.h"

namespace barnabas::apps {

using namespace node;

struct Exchange {
  const protocol::ApiInfo* api;
  std::int16_t version;
  std::string response;  // normalized and encoded; "closed" if the connection was closed instead
};

enum class Way : char { kDirect = 'd', kProxied = 'p' };

class Conversation {
 public:
  static constexpr std::int16_t kSteps = 15;  // Fetch has the most versions

  // Connects to 127.0.0.1. Each API is used in its version number `step` from the oldest one that Kafka
  // serves, or in the newest that is forwarded. All names contain `way` and `step`, because conversations
  // share a broker.
  Conversation(std::uint16_t port, Way way, std::int16_t step);

  // Sends the requests that have a version for this step. Names, ids, times and the connection's port are
  // normalized in the responses.
  std::vector<Exchange> run();

 private:
  template <class Response>
  using Change = std::function<void(Response&)>;
  template <class Request, class Response>
  using Next = std::type_identity_t<std::function<void(Request&, const Response&)>>;

  std::int16_t version_of(protocol::ApiKey key) const;
  std::string name(std::string_view what) const;
  bool is_own(std::string_view name) const { return name.ends_with(suffix_); }
  void hide(std::int32_t& port) const {
    if (port == port_) port = 0;
  }
  // Sends a request and returns the frame of the response; nullopt if the connection was closed.
  std::optional<Buffer> exchange(ByteView request);

  // Returns the response as it was received, and keeps it as `normalize` has changed it.
  template <class Response, class Request>
  Response ask_in(std::int16_t version, const Request& request, const Change<Response>& normalize = {}) {
    const protocol::ApiInfo& api = *protocol::find_api(static_cast<std::int16_t>(Request::kApiKey));
    protocol::Writer writer;
    protocol::RequestHeader header;
    header.request_api_key = static_cast<std::int16_t>(api.key);
    header.request_api_version = version;
    header.correlation_id = 7;
    header.client_id = "conversation";
    header.encode(writer, protocol::request_header_version(api, version));
    request.encode(writer, version);
    EXPECT_FALSE(writer.failed()) << api.name << ", version " << version;
    Response response;
    std::optional<Buffer> frame = exchange(writer.finish().to_buffer());
    if (!frame) {
      exchanges_.push_back({&api, version, "closed"});
      return response;
    }
    protocol::Reader reader(SharedBytes::own(std::move(*frame)));
    protocol::ResponseHeader response_header;
    EXPECT_TRUE(response_header.decode(reader, protocol::response_header_version(api, version)) &&
                response.decode(reader, version) && reader.remaining() == 0)
        << api.name << ", version " << version << ": " << reader.error();
    Response normal = response;
    if constexpr (requires { normal.throttle_time_ms; }) normal.throttle_time_ms = 0;
    // Barnabas asks members that wait for partitions to come back early, until a point in time.
    if constexpr (requires { normal.heartbeat_interval_ms; }) normal.heartbeat_interval_ms = 0;
    if (normalize) normalize(normal);
    protocol::Writer normalized;
    normal.encode(normalized, version);
    const Buffer bytes = normalized.finish().to_buffer();
    exchanges_.push_back({&api, version, std::string(bytes.begin(), bytes.end())});
    return response;
  }
  template <class Response, class Request>
  Response ask(const Request& request, const Change<Response>& normalize = {}) {
    return ask_in<Response>(version_of(Request::kApiKey), request, normalize);
  }
  // Repeats a request until `done`, because brokers apply changes of metadata shortly after they are
  // acknowledged; keeps only the last response. `next` changes the request before it is repeated.
  template <class Response, class Request>
  Response ask_until_in(std::int16_t version, Request request,
                        const std::function<bool(const Response&)>& done,
                        const Change<Response>& normalize = {}, const Next<Request, Response>& next = {}) {
    const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(10);
    while (true) {
      Response response = ask_in<Response>(version, request, normalize);
      if (done(response) || exchanges_.back().response == "closed") return response;
      if (std::chrono::steady_clock::now() > deadline) {
        ADD_FAILURE() << Response::kName << ", version " << version << ": not as expected within 10 s";
        return response;
      }
      exchanges_.pop_back();
      if (next) next(request, response);
      std::this_thread::sleep_for(std::chrono::milliseconds(2));
    }
  }
  template <class Response, class Request>
  Response ask_until(const Request& request, const std::function<bool(const Response&)>& done,
                     const Change<Response>& normalize = {}, const Next<Request, Response>& next = {}) {
    return ask_until_in<Response>(version_of(Request::kApiKey), request, done, normalize, next);
  }

  void create_topic();
  std::int16_t produce(const records::BatchOptions& options, std::optional<std::string> transaction);
  void write_and_read();
  void delete_topic();

  void find_coordinator(const std::string& key, std::int8_t type);
  void use_classic_group();
  void describe_classic_group(const std::string& group);
  void leave_classic_group(const std::string& group, const std::string& member);
  void use_consumer_group();
  void use_share_group();
  void read_from_beginning(const std::string& group);
  void leave_share_group(protocol::ShareGroupHeartbeatRequest& heartbeat);
  void use_streams_group();
  void use_transaction();
  void commit_offsets(const std::string& transaction, const protocol::InitProducerIdResponse& producer);
  void describe_transaction(const std::string& transaction);

  void change_configs();
  void change_access();
  void change_quotas();
  void change_passwords();
  void use_tokens();
  void move_partitions();
  void describe_cluster();
  void change_cluster();
  void authenticate();

  const std::uint16_t port_;
  const Way way_;
  const std::int16_t step_;
  const std::string suffix_;  // of all names
  std::optional<KafkaClient> client_;
  std::vector<Exchange> exchanges_;
  std::vector<std::string> ids_;  // random ids as they appear in responses
  std::string topic_;
  Uuid topic_id_;
  std::int32_t node_ = 0;
  std::string cluster_id_;
};

}  // namespace barnabas::apps
