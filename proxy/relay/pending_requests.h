// The requests of one connection that wait for their responses.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

#include "common/bytes.h"
#include "proxy/rewrite/changed_response.h"

namespace barnabas::proxy {

class FilterChain;
class FilterContext;

struct PendingRequest {
  std::int16_t key = 0;
  std::int16_t version = 0;
  std::int32_t correlation_id = 0;
  std::int64_t received_ns = 0;
  // A token of a SASL exchange that began with SaslHandshake 0: neither it nor its response has a header.
  bool is_raw_token = false;
  bool is_of_proxy = false;         // the client gets no response; it belongs to the proxy's login
  bool is_of_passed_login = false;  // Exchange::passed_login reads the response
  Buffer answer = {};  // a response of the proxy itself, with its length; empty: the upstream responds
  std::shared_ptr<FilterChain> filters = {};           // of the filter context
  std::shared_ptr<FilterContext> filter_context = {};  // while there are filters
  std::shared_ptr<ChangedResponse> conversion = {};    // if the client asked in an old version
};

// First in, first out. Keeps no memory while it is empty, since most connections are idle. Single-threaded.
class PendingRequests {
 public:
  bool empty() const { return head_ == requests_.size(); }
  std::size_t size() const { return requests_.size() - head_; }
  const PendingRequest& front() const { return requests_[head_]; }
  void push(PendingRequest request) { requests_.push_back(std::move(request)); }
  PendingRequest pop() {
    PendingRequest first = std::move(requests_[head_++]);
    if (empty()) {
      requests_.clear();
      head_ = 0;
      if (requests_.capacity() > kKept) requests_.shrink_to_fit();
    } else if (head_ > kKept && head_ * 2 > requests_.size()) {
      requests_.erase(requests_.begin(), requests_.begin() + static_cast<std::ptrdiff_t>(head_));
      head_ = 0;
    }
    return first;
  }

 private:
  static constexpr std::size_t kKept = 8;
  std::vector<PendingRequest> requests_;
  std::size_t head_ = 0;
};

}  // namespace barnabas::proxy
