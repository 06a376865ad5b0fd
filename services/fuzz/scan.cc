// Fuzzes what a scan does with a record. The first line is the filter or a write id, and the rest is the
// value.
#include <cstddef>
#include <cstdint>

#include "common/encoding/json.h"
#include "services/admin/cluster/write_id.h"
#include "services/admin/scan/condition.h"
#include "services/admin/scan/formats.h"
#include "services/admin/scan/lines.h"
#include "services/admin/scan/text_search.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace barnabas;  // NOLINT: one short program
  const std::string_view input = as_text({data, size});
  const std::string filter(input.substr(0, input.find('\n')));
  const services::Record record{.value = Buffer(data + std::min(filter.size() + 1, size), data + size)};
  if (const auto holds = services::scan::parse_condition(filter)) (*holds)(record);
  const bool is_found = services::scan::TextSearch({.text = filter, .ignore_case = true}).matches(record);
  if (!is_found && as_text(*record.value).contains(filter)) __builtin_trap();
  if (const auto text = services::scan::message_pack_json(*record.value); text && !json::is_valid(*text))
    __builtin_trap();
  using services::cluster::WriteId;
  if (const auto id = WriteId::parse(filter); id && WriteId::parse(id->to_string()) != id) __builtin_trap();
  if (services::scan::line_breaks_before_values(std::string(input)).size() > 3 * size) __builtin_trap();
  return 0;
}
