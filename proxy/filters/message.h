// The messages that filters work with.
#pragma once

#include "api/fields/message.h"

namespace barnabas::proxy {

using api::Field;
using api::is_error_code;
using api::Message;
using api::Shape;

}  // namespace barnabas::proxy
