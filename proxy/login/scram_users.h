// The users of SCRAM in a file. It has their keys, from which nobody can compute the passwords.
#pragma once

#include <map>
#include <string>
#include <utility>

#include "common/result.h"
#include "common/settings/properties.h"
#include "security/sasl/scram.h"

namespace barnabas::proxy {

using ScramUsers = std::map<std::pair<security::ScramHash, std::string>, security::ScramKeys>;

// Reads the settings "scram-sha-256.user.NAME", whose values have the format in which Kafka kept the keys in
// ZooKeeper: "salt=...,stored_key=...,server_key=...,iterations=4096". The error names the setting, but never
// has its value.
Result<ScramUsers, std::string> scram_users_in(const Properties& properties);

// Such a setting as a line for the file, with a new salt.
std::string scram_user_line(security::ScramHash hash, const std::string& user, const std::string& password);

}  // namespace barnabas::proxy
