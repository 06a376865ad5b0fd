// Single exchanges of the HTTP client, also with large bodies. fetch() in client.h adds redirects.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "common/mutex.h"
#include "common/result.h"
#include "network/http/client.h"

namespace barnabas::http {

class BlockingStream;

struct Transfer {
  // Replaces the request's body: fills `into` with the bytes from `position` on. False ends the request.
  std::function<bool(std::int64_t position, std::span<std::uint8_t> into)> source = {};
  std::int64_t source_bytes = 0;
  // If it is not empty, it receives the body of a response with a status 2xx, as far as that fits.
  std::span<std::uint8_t> into = {};
  std::chrono::milliseconds most_silence = std::chrono::hours(24);  // without a byte in either direction
};

struct Reply {
  int status = 0;
  std::map<std::string, std::string, std::less<>> headers = {};  // their names are in lower case
  std::string body = {};
  std::size_t received_bytes = 0;  // in Transfer::into

  // Empty if it is missing.
  std::string_view header(std::string_view name) const;
};

// Keeps connections for later requests. Outlives its calls. Any thread.
class ConnectionPool {
 public:
  explicit ConnectionPool(std::size_t most_idle);
  ~ConnectionPool();

  // Blocks. Follows no redirect and repeats nothing. The error names the server, without path or password.
  Result<Reply, std::string> send(const ClientRequest& request, const Transfer& transfer = {});
  // Lets the running and all later calls fail. It does not interrupt the lookup of a name.
  void cancel() { is_cancelled_ = true; }
  bool is_cancelled() const { return is_cancelled_; }

 private:
  struct Idle {
    std::string origin;
    std::unique_ptr<BlockingStream> stream;
    std::chrono::steady_clock::time_point since;
  };
  // Null if no connection to `origin` is idle.
  std::unique_ptr<BlockingStream> take(const std::string& origin);
  void keep(const std::string& origin, std::unique_ptr<BlockingStream> stream);

  const std::size_t most_idle_;
  std::atomic<bool> is_cancelled_ = false;
  Mutex mutex_;
  std::vector<Idle> idle_ GUARDED_BY(mutex_);
};

}  // namespace barnabas::http
