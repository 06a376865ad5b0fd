// Finds rules that do not do what they seem to do.
#pragma once

#include <string>
#include <vector>

#include "proxy/settings.h"

namespace barnabas::proxy {

// An error if a topic that a rule of `encrypt` seems to give a key would get plain text; otherwise empty.
std::string check_encrypt_rules(const EncryptionSettings& settings);
// Warnings for patterns that look like regular expressions, and for rules that an earlier one with another
// effect hides.
std::vector<std::string> review_rules(const ClusterSettings& cluster);

}  // namespace barnabas::proxy
