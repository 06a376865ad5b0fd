// The first bytes of a connection to a port for several clusters.
#include "proxy/sni/client_hello.h"

#include <cstdlib>

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using barnabas::proxy::server_name_in;
  const auto name = server_name_in({data, size}), early = server_name_in({data, size / 2});
  // Later bytes do not change a decision, and there is one at the limit.
  if ((early && early != name) || (!name && size >= barnabas::proxy::kMaxHelloBytes)) std::abort();
  return 0;
}
