#include "tools/rpk/dead_letters.h"

#include <algorithm>

#include "common/bytes.h"
#include "common/strings/text.h"

namespace barnabas::tools::rpk {
namespace {

struct OriginHeaders {
  std::string_view topic, partition;
  bool is_big_endian;  // otherwise the partition is decimal text
};

constexpr OriginHeaders kOriginHeaders[] = {
    {"kafka_dlt-original-topic", "kafka_dlt-original-partition", true},  // DeadLetterPublishingRecoverer
    {"kafka_original-topic", "kafka_original-partition", true},          // @RetryableTopic
    {"__connect.errors.topic", "__connect.errors.partition", false}};    // DeadLetterQueueReporter

constexpr std::string_view kFailurePrefixes[] = {"kafka_dlt-",       "kafka_original-",
                                                 "kafka_exception-", "kafka_key-exception-",
                                                 "retry_topic-",     "springDeserializerException",
                                                 "__connect.errors."};

std::optional<std::int32_t> partition_in_header(ByteView bytes, bool is_big_endian) {
  if (!is_big_endian) return parse_number<std::int32_t>(as_text(bytes));
  return bytes.size() == 4 ? std::optional(load_be<std::int32_t>(bytes.data())) : std::nullopt;
}

}  // namespace

Result<LetterOrigin, std::string> origin_of_letter(const std::vector<services::RecordHeader>& headers) {
  for (auto header = headers.rbegin(); header != headers.rend(); ++header) {
    const auto* names =
        std::ranges::find(kOriginHeaders, std::string_view(header->first), &OriginHeaders::topic);
    if (names == std::end(kOriginHeaders) || !header->second || header->second->empty()) continue;
    LetterOrigin origin{std::string(as_text(*header->second))};
    const auto number = std::find_if(headers.rbegin(), headers.rend(),
                                     [names](const auto& one) { return one.first == names->partition; });
    if (number == headers.rend() || !number->second) return origin;
    origin.partition = partition_in_header(*number->second, names->is_big_endian);
    if (origin.partition < 0)
      return unexpected(concat("The header ", names->partition, " has no partition."));
    return origin;
  }
  return unexpected(std::string("No header of Spring Kafka or Kafka Connect names its topic."));
}

bool is_failure_header(std::string_view name) {
  return std::ranges::any_of(kFailurePrefixes,
                             [name](std::string_view prefix) { return name.starts_with(prefix); });
}

}  // namespace barnabas::tools::rpk
