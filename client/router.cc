#include "client/router.h"

#include <algorithm>

#include "common/assert.h"
#include "common/strings/text.h"
#include "protocol/error_code.h"

namespace barnabas::client {
namespace {

Error stopped() {
  return {Error::Kind::kStopped, "the client is stopped"};
}

std::string why_unreachable(Target target) {
  if (target.kind == Target::Kind::kNode) return concat("the cluster has no node ", target.node);
  return target.kind == Target::Kind::kController ? "the cluster has no controller" : "no known server";
}

}  // namespace

// A request on its way to a server. If that server cannot be connected to, the request was not sent, and the
// first attempt is followed by a second one with new metadata.
class Router::Attempt final : public Call {
 public:
  Attempt(std::weak_ptr<Router> router, Target target, std::unique_ptr<Call> call, bool last)
      : Call(call->api(), call->options(), call->deadline()),
        router_(std::move(router)),
        target_(target),
        call_(std::move(call)),
        last_(last) {}

  void encode(protocol::Writer& writer, std::int16_t version) override { call_->encode(writer, version); }
  bool decode(protocol::Reader& reader, std::int16_t version) override {
    return call_->decode(reader, version);
  }
  void for_each_error(FunctionRef<void(std::int16_t)> visit) const override { call_->for_each_error(visit); }
  void succeed() override {
    if (const auto router = router_.lock()) router->heed_errors(*call_);
    call_->succeed();
  }
  void fail(Error error) override {
    const auto router = router_.lock();
    if (router && !router->stopped_) {
      if (error.kind == Error::Kind::kCannotConnect && !last_)
        return router->wait_for_metadata(target_, std::move(call_));
      if (error.kind == Error::Kind::kDisconnected || error.kind == Error::Kind::kTimedOut)
        router->refresher_->request();
    }
    call_->fail(std::move(error));
  }

 private:
  const std::weak_ptr<Router> router_;
  const Target target_;
  std::unique_ptr<Call> call_;
  const bool last_;
};

Router::Router(network::IoThreads& threads, std::shared_ptr<network::EventLoop> loop, ClusterOptions options)
    : options_(std::move(options)),
      loop_(std::move(loop)),
      servers_(ThreadContext(threads, loop_), options_, *random_) {
  ASSERT(!options_.bootstrap_servers.empty());
}

void Router::start() {
  refresher_ =
      std::make_shared<Refresher>(*loop_, options_, servers_, metadata_, *random_,
                                  [this](const Result<void, Error>& result) { round_ended(result); });
  refresher_->request();
  close_idle_later();
}

void Router::stop() {
  if (stopped_) return;
  stopped_ = true;
  if (refresher_) refresher_->stop();
  servers_.close_all();
  for (auto all = std::exchange(waiting_, {}); auto& [id, each] : all) {
    loop_->cancel(each.timer);
    each.call->fail(stopped());
  }
  for (auto all = std::exchange(refreshes_, {}); auto& done : all) done(unexpected(stopped()));
  for (auto all = std::exchange(delayed_, {}); auto& [id, done] : all) done(unexpected(stopped()));
}

void Router::send(Target target, std::unique_ptr<Call> call) {
  if (stopped_) return call->fail(stopped());
  attempt(target, std::move(call), false);
}

void Router::attempt(Target target, std::unique_ptr<Call> call, bool last) {
  if (const Address* server = choose(target))
    return servers_.send(*server, std::make_unique<Attempt>(weak_from_this(), target, std::move(call), last));
  if (!last) return wait_for_metadata(target, std::move(call));
  call->fail({Error::Kind::kCannotConnect, why_unreachable(target)});
}

// Null if newer metadata is necessary.
const Address* Router::choose(Target target) {
  if (target.kind == Target::Kind::kAny) {
    const Address* connected = servers_.least_loaded();
    return connected != nullptr ? connected : next_node();
  }
  const bool to_controller = target.kind == Target::Kind::kController;
  if (to_controller && controller_moved_) return nullptr;
  const Node* node =
      metadata_.cluster().find(to_controller ? metadata_.cluster().controller_id : target.node);
  return node != nullptr ? &node->address : nullptr;
}

// The nodes in turn, without those that did not answer last time if there are others.
const Address* Router::next_node() {
  const auto& nodes = metadata_.cluster().nodes;
  const Address* any = nullptr;
  for (std::size_t tried = 0; tried < nodes.size(); ++tried) {
    any = &nodes[next_node_++ % nodes.size()].address;
    if (!servers_.failing(*any)) break;
  }
  return any;
}

void Router::wait_for_metadata(Target target, std::unique_ptr<Call> call) {
  const std::uint64_t id = next_id_++;
  const auto left = call->deadline() - std::chrono::steady_clock::now();
  const TimerId timer = loop_->after(left, [weak = weak_from_this(), id] {
    const auto self = weak.lock();
    if (!self) return;
    if (auto late = self->waiting_.extract(id)) {
      const auto timeout = late.mapped().call->options().timeout.count();
      late.mapped().call->fail({Error::Kind::kTimedOut, concat("no server found within ", timeout, " ms")});
    }
  });
  waiting_.emplace(id, Waiting{target, std::move(call), timer});
  refresher_->request();
}

void Router::round_ended(const Result<void, Error>& result) {
  if (result) controller_moved_ = false;
  for (auto all = std::exchange(waiting_, {}); auto& [id, each] : all) {
    loop_->cancel(each.timer);
    if (stopped_)
      each.call->fail(stopped());
    else if (result)
      attempt(each.target, std::move(each.call), true);
    else
      each.call->fail(result.error());
  }
  for (auto all = std::exchange(refreshes_, {}); auto& done : all) {
    if (result)
      done(metadata_.cluster());
    else
      done(unexpected(result.error()));
  }
}

// A response can show that the controller has moved.
void Router::heed_errors(const Call& answered) {
  if (stopped_ || answered.api().key == protocol::ApiKey::kMetadata) return;
  answered.for_each_error([this](std::int16_t code) {
    if (protocol::error_from_wire(code) != protocol::ErrorCode::kNotController) return;
    controller_moved_ = true;
    refresher_->request();
  });
}

void Router::refresh(Callback<ClusterNodes> done) {
  if (stopped_) return done(unexpected(stopped()));
  refreshes_.push_back(std::move(done));
  refresher_->request();
}

void Router::after(std::chrono::milliseconds delay, Callback<void> done) {
  if (stopped_) return done(unexpected(stopped()));
  const std::uint64_t id = next_id_++;
  delayed_.emplace(id, std::move(done));
  loop_->after(delay, [weak = weak_from_this(), id] {
    const auto self = weak.lock();
    if (!self) return;
    if (auto due = self->delayed_.extract(id)) due.mapped()({});
  });
}

void Router::close_idle_later() {
  const auto interval = std::clamp<std::chrono::milliseconds>(
      options_.idle_timeout / 4, std::chrono::milliseconds(10), std::chrono::seconds(30));
  loop_->after(interval, [weak = weak_from_this()] {
    const auto self = weak.lock();
    if (!self || self->stopped_) return;
    self->servers_.close_idle();
    self->close_idle_later();
  });
}

}  // namespace barnabas::client
