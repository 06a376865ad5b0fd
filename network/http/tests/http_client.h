// A small HTTP client for the tests, on a real socket.
#pragma once

#include <cstdint>
#include <map>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/encoding/json.h"

namespace barnabas::http {

struct ServerReply {
  int status = 0;                              // 0: the server closed the connection
  std::map<std::string, std::string> headers;  // by lower-case name
  std::string body;
  bool is_cut = false;  // the last chunk is missing
  json::Value json() const { return json::Value::parse(body, nullptr, false); }
};

// One connection to 127.0.0.1; every wait times out after ten seconds.
class HttpClient {
 public:
  explicit HttpClient(std::uint16_t port);
  ~HttpClient();
  HttpClient(const HttpClient&) = delete;

  bool send(std::string_view bytes);  // false: the server did not read everything
  ServerReply read(bool is_head = false);
  std::optional<std::string> read_chunk();  // empty: the last one; nullopt: the server closed the connection
  std::string read_rest();                  // until the server closes
  ServerReply ask(std::string_view method, std::string_view path, std::string_view body = {},
                  const std::vector<std::string>& headers = {});
  bool closed();  // waits for the server to close

 private:
  bool fill();
  int socket_;
  std::uint16_t port_;
  std::string buffer_;
};

}  // namespace barnabas::http
