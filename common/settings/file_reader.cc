#include "common/settings/file_reader.h"

#include <sys/stat.h>

#include <array>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <memory>

#include "common/encoding/text_encoding.h"
#include "common/strings/text.h"

namespace barnabas {

Result<std::string, std::string> read_file_bytes(const std::string& path, FileKind kind,
                                                 std::size_t most_bytes) {
  const auto failure = [&path] {
    return unexpected(concat("cannot read ", path, ": ", std::strerror(errno)));
  };
  struct stat status{};
  if (::stat(path.c_str(), &status) != 0) return failure();
  if (S_ISDIR(status.st_mode))
    return unexpected(concat(path, " is a directory. Docker creates one if the file to mount is missing"));
  if (kind == FileKind::kRegular && !S_ISREG(status.st_mode))
    return unexpected(concat(path, " is not a regular file"));
  const auto close = [](std::FILE* open) { std::fclose(open); };
  const std::unique_ptr<std::FILE, decltype(close)> file(std::fopen(path.c_str(), "rbe"));
  if (!file) return failure();
  const bool is_too_large = static_cast<std::size_t>(status.st_size) > most_bytes;
  std::string bytes;
  std::array<char, 16384> piece;
  while (!is_too_large && bytes.size() <= most_bytes && std::feof(file.get()) == 0) {
    bytes.append(piece.data(), std::fread(piece.data(), 1, piece.size(), file.get()));
    if (std::ferror(file.get()) != 0) return failure();
  }
  if (is_too_large || bytes.size() > most_bytes)
    return unexpected(concat(path, " is larger than ", most_bytes >> 20, " MiB, the limit for such files"));
  return bytes;
}

Result<std::string, std::string> read_file_text(const std::string& path, FileKind kind,
                                                std::size_t most_bytes) {
  auto bytes = read_file_bytes(path, kind, most_bytes);
  if (!bytes) return bytes;
  auto text = text_of_file(std::move(*bytes));
  if (!text) return unexpected(concat(path, " ", text.error()));
  return text;
}

bool path_exists(const std::string& path) {
  struct stat status{};
  return ::stat(path.c_str(), &status) == 0 || (errno != ENOENT && errno != ENOTDIR);
}

std::string file_stamp(const std::string& path) {
  struct stat file{};
  if (::stat(path.c_str(), &file) != 0) return {};
  return concat(file.st_ino, " ", file.st_size, " ", file.st_mtim.tv_sec, " ", file.st_mtim.tv_nsec);
}

}  // namespace barnabas
