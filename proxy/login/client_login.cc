#include "proxy/login/client_login.h"

#include <utility>

namespace barnabas::proxy {

ClientLogin::ClientLogin(std::shared_ptr<const security::ListenerLogin> rules, Environment environment)
    : rules_(std::move(rules)),
      environment_(std::move(environment)),
      login_(rules_, environment_.clock, environment_.scheduler) {}

bool ClientLogin::take(ByteView frame) {
  if (refused_) return true;
  const bool was_done = done_;
  network::ResponseSlot slot(shared_from_this(), ++sequence_);
  taking_ = true;
  answered_ = false;
  // Copied: a mechanism may keep the message.
  const SharedBytes message =
      was_done ? SharedBytes::borrow(frame) : SharedBytes::own({frame.begin(), frame.end()});
  const bool taken = login_.take(*this, client_, message, slot);
  if (!taken) slot.send_nothing();
  taking_ = false;
  if (!taken) return false;
  // A refusal is answered later.
  if (!answered_) refused_ = true;
  // A handshake begins a renewal.
  if (was_done) done_ = false;
  return true;
}

void ClientLogin::complete(std::uint64_t /*sequence*/, network::ResponseOutcome&& outcome) {
  answered_ = true;
  if (outcome.kind == network::ResponseOutcome::Kind::kNothing) return;
  if (!outcome.reason.empty()) {
    refused_ = true;
    if (environment_.ended) environment_.ended(principal(), outcome.reason);
  }
  environment_.answer(std::move(outcome), !taking_);
}

void ClientLogin::logged_in() {
  done_ = was_done_ = true;
  if (environment_.ended) environment_.ended(principal(), "");
}

void ClientLogin::close(std::string_view reason) {
  complete(sequence_, {.kind = network::ResponseOutcome::Kind::kClose, .reason = std::string(reason)});
}

}  // namespace barnabas::proxy
