// Fuzzes the readers of what a ZooKeeper server sends, and of the setting zookeeper.connect. The first byte
// chooses the reader.
#include <cstddef>
#include <cstdint>

#include "client/zookeeper/acl_nodes.h"
#include "client/zookeeper/ensemble.h"
#include "client/zookeeper/messages.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace barnabas;                     // NOLINT: one short program
  using namespace barnabas::client::zookeeper;  // NOLINT
  if (size < 1) return 0;
  const ByteView bytes(data + 1, size - 1);
  JuteReader reader(bytes);
  if (data[0] == '/') {  // a path, a space and the node's ACLs
    const std::string text(as_text({data, size}));
    const std::size_t space = text.find(' ');
    const StoredAcls acls = acls_of({{text.substr(0, space), text.substr(space + 1)}});
    if (!acls.damaged.empty() && (acls.rules.size() != 1 || acls.rules.front().allows)) __builtin_trap();
    return 0;
  }
  switch (data[0] % 5) {
    case 0:
      (void)read_connect_response(bytes);
      break;
    case 1:
      (void)read_event(reader);
      break;
    case 2:
      if (read_answer_header(reader)) (void)read_node(reader);
      break;
    case 3:
      if (read_answer_header(reader) && reader.texts().size() > size) __builtin_trap();
      break;
    default:
      if (const auto ensemble = parse_ensemble(as_text(bytes)))
        if (!parse_ensemble(ensemble->to_string())) __builtin_trap();
  }
  return 0;
}
