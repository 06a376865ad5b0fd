#include "client/admin/admin.h"

#include <algorithm>

#include "protocol/messages/find_coordinator_request.h"
#include "protocol/messages/find_coordinator_response.h"

namespace barnabas::client {

using protocol::ErrorCode;
using std::chrono::milliseconds;
using std::chrono::steady_clock;

bool is_busy(ErrorCode code) {
  return code == ErrorCode::kNotController || code == ErrorCode::kCoordinatorLoadInProgress ||
         code == ErrorCode::kCoordinatorNotAvailable || code == ErrorCode::kNotCoordinator ||
         code == ErrorCode::kConcurrentTransactions;
}

// The attempts of one request, one after another. Lives as long as a callback waits.
class Admin::Attempts : public std::enable_shared_from_this<Attempts> {
 public:
  Attempts(Admin admin, Destination to, std::int16_t max_version, MakeCall make, Callback<void> done)
      : admin_(std::move(admin)),
        to_(std::move(to)),
        max_version_(max_version),
        make_(std::move(make)),
        done_(std::move(done)),
        deadline_(steady_clock::now() + admin_.retry_policy_.total) {}

  void begin() {
    if (const auto* target = std::get_if<Target>(&to_))
      return send(target->kind == Target::Kind::kAny ? admin_.any_ : *target);
    const Coordinator& coordinator = std::get<Coordinator>(to_);
    if (const std::int32_t known = *coordinator.node; known >= 0) return send({Target::Kind::kNode, known});
    Admin(*admin_.sender_, {.total = timeout(), .attempt = timeout()}, admin_.any_)
        .run(find_coordinator(coordinator), [self = shared_from_this()](Result<Node, Error> found) {
          if (!found) return self->ended(unexpected(std::move(found.error())));
          self->send({Target::Kind::kNode, found->id});
        });
  }

 private:
  milliseconds time_left() const { return std::chrono::ceil<milliseconds>(deadline_ - steady_clock::now()); }
  milliseconds timeout() const {
    return std::max(std::min(admin_.retry_policy_.attempt, time_left()), milliseconds(1));
  }

  void send(Target target) {
    admin_.sender_->send(target, make_({.timeout = timeout(), .max_version = max_version_},
                                       std::bind_front(&Attempts::ended, shared_from_this())));
  }

  void ended(Result<bool, Error> again) {
    ++count_;
    const RetryPolicy& retry_policy = admin_.retry_policy_;
    if (again && !*again) return done_({});
    if (const auto* coordinator = std::get_if<Coordinator>(&to_)) *coordinator->node = -1;
    const bool may_pass = again || again.error().is_of_connection() || is_busy(again.error().code);
    // Without a connection, the sender has already waited before its next round of attempts.
    const bool has_waited = !again && again.error().kind == Error::Kind::kCannotConnect;
    const milliseconds delay =
        has_waited ? milliseconds(10) : retry_policy.backoff.delay(count_, *system_random());
    if (may_pass && delay < time_left() && retry_policy.goes_on && retry_policy.goes_on()) {
      return admin_.sender_->after(delay, [self = shared_from_this()](Result<void, Error> waited) {
        if (!waited) return self->done_(std::move(waited));
        self->begin();
      });
    }
    if (again) return done_({});
    again.error().attempts = count_;
    done_(unexpected(std::move(again.error())));
  }

  const Admin admin_;
  const Destination to_;
  const std::int16_t max_version_;
  MakeCall make_;
  Callback<void> done_;
  const steady_clock::time_point deadline_;
  int count_ = 0;
};

void Admin::repeat(Destination to, std::int16_t max_version, MakeCall make, Callback<void> done) const {
  std::make_shared<Attempts>(*this, std::move(to), max_version, std::move(make), std::move(done))->begin();
}

std::int32_t Admin::server_timeout_ms() const {
  return static_cast<std::int32_t>(std::min<std::int64_t>(retry_policy_.attempt.count() * 3 / 4, INT32_MAX));
}

std::int32_t node_of(const Destination& destination) {
  const auto* target = std::get_if<Target>(&destination);
  return target != nullptr ? target->node : std::get<Coordinator>(destination).node->load();
}

AdminCall<Node> find_coordinator(const Coordinator& coordinator) {
  constexpr std::int16_t kLastWithOneKey = 3;
  protocol::FindCoordinatorRequest request;
  request.key = coordinator.key;
  request.key_type = static_cast<std::int8_t>(coordinator.kind);
  const auto read = [known =
                         coordinator.node](protocol::FindCoordinatorResponse& found) -> Result<Node, Error> {
    if (found.error_code != 0) return refusal(found.error_code, found.error_message);
    *known = found.node_id;
    return Node{found.node_id, {std::move(found.host), static_cast<std::uint16_t>(found.port)}};
  };
  return admin_call<protocol::FindCoordinatorResponse>("findCoordinator", kAnyNode, std::move(request), read,
                                                       kLastWithOneKey);
}

}  // namespace barnabas::client
