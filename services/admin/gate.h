// Access checks that run before any route.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "services/admin/http.h"

namespace barnabas::admin {

// The request headers that the checks use; empty if absent.
struct RequestHead {
  std::string_view method;
  std::string_view path;  // as sent, without the query
  std::string_view host;
  std::string_view origin;
  std::string_view authorization;
  std::string_view content_type;
  bool has_body = true;
  bool peer_is_local = false;  // a loopback address
  bool has_query = false;
};

// Who may read without the token.
enum class Readers : std::uint8_t { kEverybody, kThisMachine, kNone };

struct GateOptions {
  bool has_users = false;
  // Other machines need the token also for what names topics and groups: /metrics, and /readyz with a query.
  bool hides_names = false;
  std::string token_file = {};  // for refusals; empty: the token is a setting
  bool is_foreign_api = false;  // see ServerOptions::foreign_api
  bool is_read_only = false;    // refuses every change
};

// Protects the operator's browser from foreign web pages: they must not reach the endpoint through a host
// name that resolves to this machine (Host), by a cross-origin request (Origin) or by a form (content type).
// The paths of is_open_to_all() need no token, every change does. Constant; thread-safe.
class Gate {
 public:
  // An allowed host is a name, "*", an ending such as "*.internal", or "<local>" for all names without a dot.
  Gate(std::string token, Readers readers, std::vector<std::string> allowed_hosts, GateOptions options = {});

  // Returns the error response, or nothing if the request is allowed.
  std::optional<Response> check(const RequestHead& head) const;
  // Whether an allowed request must also come from a user.
  bool needs_user(const RequestHead& head) const;

 private:
  bool host_allowed(std::string_view host) const;
  bool is_open(const RequestHead& head) const;
  bool has_token(const RequestHead& head) const;
  std::optional<Response> check_token(const RequestHead& head) const;

  const std::string token_;
  const Readers readers_;
  const std::vector<std::string> allowed_hosts_;
  const GateOptions options_;
};

// For a request without a known user and the right password.
Response unknown_user();

// "[::1]:9080" becomes "::1"; "localhost" stays.
std::string_view host_name_of(std::string_view host_and_port);
bool is_ip_address(std::string_view host);
bool is_loopback_address(std::string_view address);
bool changes_something(std::string_view method);
// Health, metrics, the API description, the links to them and the files of the console: no user data.
bool is_open_to_all(std::string_view path);
// The controls for tests always need the token; no user has a right to them.
bool is_test_control(std::string_view path);
// Takes the same time wherever the strings differ.
bool equal_in_constant_time(std::string_view left, std::string_view right);

}  // namespace barnabas::admin
