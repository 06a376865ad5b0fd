#include "tools/framework/text_file.h"

#include <filesystem>

#include "common/settings/file_reader.h"
#include "common/settings/settings_reader.h"
#include "common/strings/text.h"
#include "tools/framework/failure.h"

namespace barnabas::tools {
namespace {

constexpr std::size_t kMaxDataBytes = 256 << 20;

template <class T>
T content_or_throw(Result<T, std::string> content, const std::string& path) {
  if (content) return std::move(*content);
  if (!path_exists(path)) throw Failure("java.nio.file.NoSuchFileException", path);
  std::error_code ignored;
  throw Failure("java.io.IOException", std::filesystem::is_directory(path, ignored)
                                           ? concat(path, " (Is a directory)")
                                           : content.error());
}

}  // namespace

std::string read_text_file(const std::string& path) {
  return content_or_throw(read_file_text(path, FileKind::kAny, kMaxDataBytes), path);
}

Properties read_command_config(const std::optional<std::string>& file) {
  if (!file) return {};
  return content_or_throw(SettingsText::read(*file), *file).detected();
}

}  // namespace barnabas::tools
