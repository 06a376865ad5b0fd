// The files of pages/, which embed.cmake compiles into the program.
#pragma once

#include <span>
#include <string_view>

namespace barnabas::services::console {

struct File {
  std::string_view name;  // "views/topics.js"
  std::string_view content;
};

std::span<const File> files();

}  // namespace barnabas::services::console
