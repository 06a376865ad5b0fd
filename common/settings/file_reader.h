// Reads whole files that users name: settings, certificates, plans. The files of logs belong to storage/.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "common/result.h"

namespace barnabas {

inline constexpr std::size_t kMaxSettingsBytes = 1 << 20;

enum class FileKind : std::uint8_t {
  kAny,      // also a pipe, as in `barnabas server <(make-settings)`
  kRegular,  // or a link to one; reading anything else could block
};

// Returns the bytes of a file of up to `most_bytes`, a multiple of 1 MiB. The error is a sentence that names
// the path.
Result<std::string, std::string> read_file_bytes(const std::string& path, FileKind kind = FileKind::kAny,
                                                 std::size_t most_bytes = kMaxSettingsBytes);
// Returns the file's text in UTF-8; see text_of_file().
Result<std::string, std::string> read_file_text(const std::string& path, FileKind kind = FileKind::kAny,
                                                std::size_t most_bytes = kMaxSettingsBytes);

// False only if it is certain that nothing has this path.
bool path_exists(const std::string& path);
// A text that differs after the file was changed or replaced; empty if there is no such file.
std::string file_stamp(const std::string& path);

}  // namespace barnabas
