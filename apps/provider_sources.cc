#include "apps/provider_sources.h"

#include <cstdlib>

#include "common/file_reader.h"

namespace barnabas::apps {

broker::ProviderSources provider_sources() {
  broker::ProviderSources sources;
  sources.variable = [](const std::string& name) -> std::optional<std::string> {
    const char* value = std::getenv(name.c_str());
    if (value == nullptr) return std::nullopt;
    return value;
  };
  sources.text = [](const std::string& path) { return read_file_text(path, FileKind::kRegular); };
  sources.bytes = [](const std::string& path) { return read_file_bytes(path, FileKind::kRegular); };
  return sources;
}

}  // namespace barnabas::apps
