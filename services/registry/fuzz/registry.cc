// Fuzzes the routes and the records of the topic. Each line is a request, "METHOD TARGET<tab>BODY", or a
// record, "KEY<tab>VALUE". The registry must be able to read what it writes.
#include "common/assert.h"
#include "services/registry/tests/support.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace barnabas;
  registry::LocalRegistry local;
  for (const std::string& line : split(as_text({data, size}), '\n')) {
    const std::size_t tab = line.find('\t');
    const std::string head = line.substr(0, tab);
    const auto rest = tab == std::string::npos ? std::nullopt : std::optional(line.substr(tab + 1));
    if (head.starts_with('{'))
      local.write({head, rest});
    else
      local.ask(head, rest.value_or(""));
  }
  ASSERT(local.skipped.empty());
  return 0;
}
