// Reads the settings of a consumer from the result of client_properties(). All functions throw Failure for
// invalid values.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/settings/properties.h"
#include "tools/clients/consumer.h"
#include "tools/clients/group_client.h"

namespace barnabas::tools {

// `bootstrap_servers` replaces the property of that name.
ConsumerSettings consumer_settings(const Properties& properties,
                                   std::optional<std::string> bootstrap_servers);
// The supported ones in a list of Java classes, as in partition.assignment.strategy.
std::vector<client::Assignor> assignors_in(std::string_view classes);
GroupSettings group_settings(std::string group, AdminSettings connection, const Properties& properties);

}  // namespace barnabas::tools
