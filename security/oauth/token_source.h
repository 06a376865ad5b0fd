// Where a client gets its tokens.
#pragma once

#include <string>
#include <string_view>

#include "common/result.h"
#include "security/sasl/jaas.h"
#include "security/sasl/oauthbearer.h"
#include "security/setting_lookup.h"

namespace barnabas::security {

// The error of oauthbearer_logins if neither the settings nor the entry say where tokens come from.
inline constexpr std::string_view kNoTokenSource =
    "a login with OAUTHBEARER needs sasl.oauthbearer.token.endpoint.url, or "
    "unsecuredLoginStringClaim_sub=\"USER\" in the JAAS entry";

// From sasl.oauthbearer.token.endpoint.url: a file with a token, which is read for each login, or an identity
// provider, which is asked now and again before a token ends. Without that setting, the tokens have no
// signature, and the options unsecuredLoginStringClaim_NAME="VALUE" of `entry` are their content. Extensions
// are the options extension_NAME, or unsecuredLoginExtension_NAME.
Result<BeginLogin, std::string> oauthbearer_logins(const SettingLookup& settings, const JaasEntry& entry);

}  // namespace barnabas::security
