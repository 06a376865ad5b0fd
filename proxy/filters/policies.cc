#include "proxy/filters/policies.h"

#include <algorithm>
#include <limits>

#include "common/strings/name_hint.h"
#include "common/strings/text.h"
#include "proxy/filters/rule_text.h"

namespace barnabas::proxy {
namespace {

constexpr double kInfinite = std::numeric_limits<double>::infinity();

// The settings of a topic whose values are numbers.
constexpr std::string_view kNumericConfigs[] = {"compression.gzip.level",
                                                "compression.lz4.level",
                                                "compression.zstd.level",
                                                "delete.retention.ms",
                                                "file.delete.delay.ms",
                                                "flush.messages",
                                                "flush.ms",
                                                "index.interval.bytes",
                                                "local.retention.bytes",
                                                "local.retention.ms",
                                                "max.compaction.lag.ms",
                                                "max.message.bytes",
                                                "message.timestamp.after.max.ms",
                                                "message.timestamp.before.max.ms",
                                                "min.cleanable.dirty.ratio",
                                                "min.compaction.lag.ms",
                                                "min.insync.replicas",
                                                "retention.bytes",
                                                "retention.ms",
                                                "segment.bytes",
                                                "segment.index.bytes",
                                                "segment.jitter.ms",
                                                "segment.ms"};

}  // namespace

bool ConfigRange::contains(std::string_view value) const {
  constexpr double kAsRetention = -2;
  auto number = parse_number<double>(trim(value));
  if (!number) return false;
  if (key.starts_with("local.retention.") && *number == kAsRetention) return true;
  if (key.contains("retention.") && *number < 0) number = kInfinite;
  return *number >= least && *number <= most;
}

Result<ConfigRange, std::string> parse_config_range(std::string_view text) {
  const auto words = rule_words(text);
  const bool reports_only = words && words->size() == 2 && words->back().text == "report";
  if (!words || (words->size() != 1 && !reports_only) || !words->front().text.contains('='))
    return unexpected(concat("'", text, "' is not KEY=LEAST-MOST, such as retention.ms=3600000-604800000"));
  const std::string_view key = words->front().key(), value = words->front().value();
  const std::vector<std::string_view> known(std::begin(kNumericConfigs), std::end(kNumericConfigs));
  if (std::ranges::find(known, key) == known.end())
    return unexpected(
        concat("'", key, "' is not a setting of topics with a number. ", name_hint(key, known, "keys")));
  const auto dash = value.find('-');
  const std::string_view first = value.substr(0, dash);
  const std::string_view last = dash == std::string_view::npos ? first : value.substr(dash + 1);
  const auto least = parse_number<double>(first);
  const auto most = last.empty() ? kInfinite : parse_number<double>(last);
  if (!least || !most || !(*least <= *most))
    return unexpected(concat("'", value, "' is neither a number nor a range such as 1-50 or 2-"));
  const std::string range = last.empty()    ? concat("at least ", first)
                            : first == last ? std::string(first)
                                            : concat(first, " to ", last);
  return ConfigRange{std::string(text), std::string(key), range, *least, *most, reports_only};
}

}  // namespace barnabas::proxy
