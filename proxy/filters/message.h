// The messages that filters work with.
#pragma once

#include "dispatch/fields/message.h"

namespace barnabas::proxy {

using dispatch::Field;
using dispatch::is_error_code;
using dispatch::Message;
using dispatch::Shape;

}  // namespace barnabas::proxy
