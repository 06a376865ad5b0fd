// The settings of Kafka's StandardAuthorizer.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "broker/configs/config_layers.h"
#include "common/result.h"
#include "security/acl/acl_authorizer.h"

namespace barnabas::broker {

// Whether the key is a setting of the authorizer. These are no broker options: Kafka ignores them without an
// authorizer.
bool is_acl_setting(std::string_view key);

// From the static settings; nullopt without authorizer.class.name. The error is for the operator.
Result<std::optional<security::AclSettings>, std::string> acl_settings(const ConfigTexts& fixed);

}  // namespace barnabas::broker
