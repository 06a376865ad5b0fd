// The environment variables and files that configuration providers read.
#pragma once

#include "broker/configs/config_providers.h"

namespace barnabas::apps {

// Files are limited to the size in common/file_reader.h.
broker::ProviderSources provider_sources();

}  // namespace barnabas::apps
