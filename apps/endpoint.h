// How commands reach the HTTP endpoint of a node or a proxy.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "common/result.h"
#include "network/http/message.h"
#include "tools/framework/options.h"

namespace barnabas::apps {

// Adds --url to the options of our own commands. Refuses an address in any other place without repeating it,
// because it may have a password.
tools::Options endpoint_options(std::string_view purpose, std::vector<tools::Option> options,
                                tools::Arguments arguments);

struct Endpoint {
  std::string url;         // without the login, so that it may be printed
  std::string login = {};  // USER:PASSWORD
};

// The last "@" ends the login, so a password needs an escape only for "%". Refuses an invalid escape.
Endpoint endpoint_at(std::string_view address, const tools::Options& options);
// The one that the option, the variable or the default names.
Endpoint endpoint_of(const tools::Options& options);
// Whether the user has named brokers instead of an endpoint. Options count before variables.
bool asks_brokers(const tools::Options& options);

// Sends the login or else the token in BARNABAS_TOKEN, and blocks. The error is for the user; it ends with
// `hint` if nothing has answered.
Result<http::Response, std::string> ask_endpoint(const Endpoint& endpoint, std::string method,
                                                 const std::string& target, std::string_view hint);

}  // namespace barnabas::apps
