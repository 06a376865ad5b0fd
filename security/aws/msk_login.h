// Logins to Amazon MSK with the keys of IAM.
#pragma once

#include <string_view>

#include "security/aws/key_source.h"
#include "security/client_security.h"
#include "security/setting_lookup.h"

namespace barnabas::security::aws {

// Whether a client's settings ask for this login: by the mechanism AWS_MSK_IAM, or by OAUTHBEARER with the
// callback handler of AWS's library for Java.
bool is_msk_login(std::string_view mechanism, const SettingLookup& settings);

// Looks for keys when a login needs them. The region is that in the broker's name, else the default one.
BeginLogin msk_logins(std::string_view mechanism, JaasEntry entry, Surroundings around);

}  // namespace barnabas::security::aws
