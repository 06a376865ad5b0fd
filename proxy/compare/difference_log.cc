#include "proxy/compare/difference_log.h"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "common/encoding/json.h"
#include "common/logging.h"

namespace barnabas::proxy::compare {
namespace {

const Logger difference_logger("proxy.compare");

using Json = json::Value;

Json json_of(const Value& value) {
  if (std::holds_alternative<std::monostate>(value)) return nullptr;
  if (const auto* number = std::get_if<std::int64_t>(&value)) return *number;
  return to_text(value);
}

Json json_of(std::string_view api, std::int16_t version, const Difference& difference) {
  return {{"api", api},
          {"version", version},
          {"field", difference.path},
          {"first", json_of(difference.first)},
          {"second", json_of(difference.second)}};
}

}  // namespace

Json to_json(const SeenDifference& seen) {
  Json json = json_of(seen.api, seen.version, seen.difference);
  json["count"] = seen.count;
  return json;
}

void DifferenceLog::add(std::string_view api, std::int16_t version, const Difference& difference) {
  const std::int64_t now_ms = clock_.wall_ms();
  const MutexLock lock(mutex_);
  const auto same = std::ranges::find_if(seen_, [&](const SeenDifference& each) {
    return each.api == api && each.difference.path == difference.path;
  });
  std::int64_t count = 1;
  if (same != seen_.end()) {
    count += same->count;
    seen_.erase(same);
  }
  seen_.push_front({api, version, difference, count, now_ms});
  if (seen_.size() > kMaxPlaces) seen_.pop_back();

  if (now_ms / 1000 != second_) {
    second_ = now_ms / 1000;
    lines_ = 0;
  }
  if (++lines_ > kLinesPerSecond) {
    ++unwritten_;
    return;
  }
  Json line{{"cluster", cluster_}};
  line.update(json_of(api, version, difference));
  if (unwritten_ > 0) line["not_logged_before"] = std::exchange(unwritten_, 0);
  difference_logger.info(json::print(line));
}

std::vector<SeenDifference> DifferenceLog::latest() const {
  const MutexLock lock(mutex_);
  return {seen_.begin(), seen_.end()};
}

}  // namespace barnabas::proxy::compare
