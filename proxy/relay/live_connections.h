// The open connections of a virtual cluster, for the HTTP endpoint.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "common/monitoring/metrics.h"
#include "common/mutex.h"

namespace barnabas::proxy {

// Constant for the life of a connection.
struct ConnectionIdentity {
  std::uint64_t id = 0;  // unique in the process
  std::string listener = {};
  std::int64_t opened_ms = 0;  // since 1970
};

// Written by the connection's thread, read by any.
class LiveConnection {
 public:
  explicit LiveConnection(ConnectionIdentity whose) : identity(std::move(whose)) {}

  struct Names {
    std::string client;                        // address and port; with a PROXY header, the true ones
    std::string upstream;                      // the address that the proxy connected to
    std::string principal = "User:ANONYMOUS";  // if the proxy knows it
    std::string client_id;                     // of the first request that has one
    std::string software_name;
    std::string software_version;
  };
  Names names() const;
  void set_client(std::string address);
  void set_upstream(std::string address);
  void set_principal(std::string principal);
  void set_client_id(std::string_view client_id);
  void set_software(std::string name, std::string version);
  // The time that requests of one API took.
  struct ApiLatency {
    std::int64_t total_us = 0;
    std::uint32_t requests = 0;
    std::uint32_t max_us = 0;
    std::int16_t api = 0;
  };
  void record_latency(std::int16_t api, std::int64_t us);
  std::vector<ApiLatency> latencies() const;
  // Only for the connection's thread.
  bool has_client_id() const { return has_client_id_; }

  const ConnectionIdentity identity;
  Counter requests;
  Counter bytes_from_client;
  Counter bytes_to_client;

 private:
  mutable Mutex mutex_;
  Names names_ GUARDED_BY(mutex_);
  std::vector<ApiLatency> latencies_ GUARDED_BY(mutex_);  // of the few APIs that the client uses
  bool has_client_id_ = false;
};

// Any thread.
class LiveConnections {
 public:
  std::shared_ptr<LiveConnection> add(ConnectionIdentity identity);
  void remove(std::uint64_t id);
  // The oldest first.
  std::vector<std::shared_ptr<const LiveConnection>> list() const;

 private:
  mutable Mutex mutex_;
  std::map<std::uint64_t, std::shared_ptr<LiveConnection>> connections_ GUARDED_BY(mutex_);
};

}  // namespace barnabas::proxy
