// Access checks that run before any route.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "network/http/access.h"
#include "network/http/router.h"

namespace barnabas::http {

// What the checks use of a request. Absent headers are empty.
struct RequestHead {
  std::string method;
  Audience audience = Audience::kReaders;  // of the route
  std::string host = {};
  std::string origin = {};
  std::string authorization = {};
  std::string content_type = {};
  bool has_body = true;
  bool peer_is_local = false;  // a loopback address, and no header of a reverse proxy
  bool has_query = false;
  bool is_encrypted = false;
  bool listener_is_local = true;  // bound to a loopback address
  std::string user_agent = {};
  // Accept-Language, even an empty one, without Sec-Fetch-Mode. A page can replace User-Agent, but can
  // neither remove the first header nor add the second. Node's fetch() sends both.
  bool has_headers_of_page = false;
  std::string peer = {};      // its address; empty behind a reverse proxy
  bool peer_is_self = false;  // it has the address that it called, so it is on this machine
  bool is_scrape = false;     // the route answers in Prometheus' text format
};

// Protects the operator's browser from foreign web pages: they must not reach the endpoint through a host
// name that resolves to this machine (Host), by a cross-origin request (Origin) or by a form (content type).
// Also checks the token, which every change needs. Constant; thread-safe.
class Gate {
 public:
  // `is_foreign` is ServerOptions::foreign_api.
  explicit Gate(Access access, bool is_foreign = false)
      : access_(std::move(access)), is_foreign_(is_foreign) {}

  const Access& access() const { return access_; }

  // Returns the error response, or nothing if the request is allowed.
  std::optional<Response> check(const RequestHead& head) const;
  // Whether check() refuses the request for its header Host.
  bool refuses_host(const RequestHead& head) const;
  // Whether an allowed request must also come from a user.
  bool needs_user(const RequestHead& head) const;
  // See Request::hides_names.
  bool hides_names(const RequestHead& head) const;

 private:
  bool host_allowed(std::string_view host) const;
  std::optional<Response> check_foreign(const RequestHead& head) const;
  bool is_open(const RequestHead& head) const;
  bool has_token(const RequestHead& head) const;
  std::optional<Response> check_token(const RequestHead& head) const;

  Access access_;
  bool is_foreign_;
};

using GateFor = std::function<Gate(const RequestHead&)>;

// "[::1]:9080" becomes "::1"; "localhost" stays.
std::string_view host_name_of(std::string_view host_and_port);
bool is_ip_address(std::string_view host);
bool is_loopback_address(std::string_view address);
bool changes_something(std::string_view method);
// Takes the same time wherever the strings differ.
bool equal_in_constant_time(std::string_view left, std::string_view right);

}  // namespace barnabas::http
