// Finds the steps of a client in a request and its response. It reads no record, and no credentials.
#pragma once

#include <cstdint>
#include <memory>

#include "common/payload.h"
#include "protocol/api_list.h"
#include "protocol/wire/reader.h"

namespace barnabas::dispatch {

class Witness;
struct Question;

// One thread at a time. Without a witness, it does nothing.
class Exchange {
 public:
  Exchange() = default;
  explicit Exchange(std::shared_ptr<Witness> witness) : witness_(std::move(witness)) {}

  // The messages are the generated types of `api`.
  void asked(protocol::ApiKey api, const void* request);
  void answered(protocol::ApiKey api, const void* response, bool may_have_errors = true) const {
    if (witness_ && (may_have_errors || api != protocol::ApiKey::kProduce))
      note(api, response, may_have_errors);
  }
  // For the body of a request that another server answers, and for its response with the header.
  void relaying(protocol::ApiKey api, std::int16_t version, protocol::Reader& request);
  void relayed(const protocol::ApiInfo& api, std::int16_t version, const Payload& response) const;
  void throttled(std::int64_t ms) const;

 private:
  void note(protocol::ApiKey api, const void* response, bool may_have_errors) const;

  std::shared_ptr<Witness> witness_;
  std::shared_ptr<const Question> question_;  // null for Produce and Fetch, which allocate nothing
  bool reads_committed_ = false;
};

}  // namespace barnabas::dispatch
