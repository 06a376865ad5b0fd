// Numbers as Java prints them.
#pragma once

#include <string>

namespace barnabas {

// "1024.0", "1.0E7", "NaN"
std::string java_double(double value);
std::string java_float(float value);

}  // namespace barnabas
