// Reads from a socket in large pieces on behalf of OpenSSL.
#pragma once

#include "security/tls/openssl.h"

namespace barnabas::security {

// Returns a source that receives up to 64 KiB at a time, or null without memory. It has a buffer only while
// bytes are unread; BIO_pending() is their number. The socket must outlive it.
//
// OpenSSL's own read-ahead moves all unread bytes to the start of its buffer for each record. That is
// expensive with librdkafka, which sends hundreds of short records in a large request.
BioPtr read_ahead_of(int socket);

}  // namespace barnabas::security
