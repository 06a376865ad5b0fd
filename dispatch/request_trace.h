// Collects what the request log shows about one request.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "common/clock.h"
#include "common/uuid.h"
#include "dispatch/request_context.h"
#include "network/response_slot.h"
#include "protocol/api_list.h"

namespace barnabas::dispatch {

class RequestLog;

// The time at which a handler returned, 0 before that. Shared by the traces of all requests that the handler
// took.
using HandlerEnd = std::shared_ptr<std::atomic<std::int64_t>>;

// Owned by the reply, then by the response being sent: one thread at a time. Writes the line when the last
// byte of the response has been sent, or in the destructor if that does not happen.
class RequestTrace final : public network::SentObserver {
 public:
  RequestTrace(const RequestLog& log, const protocol::ApiInfo& api, const RequestContext& context,
               std::int32_t correlation_id, HandlerEnd handler_end);
  ~RequestTrace() override;

  // Notes the topics of the request or, if it names none (as in a fetch session), those of the response.
  template <class Message>
  void add_topics(const Message& message) {
    const auto add = [this](std::string_view name, const Uuid& id, std::int32_t partition) {
      add_partition(name, id, partition);
    };
    if constexpr (requires { message.for_each_topic(add); }) {
      if (topics_.empty()) message.for_each_topic(add);
    }
  }
  void add_error(std::int16_t code) { ++errors_[code]; }
  // Notes that the request was answered with `bytes` bytes; 0 if the client expects no response.
  void replied(std::size_t bytes);
  void closed(std::string_view reason) { close_reason_ = reason; }
  void sent(std::int64_t elapsed_ns) override;

 private:
  struct Topic {
    std::string name;
    Uuid id;
    std::vector<std::int32_t> partitions;
  };
  void add_partition(std::string_view name, const Uuid& id, std::int32_t partition);
  std::string text() const;

  const RequestLog& log_;
  const protocol::ApiInfo& api_;
  const std::int16_t version_;
  const std::int32_t correlation_id_;
  const std::string client_id_;
  const std::shared_ptr<const ClientConnection> client_;
  const std::int64_t received_ns_;
  const HandlerEnd handler_end_;

  std::vector<Topic> topics_;
  std::size_t partitions_left_out_ = 0;
  std::map<std::int16_t, int> errors_;  // code -> how often
  std::string close_reason_;
  std::size_t response_bytes_ = 0;
  std::int64_t replied_ns_ = 0;  // 0: not answered
  std::int64_t send_ns_ = 0;
  bool written_ = false;
};

}  // namespace barnabas::dispatch
