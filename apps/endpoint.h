// How commands reach the HTTP endpoint of a node or a proxy.
#pragma once

#include <string>
#include <string_view>

#include "common/result.h"
#include "network/http/message.h"
#include "tools/framework/options.h"

namespace barnabas::apps {

inline constexpr tools::Option kUrl{
    "url", "URL",
    "The HTTP endpoint: http://[user:password@]host:port. Default: BARNABAS_URL, or http://127.0.0.1:9080."};

std::string endpoint_url(const tools::Options& options);
// Whether the user has named brokers instead of an endpoint. Options count before variables.
bool asks_brokers(const tools::Options& options);

// Sends the login in `url` or else the token in BARNABAS_TOKEN, and blocks. The error is for the user; it
// ends with `hint` if nothing has answered.
Result<http::Response, std::string> ask_endpoint(std::string url, std::string method,
                                                 const std::string& target, std::string_view hint);

}  // namespace barnabas::apps
