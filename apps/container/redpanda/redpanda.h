// The settings of a broker from the flags and files of `redpanda start`.
#pragma once

#include <span>
#include <string>

#include "apps/container/settings.h"

namespace barnabas::apps {

// `words` follow "start". Reads the files in /etc/redpanda through `facts`. The error is a sentence; a
// setting that restricts access and cannot take effect is one.
Result<ContainerSettings, std::string> redpanda_settings(std::span<const std::string> words,
                                                         const Variables& variables,
                                                         const ContainerFacts& facts);

}  // namespace barnabas::apps
