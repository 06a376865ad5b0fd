// Sends a request to an HTTP server, and waits for its response.
#pragma once

#include <chrono>
#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "common/result.h"
#include "network/http/message.h"
#include "network/transport.h"

namespace barnabas::http {

inline constexpr std::size_t kMaxHeaderBytes = std::size_t{384} * 1024;  // as in Java
inline constexpr int kMaxRedirects = 20;

struct ClientRequest {
  std::string url;  // http: or https:. A user and password in it are left out.
  std::string method = "GET";
  std::vector<std::pair<std::string, std::string>> headers = {};
  std::string body = {};
  std::chrono::milliseconds timeout{10'000};  // for everything but the lookup of names
  std::size_t most_body_bytes = 1 << 20;      // of the response
  // Makes the transport for https:, which checks the certificate of `host`.
  std::function<std::unique_ptr<network::Transport>(int socket, const std::string& host)> secure = {};
  std::string proxy = {};  // http://[USER:PASSWORD@]HOST:PORT, which is asked for a tunnel; empty: none
};

// Blocks. Returns only status and body. Follows redirects, but not from https: to http:, and sends the header
// Authorization only to the first server. The error names the server, without the path or a password.
Result<Response, std::string> fetch(ClientRequest request);

}  // namespace barnabas::http
