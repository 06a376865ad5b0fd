// The connection to the second cluster that belongs to a client's connection.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "client/connection.h"
#include "common/bytes.h"
#include "network/memory_budget.h"
#include "protocol/api_list.h"
#include "proxy/compare/shadow_context.h"
#include "proxy/compare/value.h"

namespace barnabas::proxy::compare {

// A request or response of the first cluster.
struct CopiedFrame {
  SharedBytes bytes;  // with the length; of an incomplete copy only the first bytes
  network::BudgetCharge charge;
  bool is_whole = true;
};

// Repeats the client's requests and compares the responses. Belongs to the comparison's thread. Connects when
// the first request comes, and again if the second cluster has closed the connection.
class ShadowConnection final : public std::enable_shared_from_this<ShadowConnection> {
 public:
  // `broker`: the id of the broker that the client is connected to; -1 if it is unknown.
  ShadowConnection(std::shared_ptr<ShadowContext> context, std::int32_t broker)
      : context_(std::move(context)), broker_(broker) {}

  void take_request(CopiedFrame frame);
  void take_response(const CopiedFrame& frame);
  // The client has closed its connection. Responses of the second cluster are still compared.
  void finish();
  // Ends all exchanges and the connection at once.
  void close();
  // Sends the next requests, up to one that must wait.
  void advance();

 private:
  class RepeatedCall;
  // A request with its two responses.
  struct Exchange {
    const protocol::ApiInfo& api;
    std::int16_t version = 0;
    std::int32_t correlation_id = 0;
    ExchangeNumber number = 0;
    bool has_response = true;               // false for Produce with acks=0
    bool ended = false;                     // has a result
    std::vector<Subject> subjects = {};     // what the request is about
    std::set<ExchangeNumber> needs = {};    // exchanges that must end before the request is sent
    std::unique_ptr<Message> request = {};  // until it is sent
    std::unique_ptr<Message> first = {};    // the responses, once they have arrived
    std::unique_ptr<Message> second = {};
    std::vector<network::BudgetCharge> charges = {};
  };
  using ExchangePtr = std::shared_ptr<Exchange>;

  ExchangePtr read_request(const CopiedFrame& frame);
  bool open();
  void answered(const ExchangePtr& exchange);
  void failed(const ExchangePtr& exchange, const client::Error& error);
  void compare(Exchange& exchange);
  void skip(const ExchangePtr& exchange);
  void end(const ExchangePtr& exchange);

  const std::shared_ptr<ShadowContext> context_;
  const std::int32_t broker_;
  std::string client_id_;
  std::shared_ptr<client::Connection> connection_;  // null before the first request
  std::deque<ExchangePtr> unsent_;                  // oldest first
  std::deque<ExchangePtr> open_;                    // all without a result, unsent ones included
  bool registered_ = false;                         // in the context's list
  bool waits_ = false;                              // in the context's list of those that wait
  bool authenticated_ = false;                      // a new connection would not be
  bool gave_up_ = false;                            // skips all further requests
  bool finished_ = false;
};

}  // namespace barnabas::proxy::compare
