// The REST Proxy: producers and consumers over HTTP.
#pragma once

#include <chrono>
#include <cstddef>
#include <functional>
#include <memory>
#include <string>

#include "client/sender.h"
#include "services/admin/service.h"
#include "services/http.h"

namespace barnabas::services::rest_proxy {

// For the server: each consumer may keep a connection while it polls.
inline constexpr std::size_t kMaxConnections = 1200;

// Names in comments are those of Confluent's settings.
struct Options {
  std::chrono::milliseconds instance_timeout{300'000};  // consumer.instance.timeout.ms
  std::chrono::milliseconds poll_timeout{1'000};        // consumer.request.timeout.ms
  std::string offset_reset = "latest";                  // consumer.auto.offset.reset
  bool committed_only = false;                          // consumer.isolation.level
  bool commits = true;                                  // consumer.enable.auto.commit
  std::string advertised_url = {};  // advertised.listeners, for base_uri; empty: that of the request
};

// All outlive the proxy.
struct Parts {
  Service& service;
  client::Sender& cluster = *service.sender;
  // Returns a sender with connections of its own, which is destroyed on a thread that may block.
  std::function<std::shared_ptr<client::Sender>()> connect;
  Options options = {};
};

class Consumers;

// Created and stopped by one thread. Stop the server of its router first, and destroy it after the workers of
// the service have ended.
class RestProxy {
 public:
  explicit RestProxy(Parts parts);
  ~RestProxy();
  RestProxy(const RestProxy&) = delete;

  // For a server with ServerOptions::foreign_api.
  const Router& router() const { return router_; }
  // Consumers commit and leave their groups, for two seconds at most. Idempotent.
  void stop();

 private:
  const Parts parts_;
  const std::unique_ptr<Consumers> consumers_;
  Router router_;
};

}  // namespace barnabas::services::rest_proxy
