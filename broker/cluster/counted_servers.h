// Requests to the nodes of the quorum, counted for the metrics.
#pragma once

#include <memory>
#include <utility>

#include "client/servers.h"
#include "common/monitoring/metrics.h"

namespace barnabas::broker {

// Totals since the start. Bytes are those of the messages, without their headers.
struct QuorumTraffic {
  Counter requests, responses, bytes_out, bytes_in;
};

// A client::Servers that counts its traffic. Any thread may call.
class CountedServers {
 public:
  // The references outlive the object.
  CountedServers(network::IoThreads& threads, client::ClusterOptions options, QuorumTraffic& traffic)
      : traffic_(traffic), servers_(threads, threads.shared_loop(0), std::move(options)) {}

  template <class Response, class Request>
  void send(client::Address to, Request request, client::RequestOptions options,
            client::Callback<Response> done) {
    send(std::move(to), client::make_call<Response>(std::move(request), options, std::move(done)));
  }
  void send(client::Address to, std::unique_ptr<client::Call> call);
  void stop() { servers_.stop(); }

 private:
  QuorumTraffic& traffic_;
  client::Servers servers_;
};

}  // namespace barnabas::broker
