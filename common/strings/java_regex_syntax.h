// Translates the syntax of java.util.regex where PCRE2 would refuse or misread it.
#pragma once

#include <string>
#include <string_view>

#include "common/result.h"

namespace barnabas {

// Handles nested and intersected classes, Java's names of classes, \uXXXX, octal escapes and flags. The
// groups keep their numbers. Most invalid patterns pass, and PCRE2 refuses them.
Result<std::string, std::string> pcre_pattern_of(std::string_view java);

}  // namespace barnabas
