// A blocking client on simulated sockets. It hides no error and repeats nothing, so a workload sees all.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "common/function_ref.h"
#include "node/simulation/history.h"
#include "node/simulation/plan.h"
#include "node/simulation/system/sockets.h"
#include "protocol/error_code.h"
#include "protocol/messages/metadata_response.h"
#include "protocol/wire/reader.h"
#include "protocol/wire/writer.h"

namespace barnabas::node::simulation {

using protocol::ErrorCode;

inline constexpr std::int32_t kWaitMs = 1500;  // the time-out in requests
inline constexpr Time kAnswerTime = 2500ms;

// Is thrown when a request fails, or when a wanted state is not reached yet. The caller tries again.
struct Setback {
  std::string text;
  ErrorCode code = ErrorCode::kNetworkException;
};

// Throws unless `code` is 0.
void require_success(std::int16_t code, std::string_view what);

// Takes only the flexible versions of requests.
class Connection {
 public:
  explicit Connection(int node) : Connection({node, kBrokerPort}, "simulated") {}
  Connection(Endpoint to, const char* client_id);
  ~Connection() { socket_->close(); }
  Connection(const Connection&) = delete;

  int node() const { return socket_->remote().host; }
  bool is_reusable() const { return unanswered_ == 0 && socket_->events() == EPOLLOUT; }
  bool has_news(Time timeout) { return socket_->await(EPOLLIN, scheduler().now() + timeout) != 0; }

  template <class Request>
  void send(const Request& request, std::int16_t version) {
    send_frame(Request::kApiKey, version, [&](protocol::Writer& writer) { request.encode(writer, version); });
  }
  template <class Response>
  Response receive(std::int16_t version, Time timeout = kAnswerTime) {
    protocol::Reader reader(receive_frame(Response::kName, scheduler().now() + timeout));
    Response response;
    if (!response.decode(reader, version))
      violate("requests_are_answered", concat(Response::kName, " is malformed"));
    return response;
  }

 private:
  void send_frame(protocol::ApiKey api, std::int16_t version, FunctionRef<void(protocol::Writer&)> encode);
  SharedBytes receive_frame(std::string_view name, Time deadline);

  const std::shared_ptr<Socket> socket_ = std::make_shared<Socket>(kClientHost);
  const char* const client_id_;
  int unanswered_ = 0;
};

using PartitionState = protocol::MetadataResponse::MetadataResponsePartition;
using PartitionStates = std::map<Partition, PartitionState>;

// Belongs to one thread.
class Client {
 public:
  explicit Client(const Plan& plan) : plan_(plan) {}

  // Returns the response with its error codes.
  template <class Response, class Request>
  Response exchange(int node, const Request& request, std::int16_t version, Time timeout = kAnswerTime) {
    Connection& line = connection(node);
    line.send(request, version);
    return line.receive<Response>(version, timeout);
  }
  // Throws if the response has any error code.
  template <class Response, class Request>
  Response ask(int node, const Request& request, std::int16_t version, Time timeout = kAnswerTime) {
    auto response = exchange<Response>(node, request, version, timeout);
    response.for_each_error([node](std::int16_t code) {
      if (code != 0) require_success(code, concat(Request::kName, " to node ", node));
    });
    return response;
  }

  int any_broker() const { return scheduler().dice().element(plan_.brokers); }
  // What `node` knows now. `brokers` gets the number of its unfenced brokers.
  PartitionStates describe(int node, std::size_t* brokers = nullptr);
  // The next calls ask again for leaders and coordinators.
  void forget();
  // The newest states that any broker has told. A later call can invalidate the result.
  const PartitionStates& states();
  Partition any_partition(std::string_view topic);
  int leader(const Partition& partition);
  int coordinator(const std::string& key, bool is_of_transaction = false);

 private:
  Connection& connection(int node);

  const Plan& plan_;
  std::map<int, std::unique_ptr<Connection>> connections_;
  PartitionStates states_;
  Time stale_at_{};
  std::map<std::string, int> coordinators_;
};

}  // namespace barnabas::node::simulation
