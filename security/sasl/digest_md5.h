// The client's side of DIGEST-MD5 (RFC 2831), with which ZooKeeper checks passwords.
#pragma once

#include <memory>
#include <string>

#include "security/client_security.h"

namespace barnabas::security {

// `service` is "zookeeper/HOST". Authenticates only, without a security layer.
std::unique_ptr<SaslClient> digest_md5_client(std::string user, std::string password, std::string service);

}  // namespace barnabas::security
