// Finds rules that do not do what they seem to do.
#pragma once

#include <string>
#include <vector>

#include "proxy/settings.h"

namespace barnabas::proxy {

// Warnings for patterns that look like regular expressions, and for rules that an earlier one with another
// effect hides.
std::vector<std::string> review_rules(const ClusterSettings& cluster);

}  // namespace barnabas::proxy
