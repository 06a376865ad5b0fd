// Runs a proxy with its HTTP endpoint, for tests.
#pragma once

#include <cstdint>
#include <memory>
#include <string_view>
#include <vector>

#include "network/http/router.h"
#include "network/http/server.h"
#include "node/tests/running_server.h"
#include "proxy/proxy.h"

namespace barnabas::apps {

using namespace node;

// The endpoint that a test asks. Both have the same resources.
enum class Through : std::uint8_t { kBroker, kProxy };

// The system chooses the ports.
class RunningProxy {
 public:
  explicit RunningProxy(std::vector<proxy::ClusterSettings> clusters);
  // In front of one broker.
  explicit RunningProxy(const RunningServer& broker) : RunningProxy({cluster_of("default", broker)}) {}
  RunningProxy(const RunningProxy&) = delete;

  static proxy::ClusterSettings cluster_of(std::string name, const RunningServer& broker);

  HttpReply ask(std::string_view method, std::string_view target, std::string_view body = {}) const;
  HttpReply get(std::string_view target) const { return ask("GET", target); }
  std::uint16_t http_port() const { return server_->ports().front(); }
  // Of the first cluster.
  std::uint16_t kafka_port() const { return proxy_.clusters().front()->settings().listen.port; }

 private:
  proxy::Proxy proxy_;
  http::Router router_;
  std::unique_ptr<http::Server> server_;
};

}  // namespace barnabas::apps
