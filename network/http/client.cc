#include "network/http/client.h"

#include "common/strings/letter_case.h"
#include "common/strings/text.h"
#include "network/http/client_url.h"
#include "network/http/connection_pool.h"

namespace barnabas::http {

Result<Response, std::string> fetch(ClientRequest request) {
  const auto deadline = std::chrono::steady_clock::now() + request.timeout;
  auto url = address_of(request.url, nullptr);
  if (!url) return unexpected(std::move(url.error()));
  for (int redirects = 0;; ++redirects) {
    const auto failure = [&url](const auto&... why) {
      return unexpected(concat(origin_of(*url), ": ", why...));
    };
    request.url = std::string_view(url->buffer());
    request.timeout =
        std::chrono::ceil<std::chrono::milliseconds>(deadline - std::chrono::steady_clock::now());
    auto reply = ConnectionPool(0).send(request);
    if (!reply) return unexpected(std::move(reply.error()));
    const int status = reply->status;
    const std::string_view location = reply->header("location");
    const bool keeps_method = status == 307 || status == 308;
    if (location.empty() || !(keeps_method || (status >= 301 && status <= 303)))
      return Response{status, std::move(reply->body)};
    if (redirects == kMaxRedirects) return failure("it redirects more than ", kMaxRedirects, " times");
    auto next = address_of(location, &*url);
    if (!next) return failure("it redirects, but ", next.error());
    if (is_secure(*url) && !is_secure(*next)) return failure("it redirects to an address without TLS");
    if (origin_of(*next) != origin_of(*url))
      std::erase_if(request.headers,
                    [](const auto& one) { return lower_case(one.first) == "authorization"; });
    if (!keeps_method) {
      request.method = "GET";
      request.body.clear();
    }
    url = std::move(next);
  }
}

}  // namespace barnabas::http
