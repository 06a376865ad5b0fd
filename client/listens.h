// A probe of a server's port.
#pragma once

#include "client/metadata.h"

namespace barnabas::client {

// Whether a program accepts connections at the address. Blocks for the name, and for up to half a second at
// each of its addresses.
bool listens(const Address& address);

}  // namespace barnabas::client
