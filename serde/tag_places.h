// What the walks of the formats report to tags.cc.
#pragma once

#include <initializer_list>
#include <string>
#include <vector>

#include "common/function_ref.h"

namespace barnabas::serde {

// The walks skip records and fields with longer paths, since each field repeats the path of its record.
inline constexpr std::size_t kMaxTagPathBytes = 4000;

// Gets each record and field with its usual path, followed by its other ones. Returns whether it has changed
// the tags.
using TagVisitor = FunctionRef<bool(bool is_field, std::initializer_list<std::string> paths,
                                    std::vector<std::string>& tags)>;

}  // namespace barnabas::serde
