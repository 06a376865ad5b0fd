#include "services/console/routes.h"

#include <algorithm>

#include "common/strings/text.h"
#include "services/console/files.h"

namespace barnabas::services::console {
namespace {

// With trusted types and no policy, the browser refuses every way of turning text into markup or code.
constexpr std::string_view kPolicy =
    "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; "
    "base-uri 'none'; form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'; "
    "trusted-types 'none'";

std::string content_type_of(std::string_view name) {
  if (name.ends_with(".svg")) return "image/svg+xml";
  return concat("text/", name.ends_with(".js") ? "javascript" : name.substr(name.rfind('.') + 1),
                "; charset=utf-8");
}

void send_file(const RequestPtr& request, Responder responder) {
  std::string_view name = std::string_view(request->path).substr(std::string_view("/console/").size());
  if (name.empty()) name = "index.html";
  const std::span<const File> all = files();
  const auto file = std::ranges::find(all, name, &File::name);
  if (file == all.end()) return responder.send(error_response(404, "HTTP 404 Not Found"));
  responder.send(
      {.body = std::string(file->content),
       .content_type = content_type_of(name),
       .headers = {{"Content-Security-Policy", std::string(kPolicy)}, {"Referrer-Policy", "no-referrer"}}});
}

}  // namespace

bool wants_page(const Request& request) {
  return request.accept.contains("text/html");
}

Response redirect() {
  return {.status = 302,
          .body = "The console is at console/.\n",
          .content_type = "text/plain",
          .headers = {{"Location", "console/"}, {"Vary", "Accept"}}};
}

std::string url_of(std::string_view listener) {
  std::string url = concat(listener, "/console/");
  for (const std::string_view any : {"//0.0.0.0:", "//[::]:", "//:"})
    if (const auto at = url.find(any); at != std::string::npos) url.replace(at, any.size(), "//localhost:");
  return url;
}

void add_routes(Router& router) {
  const auto add = [&router](std::string_view path, std::string_view id, std::string_view summary,
                             Handler handler, std::string_view type, int status = 200) {
    Route route = http::open_route(path, std::move(handler), id, summary);
    route.success_status = status;
    route.content_type = type;
    router.add(std::move(route));
  };
  add(
      "/console", "findConsole", "Leads to the console.",
      [](const RequestPtr&, Responder responder) { responder.send(redirect()); }, "text/plain", 302);
  add("/console/", "getConsole", "The console, for a browser.", send_file, "text/html");
  add("/console/{file}", "getConsoleFile", "A file of the console.", send_file, "*/*");
  add("/console/{folder}/{file}", "getConsoleModule", "A file of the console.", send_file, "*/*");
}

}  // namespace barnabas::services::console
