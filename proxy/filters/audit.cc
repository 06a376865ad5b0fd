#include "proxy/filters/audit.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

#include "common/encoding/json.h"
#include "common/logging.h"

namespace barnabas::proxy {
namespace {

const Logger audit_logger("proxy.audit");

}  // namespace

void Audit::write(const Requester& who, const AuditEvent& event) {
  const bool is_change = event.event == "change";
  const bool is_routine = is_change || event.result == "accepted";
  const std::pair<const char*, std::string_view> fields[] = {
      {"cluster", cluster_},        {"event", event.event},   {"result", event.result},
      {"principal", who.principal}, {"address", who.address}, {"client_id", who.client_id},
      {"tenant", event.tenant},     {"api", event.api},       {"operation", event.operation},
      {"resource", event.resource}, {"name", event.name},     {"rule", event.rule},
      {"detail", event.detail}};
  std::size_t hash = 0;
  for (const auto& [key, text] : fields) hash = hash * 31 + std::hash<std::string_view>()(text);
  std::int64_t repeats = 0, left_out = 0;
  {
    const MutexLock lock(mutex_);
    ++counts_[{std::string(event.event), std::string(event.result), std::string(event.rule)}];
    if (!is_routine) remember(hash, fields);
    if (level_ < (is_routine ? AuditLevel::kAll : AuditLevel::kRefusals)) return;
    if (!is_change) {
      const std::int64_t now = clock_.monotonic_ms();
      const auto seen = seen_.find(hash);
      if (seen != seen_.end() && now - seen->second.logged_ms < kFoldedMs) {
        ++seen->second.repeats;
        return;
      }
      if (std::exchange(second_, now / 1000) != now / 1000) lines_ = 0;
      if (++lines_ > kLinesPerSecond) {
        ++left_out_;
        return;
      }
      if (seen != seen_.end()) repeats = seen->second.repeats;
      if (seen_.size() >= kMaxSeen) seen_.clear();
      seen_[hash] = {now, 0};
    }
    left_out = std::exchange(left_out_, 0);
  }
  json::Value line;
  for (const auto& [key, text] : fields)
    if (!text.empty()) line[key] = text.substr(0, kMaxTextBytes);
  if (repeats > 0) line["repeats"] = repeats;
  if (left_out > 0) line["left_out"] = left_out;
  audit_logger.info(json::print(line));
}

void Audit::remember(std::size_t hash, std::span<const std::pair<const char*, std::string_view>> fields) {
  if (const auto known = std::ranges::find(refusals_, hash, &Refused::hash); known != refusals_.end()) {
    std::rotate(known, known + 1, refusals_.end());
  } else {
    if (refusals_.size() == kMaxRefusals) refusals_.erase(refusals_.begin());
    Refused& added = refusals_.emplace_back();
    added.hash = hash;
    for (const auto& [key, text] : fields) added.fields.emplace_back(key, text.substr(0, kMaxTextBytes));
  }
  ++refusals_.back().count;
  refusals_.back().last_ms = clock_.wall_ms();
}

std::vector<Audit::Refused> Audit::refusals() const {
  const MutexLock lock(mutex_);
  return refusals_;
}

Audit::Counts Audit::counts() const {
  const MutexLock lock(mutex_);
  return counts_;
}

}  // namespace barnabas::proxy
