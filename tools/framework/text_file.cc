#include "tools/framework/text_file.h"

#include <filesystem>

#include "common/file_reader.h"
#include "common/text.h"
#include "common/text_encoding.h"
#include "tools/framework/failure.h"

namespace barnabas::tools {
namespace {

std::string read_or_throw(const std::string& path, std::size_t most_bytes) {
  auto bytes = read_file_bytes(path, FileKind::kAny, most_bytes);
  if (bytes) return std::move(*bytes);
  if (!path_exists(path)) throw Failure("java.nio.file.NoSuchFileException", path);
  std::error_code ignored;
  throw Failure("java.io.IOException", std::filesystem::is_directory(path, ignored)
                                           ? concat(path, " (Is a directory)")
                                           : bytes.error());
}

}  // namespace

std::string read_text_file(const std::string& path) {
  constexpr std::size_t kMostDataBytes = 256 << 20;
  return read_or_throw(path, kMostDataBytes);
}

Properties read_command_config(const std::optional<std::string>& file) {
  if (!file) return {};
  const std::string text = read_or_throw(*file, kMostSettingsBytes);
  return parse_properties(is_utf8(text) ? text : latin1_to_utf8(text));
}

}  // namespace barnabas::tools
