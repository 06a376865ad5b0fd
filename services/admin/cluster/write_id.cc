#include "services/admin/cluster/write_id.h"

#include <vector>

#include "common/strings/text.h"

namespace barnabas::services::cluster {

// "PRODUCER_EPOCH_COUNT_DIGEST", and after dots "PARTITION" or "PARTITION_POSITION_SEQUENCE".
std::string WriteId::to_string() const {
  std::string text = concat(producer.id, '_', producer.epoch, '_', count, '_', digest);
  for (const std::int32_t partition : avoided) text += concat('.', partition);
  for (const auto& [partition, done] : unfinished)
    text += concat('.', partition, '_', done.position, '_', done.sequence);
  return text;
}

std::optional<WriteId> WriteId::parse(std::string_view text) {
  const std::vector<std::string> parts = split(text, '.');
  const std::vector<std::string> head = split(parts.empty() ? "" : parts.front(), '_');
  if (head.size() != 4) return std::nullopt;
  bool is_valid = true;
  const auto read = [&is_valid]<class Number>(const std::string& digits, Number least) {
    const auto number = parse_number<Number>(digits);
    is_valid = is_valid && number >= least;
    return number.value_or(least);
  };
  WriteId id{{read(head[0], std::int64_t{-1}), read(head[1], std::int16_t{-1})},
             read(head[2], 0),
             read(head[3], std::uint64_t{0})};
  for (std::size_t at = 1; at < parts.size(); ++at) {
    const std::vector<std::string> numbers = split(parts[at], '_');
    if (numbers.size() == 1) {
      id.avoided.insert(read(numbers[0], 0));
      continue;
    }
    if (numbers.size() != 3) return std::nullopt;
    const Progress done{read(numbers[1], 0), read(numbers[2], 0)};
    is_valid = is_valid && done.sequence <= done.position;
    id.unfinished[read(numbers[0], 0)] = done;
  }
  return is_valid ? std::optional(std::move(id)) : std::nullopt;
}

}  // namespace barnabas::services::cluster
