// Runs a server in a new directory and sends HTTP requests to it.
#pragma once

#include <cstdint>
#include <filesystem>
#include <memory>
#include <nlohmann/json_fwd.hpp>
#include <string>
#include <string_view>

#include "node/server.h"

namespace barnabas::node {

using Json = nlohmann::json;

struct HttpReply {
  unsigned status = 0;
  std::string body;
  std::string authenticate = {};  // the header WWW-Authenticate
  Json json() const;
};

// Sends a request to 127.0.0.1 with the token.
HttpReply ask_http(std::uint16_t port, std::string_view token, std::string_view method,
                   std::string_view target, std::string_view body);

// The same with this Authorization header; empty: none.
HttpReply ask_http_as(std::uint16_t port, std::string_view authorization, std::string_view method,
                      std::string_view target, std::string_view body);

// Creates an empty directory below the tests' temporary directory. The caller removes it.
std::filesystem::path fresh_directory();

// The system chooses the ports. The destructor deletes the directory.
class RunningServer {
 public:
  explicit RunningServer(broker::ConfigTexts more = {}, Machine machine = {});
  ~RunningServer();
  RunningServer(const RunningServer&) = delete;

  Server& server() const { return *server_; }
  std::uint16_t kafka_port() const { return kafka_port_; }
  std::uint16_t http_port() const { return http_port_; }
  // "/v3/clusters/ID" + path.
  std::string in_cluster(std::string_view path) const;
  HttpReply ask(std::string_view method, std::string_view target, std::string_view body = {}) const;
  HttpReply get(std::string_view target) const { return ask("GET", target); }

 private:
  std::filesystem::path directory_;
  std::unique_ptr<Server> server_;
  std::uint16_t http_port_ = 0;
  std::uint16_t kafka_port_ = 0;
};

}  // namespace barnabas::node
