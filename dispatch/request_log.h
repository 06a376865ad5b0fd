// The request log: one line for each request at DEBUG under kafka.request.logger, in Kafka's format.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "common/clock.h"
#include "dispatch/request_trace.h"

namespace barnabas::dispatch {

// Thread-safe. While the log is off, each request costs one check of the logger's level.
class RequestLog {
 public:
  // Returns the topic's name, or an empty string for an unknown id. Newer requests contain only ids.
  using TopicNames = std::function<std::string(const Uuid&)>;

  // `clock` must outlive the log, and the log all traces.
  RequestLog(const Clock& clock, TopicNames names) : clock_(clock), names_(std::move(names)) {}

  // Whether DEBUG is enabled. The level may change at any time.
  static bool is_on();

  const Clock& clock() const { return clock_; }
  std::string name_of(const Uuid& topic_id) const { return names_ ? names_(topic_id) : std::string(); }
  void write(const std::string& line) const;

 private:
  const Clock& clock_;
  const TopicNames names_;
};

}  // namespace barnabas::dispatch
