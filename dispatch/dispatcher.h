// Decodes request frames and calls the handlers of their APIs.
#pragma once

#include <memory>

#include "common/clock.h"
#include "dispatch/api_table.h"
#include "dispatch/request_log.h"
#include "network/connection.h"
#include "security/authorizer.h"

namespace barnabas::dispatch {

// Stateless except for metrics and the request log; called by every network thread.
class Dispatcher {
 public:
  // All must outlive the dispatcher; `observer` and `log` may be null.
  Dispatcher(const ApiTable& apis, const Clock& clock, ReplyObserver* observer,
             const RequestLog* log = nullptr)
      : apis_(apis), clock_(clock), observer_(observer), log_(log) {}

  // Has handlers ask what clients may do, and counts what they use. Null: no limits. Both outlive the
  // dispatcher. Call before the first request.
  void guard(const security::Authorizer* authorizer, Quotas* quotas) {
    authorizer_ = authorizer;
    quotas_ = quotas;
  }

  // Runs the handler of the request in `frame` (without the length prefix) until it returns; it may answer
  // later. Closes the connection if the frame is malformed or its API or version is not served, as Kafka
  // does. Only ApiVersions at an unknown version is answered (KIP-511), so that a newer client can retry with
  // an older version. The handler may also take requests of the same API that have arrived on `connection`
  // after this one; null: there are none.
  void dispatch(std::shared_ptr<ClientConnection> client, SharedBytes frame, network::ResponseSlot slot,
                network::Connection* connection = nullptr) const;
  // Reports that a response was sent completely, `elapsed_ns` after it was given.
  void sent(protocol::ApiKey key, std::int64_t elapsed_ns) const {
    if (observer_ != nullptr) observer_->sent(key, elapsed_ns);
  }

 private:
  class Behind;
  // Null without a `handler_end`.
  std::unique_ptr<RequestTrace> trace(const ServedApi& served, const RequestContext& context,
                                      std::int32_t correlation_id, const HandlerEnd& handler_end) const;

  std::shared_ptr<Meter> meter(const RequestContext& context, std::size_t request_bytes) const {
    return quotas_ == nullptr ? nullptr : quotas_->meter(context, request_bytes);
  }

  const ApiTable& apis_;
  const Clock& clock_;
  ReplyObserver* observer_;
  const RequestLog* log_;
  const security::Authorizer* authorizer_ = nullptr;
  Quotas* quotas_ = nullptr;
};

}  // namespace barnabas::dispatch
