// The rules for the settings of tiered storage.
#pragma once

#include <map>
#include <string>

#include "broker/configs/config_validation.h"

namespace barnabas::broker {

// `all` are the valid settings of a topic.
ConfigVerdict check_tiered_topic(const ConfigLayers& layers, const ConfigTexts& all);

// The static settings of the object store. Those of Aiven's plugin get the prefix "rsm.config.".
std::map<std::string, std::string> object_store_settings(const ConfigLayers& layers);

}  // namespace barnabas::broker
