// What the connections to the second cluster share.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <vector>

#include "client/connection.h"
#include "client/metadata.h"
#include "common/monitoring/metrics.h"
#include "network/memory_budget.h"
#include "proxy/compare/difference_log.h"
#include "proxy/compare/identifiers.h"
#include "proxy/compare/order.h"

namespace barnabas::proxy::compare {

class ShadowConnection;

// Any thread.
struct CompareCounters {
  Counter compared;
  Counter different;  // of those compared
  Counter skipped;    // the second cluster has not received or not answered them
};

// Belongs to the comparison's thread, apart from the constant members, `counters`, `log` and `budget`.
struct ShadowContext {
  const client::ThreadContext thread;
  const std::vector<client::Address> servers;
  bool withholds_credentials;  // never becomes false again
  CompareCounters& counters;
  DifferenceLog& log;
  // For copies of requests and responses until they are compared.
  const std::shared_ptr<network::MemoryBudget> budget;

  bool is_on = true;
  bool has_withheld = false;
  client::ClusterNodes nodes = {};  // empty until the second cluster has answered
  Identifiers identifiers = {};
  Order order = {};
  ExchangeNumber last_exchange = 0;
  std::vector<std::weak_ptr<ShadowConnection>> connections = {};  // some have ended
  std::multimap<ExchangeNumber, std::shared_ptr<ShadowConnection>> waiting =
      {};                // for the end of an exchange
  std::size_t turn = 0;  // the bootstrap server to use

  // The broker with this id, or a bootstrap server.
  client::Address address_of(std::int32_t broker) const {
    const client::Node* node = nodes.find(broker);
    return node == nullptr ? servers[turn % servers.size()] : node->address;
  }
};

}  // namespace barnabas::proxy::compare
