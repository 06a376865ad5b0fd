#include "network/http/gate.h"

#include <arpa/inet.h>
#include <unistd.h>

#include <algorithm>
#include <climits>

#include "common/strings/letter_case.h"
#include "common/strings/text.h"

namespace barnabas::http {
namespace {

bool is_json(std::string_view content_type) {
  const std::string type = lower_case(trim(content_type.substr(0, content_type.find(';'))));
  return type == "application/json" || (type.starts_with("application/") && type.ends_with("+json"));
}

// "http://localhost:9080" against the Host header "localhost:9080".
bool same_origin(std::string_view origin, std::string_view host) {
  constexpr std::string_view kHttp = "http://", kHttps = "https://";
  if (origin.starts_with(kHttp)) {
    origin.remove_prefix(kHttp.size());
  } else if (origin.starts_with(kHttps)) {
    origin.remove_prefix(kHttps.size());
  } else {
    return false;  // for example "null"
  }
  return lower_case(origin) == lower_case(host);
}

// Browsers send Origin with every change. PowerShell's name begins like a browser's.
bool is_of_browser(const RequestHead& head) {
  return !head.origin.empty() ||
         (head.user_agent.starts_with("Mozilla/") && !head.user_agent.contains("PowerShell"));
}

// A page cannot make its browser pass for a program.
bool is_of_program(const RequestHead& head) {
  return !is_of_browser(head) && !head.has_headers_of_page;
}

bool is_for_all(Audience audience) {
  return audience == Audience::kEverybody || audience == Audience::kMonitors || audience == Audience::kProbes;
}

Response wrong_type(const RequestHead& head) {
  const std::string sent = head.content_type.empty() ? "is missing" : concat("is '", head.content_type, "'");
  return error_response(415, concat("The content type must be application/json, but ", sent,
                                    ". curl sends it with -H 'Content-Type: application/json'."));
}

}  // namespace

void allow_private_hosts(Access& access) {
  std::vector<std::string>& hosts = access.allowed_hosts;
  hosts.insert(hosts.end(), {"<local>", "*.internal", "*.local", "*.localhost", "*.svc"});
  char own[HOST_NAME_MAX + 1] = {};
  if (::gethostname(own, HOST_NAME_MAX) == 0) hosts.emplace_back(own);
}

std::string_view host_name_of(std::string_view host) {
  if (host.starts_with('[')) {
    const auto end = host.find(']');
    return end == std::string_view::npos ? std::string_view() : host.substr(1, end - 1);
  }
  const auto colon = host.find(':');
  return host.find(':', colon == std::string_view::npos ? colon : colon + 1) == std::string_view::npos
             ? host.substr(0, colon)
             : host;
}

bool is_ip_address(std::string_view host) {
  const std::string text(host);
  unsigned char bytes[16];
  return ::inet_pton(AF_INET, text.c_str(), bytes) == 1 || ::inet_pton(AF_INET6, text.c_str(), bytes) == 1;
}

bool is_loopback_address(std::string_view address) {
  if (address.starts_with("::ffff:")) address.remove_prefix(7);
  return address.starts_with("127.") || address == "::1";
}

bool changes_something(std::string_view method) {
  return method != "GET" && method != "HEAD" && method != "OPTIONS";
}

bool equal_in_constant_time(std::string_view left, std::string_view right) {
  // May reveal the length of the token, but not its content.
  unsigned difference = left.size() == right.size() ? 0 : 1;
  for (std::size_t at = 0; at < left.size(); ++at) {
    const auto other = right.empty() ? '\0' : right[at % right.size()];
    difference |= static_cast<unsigned>(left[at] ^ other);
  }
  return difference == 0;
}

bool Gate::host_allowed(std::string_view host) const {
  const std::string_view name = host_name_of(host);
  if (name.empty()) return false;
  std::string lowered = lower_case(name);
  if (lowered.ends_with('.') && std::ranges::count(lowered, '.') > 1) lowered.pop_back();
  if (lowered == "localhost" || is_ip_address(lowered)) return true;
  return std::any_of(access_.allowed_hosts.begin(), access_.allowed_hosts.end(),
                     [&](const std::string& allowed) {
                       if (allowed == "<local>") return !lowered.contains('.');
                       if (allowed.starts_with("*.")) return lowered.ends_with(lower_case(allowed.substr(1)));
                       return allowed == "*" || lower_case(allowed) == lowered;
                     });
}

std::optional<Response> Gate::check_foreign(const RequestHead& head) const {
  // Browsers send these types to another site only if its CORS headers allow that.
  const bool is_bytes = head.content_type.starts_with("application/octet-stream") ||
                        (head.content_type.empty() && head.origin.empty());
  const bool has_type =
      changes_something(head.method) && head.method != "DELETE" && (head.has_body || !head.origin.empty());
  if (has_type && !is_json(head.content_type) && !is_bytes) return wrong_type(head);
  return std::nullopt;
}

bool Gate::refuses_host(const RequestHead& head) const {
  // A page of another site has neither a login nor a fitting certificate, and its browser always names a
  // host.
  if (is_foreign_ && (access_.check_user || head.is_encrypted || head.host.empty())) return false;
  // Programs use names that this server cannot know, such as SERVICE.NAMESPACE.
  const bool monitors = (is_for_all(head.audience) || head.is_scrape) && !changes_something(head.method);
  if (is_of_program(head) && (monitors || (is_foreign_ && !head.listener_is_local))) return false;
  return !host_allowed(head.host);
}

std::optional<Response> Gate::check(const RequestHead& head) const {
  if (refuses_host(head)) {
    return error_response(403,
                          trim(concat("The host '", head.host, "' is not allowed. ", access_.hosts_hint)));
  }
  if (is_foreign_) return check_foreign(head);
  if (!head.origin.empty() && !same_origin(head.origin, head.host))
    return error_response(403, concat("Requests from the origin '", head.origin, "' are not allowed."));
  const bool changes = changes_something(head.method);
  if (changes && access_.is_read_only) return error_response(403, "This endpoint is read-only.");
  const bool may_read = access_.readers == Readers::kEverybody ||
                        (access_.readers == Readers::kThisMachine && head.peer_is_local);
  const bool is_guarded = !may_read && !is_open(head);
  const bool is_program = head.audience == Audience::kPrograms && !is_of_browser(head);
  const bool is_exempt = access_.check_user || is_program;
  if (head.audience == Audience::kTokenHolders || (!is_exempt && (changes || is_guarded))) {
    if (auto refusal = check_token(head)) return refusal;
  }
  const bool needs_type = !is_program && (head.has_body || !head.content_type.empty());
  if (changes && needs_type && head.method != "DELETE" && !is_json(head.content_type))
    return wrong_type(head);
  return std::nullopt;
}

bool Gate::needs_user(const RequestHead& head) const {
  if (is_foreign_ && head.method == "OPTIONS") return false;  // browsers send it without a login
  return access_.check_user && (!is_open(head) || changes_something(head.method)) && !has_token(head);
}

bool Gate::hides_names(const RequestHead& head) const {
  return access_.hides_names && !head.peer_is_local && !has_token(head) && !needs_user(head);
}

bool Gate::is_open(const RequestHead& head) const {
  if (!is_for_all(head.audience)) return false;
  const bool has_names =
      head.audience == Audience::kMonitors || (head.audience == Audience::kProbes && head.has_query);
  return !(access_.hides_names && has_names && !head.peer_is_local);
}

bool Gate::has_token(const RequestHead& head) const {
  constexpr std::string_view kBearer = "bearer ";
  return lower_case(head.authorization.substr(0, kBearer.size())) == kBearer && !access_.token.empty() &&
         equal_in_constant_time(access_.token, trim(head.authorization.substr(kBearer.size())));
}

std::optional<Response> Gate::check_token(const RequestHead& head) const {
  if (has_token(head)) return std::nullopt;
  Response refusal = error_response(
      401, 40101,
      trim(concat("This request needs the header 'Authorization: Bearer TOKEN'. ", access_.token_hint)));
  refusal.headers.emplace_back("WWW-Authenticate", "Bearer");
  return refusal;
}

}  // namespace barnabas::http
