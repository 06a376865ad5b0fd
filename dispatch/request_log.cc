#include "dispatch/request_log.h"

#include "common/logging.h"

namespace barnabas::dispatch {
namespace {

const Logger request_logger("kafka.request.logger");

}  // namespace

bool RequestLog::is_on() {
  return request_logger.writes(LogLevel::kDebug);
}

void RequestLog::write(const std::string& line) const {
  request_logger.debug(line);
}

}  // namespace barnabas::dispatch
