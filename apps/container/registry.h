// The image in place of schema registries, cp-kafka-rest, web consoles and ZooKeeper.
#pragma once

#include <functional>
#include <span>
#include <string>

#include "apps/container/services.h"
#include "apps/container/variables.h"
#include "common/settings/file_reader.h"
#include "common/settings/properties.h"

namespace barnabas::apps {

// PREFIX_A_B is a.b, with "__" for "_" and "___" for "-". Leaves out empty values. The prefix may also
// be written in lower case and with dots.
Properties properties_of_variables(const Variables& variables, std::string_view prefix);

using PathExists = std::function<bool(const std::string& path)>;

// The registry's settings in SCHEMA_REGISTRY_*. Throws consoles::Refusal if it cannot read a NAME_FILE.
Properties registry_properties(const Variables& variables, const PathExists& exists = path_exists);

// Runs any service but the broker, and returns the exit code. `arguments` are those of `barnabas registry`,
// of `barnabas rest-proxy`, or of the replaced console.
int start_beside_broker(StackService service, std::span<const std::string> arguments);

}  // namespace barnabas::apps
