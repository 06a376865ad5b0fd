// Converts the records of old Produce and Fetch requests; the rules for them in old_versions.cc.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "protocol/messages/fetch_request.h"
#include "protocol/messages/fetch_response.h"
#include "protocol/messages/produce_request.h"
#include "protocol/messages/produce_response.h"
#include "proxy/filters/allowance.h"

namespace barnabas::proxy {

// Produce 0 to 2 contains message sets. Partitions that need no broker are answered here: empty message sets,
// which Kafka acknowledges with the offset -1, and damaged ones.
class OldProduce {
 public:
  explicit OldProduce(std::int16_t) {}
  void ask(protocol::ProduceRequest& request);
  void answer(protocol::ProduceResponse& response) const;
  // Whether the allowance is enough for ask() and answer().
  static bool fits(const protocol::ProduceRequest& request, Allowance allowance);
  bool fits(const protocol::ProduceResponse&, Allowance allowance) const {
    return allowance.has_room_for(answered_.size() * sizeof(Answered));
  }

 private:
  struct Answered {
    std::string topic;
    std::int32_t partition;
    std::int16_t error_code;
  };
  std::vector<Answered> answered_;
};

// The response to Fetch 0 to 3 contains message sets.
class OldFetch {
 public:
  explicit OldFetch(std::int16_t version) : version_(version) {}
  void ask(const protocol::FetchRequest& request);
  void answer(protocol::FetchResponse& response) const;
  static bool fits(const protocol::FetchResponse& response, Allowance allowance);

 private:
  const std::int16_t version_;
  std::map<std::pair<std::string, std::int32_t>, std::int64_t> offsets_;  // that the client fetches from
};

}  // namespace barnabas::proxy
