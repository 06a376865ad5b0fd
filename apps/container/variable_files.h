// Variables whose values are in files, as Docker's secrets are.
#pragma once

#include <string>
#include <vector>

#include "apps/container/settings.h"
#include "common/settings/options.h"

namespace barnabas::apps {

// Sets NAME to the content of the file that NAME_FILE names, for each NAME that is known, as bitnami/kafka
// does. A file that does not exist is a warning, and the variable stays as it is, unless it is about access.
// That, and a file that cannot be read, is an error.
Result<Variables, std::string> with_file_contents(const Variables& variables, const OptionRegistry& options,
                                                  const ContainerFacts& facts,
                                                  std::vector<std::string>& warnings);

}  // namespace barnabas::apps
