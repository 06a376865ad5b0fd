#include "node/simulation/join_trap.h"

#include "node/simulation/plan.h"
#include "node/simulation/report.h"
#include "protocol/messages/fetch_request.h"

namespace barnabas::node::simulation {
namespace {

// Nodes send each request with a call of its own.
bool is_request(ByteView bytes, protocol::ApiKey key) {
  return bytes.size() > 6 && load_be<std::uint32_t>(bytes.data()) == bytes.size() - 4 &&
         load_be<std::int16_t>(bytes.data() + 4) == std::to_underlying(key);
}

}  // namespace

JoinTrap::JoinTrap(int follower)
    : follower_(follower),
      tap_(the_network().taps.insert(the_network().taps.end(), std::bind_front(&JoinTrap::see, this))) {}

void JoinTrap::see(Socket& socket, ByteView bytes) {
  const bool is_of_follower = socket.local().host == follower_;
  if (is_of_follower && socket.remote().port == kBrokerPort && is_request(bytes, protocol::ApiKey::kFetch)) {
    has_fetched_ = true;
    if (delay_ == Delay::kFetched)
      socket.peer().hold(holds_fetches_);
    else if (!proposals_.empty())
      socket.hold(holds_fetches_);
  }
  if (is_of_follower || !has_fetched_ || socket.remote().port != kControllerPort ||
      !is_request(bytes, protocol::ApiKey::kAlterPartition))
    return;
  proposals_.push_back({socket.local(), socket.remote(), Buffer(bytes.begin(), bytes.end())});
  if (delay_ == Delay::kProposal) socket.hold(holds_proposals_);
  if (delay_ == Delay::kAnswer) socket.peer().hold(holds_proposals_);
  scheduler().wake(this);
}

bool JoinTrap::await_proposal() {
  if (!scheduler().wait(this, scheduler().now() + 5s)) return false;
  reach("trapped_joins");
  return true;
}

void JoinTrap::release() {
  Dice& dice = scheduler().dice();
  if (!proposals_.empty()) scheduler().sleep(dice.pick<Time>({1s, 4s, 7s}));
  *holds_proposals_ = false;
  for (const Proposal& proposal : std::vector(proposals_)) {
    if (delay_ != Delay::kCopy) break;
    const auto socket = std::make_shared<Socket>(proposal.from.host);
    socket->connect(proposal.to);
    socket->await(EPOLLOUT, scheduler().now() + 300ms);
    socket->send(proposal.bytes);
    socket->await(EPOLLIN, scheduler().now() + 300ms);
    socket->close();
  }
  scheduler().sleep(dice.up_to(2s));
  *holds_fetches_ = false;
}

}  // namespace barnabas::node::simulation
