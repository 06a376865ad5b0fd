// PLAIN (RFC 4616): the user's name and password.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>

#include "security/client_security.h"
#include "security/sasl/jaas.h"
#include "security/sasl/server.h"

namespace barnabas::security {

using Passwords = std::map<std::string, std::string, std::less<>>;  // by user

// The options user_NAME="PASSWORD" of each PlainLoginModule. Of two for one name, the first counts.
Passwords passwords_in(const JaasEntries& entries);

std::unique_ptr<SaslServer> plain_server(std::shared_ptr<const Passwords> passwords);
std::unique_ptr<SaslClient> plain_client(std::string user, std::string password);

}  // namespace barnabas::security
