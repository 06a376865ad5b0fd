// The files with settings that owners mount or copy into the images of Kafka.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "broker/configs/config_layers.h"
#include "common/result.h"

namespace barnabas::apps {

// The line after which a file has what the container's variables say. That part is not the owner's.
inline constexpr std::string_view kGeneratedMark = "# The rest of this file is written at each start.\n";

// Copies of the image's files, to recognize changed ones: its own settings, and those in Kafka's folders.
inline constexpr const char* kShipped = "/usr/share/barnabas/server.properties";
inline constexpr const char* kShippedSample = "/usr/share/barnabas/sample.properties";

struct OwnersFile {
  enum class Use : std::uint8_t {
    kAlone,             // the variables do not count
    kShared,            // the variables complete it
    kWithoutVariables,  // the images that read it know no variables
    kNever,             // the images write it themselves
  };
  std::string path;
  Use use = Use::kShared;
  std::string content;        // without the generated part
  broker::ConfigTexts texts;  // as Kafka reads them
};

// The files at the paths of all images that differ from what this image has there, the preferred one first.
// The error names a file that cannot be read.
Result<std::vector<OwnersFile>, std::string> find_owners_files();

// The file that applies, if any.
const OwnersFile* choose_file(const std::vector<OwnersFile>& files, bool has_variables);

// Returns an error if a file restricts access in a way that `used` does not, and else an empty string.
std::string check_unused(const std::vector<OwnersFile>& files, const std::string& used_path,
                         const broker::ConfigTexts& used);

}  // namespace barnabas::apps
