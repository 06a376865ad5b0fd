// The options that rpk keeps in files.
#pragma once

#include <map>
#include <string>

namespace barnabas::tools::rpk {

// By the keys of -X. Without a name: those of the current profile, or else of the section rpk in
// redpanda.yaml. `given_file` takes the place of both files.
std::map<std::string, std::string> read_profile(const std::string& name, const std::string& given_file = {});

}  // namespace barnabas::tools::rpk
