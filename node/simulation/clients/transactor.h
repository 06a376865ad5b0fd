// The requests of a transactional producer. It repeats them as a real client does, and judges refusals.
#pragma once

#include "node/simulation/clients/stream.h"
#include "node/simulation/clients/workload.h"

namespace barnabas::node::simulation {

class Transactor : public Workload {
 protected:
  // Protocol 2 is that of KIP-890.
  Transactor(Scene scene, std::string name, int protocol)
      : Workload(scene), name_(std::move(name)), is_old_(protocol == 1) {}

  // Ends the transaction that a Setback has left open.
  void initialize();
  Transaction& begin();
  void write(const Partition& partition, Transaction& transaction);
  // For partition 0 of the topic.
  void add_offset(const std::string& group, const char* topic, std::int64_t offset);
  void end(Transaction& transaction, bool commits);
  // Repeats a request as long as a real client would.
  void persist(FunctionRef<void()> send);

  const std::string name_;

 private:
  bool may_have_expired() const;
  void check_refusal(const Setback& setback);
  template <class Response, class Request>
  Response tell_coordinator(const Request& request, std::int16_t version);
  template <class Request>
  Request identified() const;
  void end_as_zombie(bool commits);
  void adopt(std::int64_t id, std::int16_t epoch);

  const bool is_old_;
  std::int64_t id_ = -1;
  std::int16_t epoch_ = -1;
  std::int32_t timeout_ms_ = 0;
  Time safe_until_{};             // 0 during InitProducerId without an epoch
  Time changed_at_{};             // The coordinator has changed the state of the id since then.
  Time first_asked_at_ = kNever;  // A repeated InitProducerId gets the state of the first one.
  bool may_fence_itself_ = false;
  bool is_open_ = false, is_spoiled_ = true;
  std::map<Partition, Stream> streams_;
};

}  // namespace barnabas::node::simulation
